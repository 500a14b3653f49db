using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Connects the typed protocol to the <see cref="AccessGate"/>: decodes logins and reads for it, and sends its refusals.</summary>
internal sealed partial class TypedConnection : IGatedClient
{
    private ClientAccess _access = null!;

    /// <summary>Numbers of the pending changes to names that the user may not read, in ascending order.</summary>
    private Queue<long>? _writeOnly;

    /// <returns><see langword="false"/> if the gate does not admit the connection.</returns>
    internal bool Enter()
    {
        if (_face.Gate.Admit(this, _connection, _shares) is not { } access) return false;
        _access = access;
        return true;
    }

    public void Revoke()
    {
        BeginTurn();
        HangUp(2, ClosingReasons.Revoked);
    }

    private bool TakeLogin(ref ByteReader r)
    {
        string user = r.Text(), password = r.Text();
        if (r.Failed || !r.AtEnd || user.Length == 0 || _access.IsAuthenticated) return false;
        _access.BeginLogin(user, password, result => OnLogin(user, result));
        return true;
    }

    private void OnLogin(string user, LoginResult result)
    {
        BeginTurn();
        if (result == LoginResult.Accepted)
        {
            Release(Hold.Handshake);
            _connection.Again();
        }
        else if (result == LoginResult.Busy) Turn(Verdict.NotServing, 2, ClosingReasons.LoginsBusy);
        else Turn(Verdict.NotAllowed, 2, ClosingReasons.WrongUser, $": {user}");
    }

    /// <summary>Authorizes an Ask, Watch or Follow frame, and sends the refusal if there is one.</summary>
    /// <param name="frame">The kind of frame.</param>
    /// <param name="id">Its id.</param>
    /// <param name="r">A reader of the fields that follow those which all reads share.</param>
    private bool MayRead(ClientFrame frame, long id, ByteReader r)
    {
        if (frame == ClientFrame.Follow) r.Int64();
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        byte code = frame == ClientFrame.Ask ? r.Byte() : default;
        if (r.Failed) return true; // the frame's decoder reads the same fields, and rejects it
        var path = frame == ClientFrame.Ask ? RequestPath.Ask : RequestPath.Watch;
        var request = new ClientRequest(path, kind, name, code, r.Bytes(r.Remaining));
        if (((frame == ClientFrame.Watch ? WhyNotWait(request) : null) ?? _access.Authorize(request)) is not { } refusal) return true;
        RefuseFrame(frame, id, refusal.Code, refusal.Reason);
        return false;
    }

    /// <summary>
    /// Authorizes a waiting call again. A client waits by watching its own row, and gives the wait up if that watch is refused. So the
    /// watch needs the permission of the call, which all kinds with waiters number alike.
    /// </summary>
    private Refusal? WhyNotWait(in ClientRequest watch)
    {
        var join = new ClientRequest(RequestPath.Command, watch.Kind, watch.Name, (byte)LineOperation.Join, default);
        if (join.Operation?.Has(OperationTraits.HasChanges) != false || _access.Authorize(join) is not { } refusal) return null;
        var key = new ByteReader(watch.Arguments).Sized();
        return _face.Space.TryGetRow(watch.Kind, watch.Name, key, out var row) && row.Owner == _sessionId ? refusal : null;
    }

    private void NoteIfWriteOnly(long number, in ClientRequest request)
    {
        if (request.Operation!.Has(OperationTraits.HasChanges) && !_access.MayRead(request.Name))
            (_writeOnly ??= new()).Enqueue(number);
    }

    /// <summary>Removes the stored entry from the answer to a failed conditional change, if the user may not read it.</summary>
    private ReadOnlySpan<byte> Readable(long number, ReadOnlySpan<byte> answer)
    {
        bool isWriteOnly = false;
        while (_writeOnly is { Count: > 0 } && _writeOnly.Peek() <= number) isWriteOnly = _writeOnly.Dequeue() == number;
        return isWriteOnly && ConditionAnswer.ShowsEntry(answer) ? answer[..ConditionAnswer.BytesBeforeEntry] : answer;
    }

    /// <summary>Writes the answers that a resumed session has not confirmed.</summary>
    private void WriteUnconfirmed()
    {
        var into = _access.WritesUnreadNames ? new ByteWriter() : Out;
        _face.Space.WriteUnconfirmed(_sessionId, _confirmed, into);
        if (into != Out) ConditionAnswer.CopyOthers(into.Written, Out);
    }
}
