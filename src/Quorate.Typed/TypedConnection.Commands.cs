using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Commands: numbered and forwarded in the turn that reads them, answered when they are applied. What cannot be taken is refused before it
/// gets a place in the member's stream, and nowhere else (sessions.md §4.4): it never takes effect.
/// </summary>
internal sealed partial class TypedConnection
{
    /// <summary>Commands whose answers the client has not confirmed. The members keep these answers.</summary>
    private const int MostUnconfirmed = 1024;

    private long _lastNumber;

    private bool TakeCommand(ref ByteReader r)
    {
        var request = _face.Request;
        request.Clear();
        request.Int32(SpaceRequest.MarkerOf(_face.Cluster.Rules.Level));
        long number = r.Int64(), confirmed = r.Int64();
        if (r.Failed || _isParting || number <= _lastNumber || confirmed >= number) return false;
        _lastNumber = number;
        _responses.Confirm(confirmed);
        request.Int64(number);
        request.Int64(_responses.Confirmed); // the replicas have not seen what a refused or postponed command confirmed
        request.Bytes(r.Bytes(r.Remaining));
        if (!SpaceRequest.TryRead(request.Written, out var command))
        {
            RefuseFrame(ClientFrame.Command, number, AnswerCode.Invalid,
                $"a command needs a kind, a name of 1 to {SpaceRequest.MaxNameBytes} bytes and an operation");
            return true;
        }
        var asked = ClientRequest.Of(command);
        int cost = UnconfirmedResponses.CostOf(asked);
        var denial = _access.Authorize(asked);
        bool releases = denial is not null && OwnEntries.IsRemoval(asked, _face.Space, _sessionId);
        if (((releases ? null : denial) ?? WhyNot(command, asked, request.Length, cost)) is { } refusal)
        {
            _access.AuditRefused(asked, refusal);
            RefuseFrame(ClientFrame.Command, number, refusal.Code, refusal.Reason);
            return true;
        }
        _access.AuditAccepted(asked);
        if (releases || _access.WritesUnreadNames) NoteIfWriteOnly(number, asked);
        if (command.Level >= RulesLevel.V1 && _access.HoldsAsReader(asked))
            request.Array[request.Length - command.Arguments.Length - 1] |= TransactionLog.ByReader;
        _responses.Add(number, cost);
        Spend(request.Length);
        _sessions.Write(this, request.Written);
        return true;
    }

    /// <summary>Checks an authorized command against the limits of this member.</summary>
    private Refusal? WhyNot(in SpaceRequest command, in ClientRequest asked, int bytes, int responseCost)
    {
        if (WhyNoGroup(command) is { } outdated) return new(AnswerCode.Invalid, outdated);
        int most = _sessions.MaxRequestBytes;
        if (bytes > most) return new(AnswerCode.Invalid, $"a command may have {most} bytes, and this one has {bytes}");
        if (command.Number - command.Confirmed > MostUnconfirmed)
            return new(AnswerCode.Busy, $"{MostUnconfirmed} answers wait to be confirmed");
        if (RoomRules.Check(asked, _sessions) is { } full) return full;
        bool hasReserve = _sessions.HasReserve;
        if (!hasReserve && AbortRecords.Check(asked, _face.Space, _sessions) is { } noRecord) return noRecord;
        if (_responses.Check(responseCost, hasReserve) is { } unconfirmed) return unconfirmed;
        return _sessions.HasWindowFor(bytes) ? null : new(AnswerCode.Busy, "this member has as many commands under way as it can hold");
    }

    /// <summary>Nothing stands in front of a command: reads have a read index of their own.</summary>
    public override void BeforeApply()
    {
    }

    public override void OnApplied(long zxid, ReadOnlySpan<byte> result)
    {
        if (_stage != Stage.Open) return;
        BeginTurn();
        if (result.IsEmpty)
        {
            SayClosing("");
            End();
            return;
        }
        var r = new ByteReader(result);
        long number = r.Int64();
        if (number == FenceConfirmation.Number)
        {
            UnconfirmedFences.OnApplied(zxid, r.Bytes(r.Remaining));
            return;
        }
        var answer = Readable(number, r.Bytes(r.Remaining));
        if ((AnswerCode)answer[0] == AnswerCode.Unconfirmed) _access.AuditLater(number);
        else _access.AuditOutcome((AnswerCode)answer[0], zxid);
        if ((AnswerCode)answer[0] == AnswerCode.Locked) WaitForLock(answer[1..], number, default, _sessions.Now.Micros);
        else if ((AnswerCode)answer[0] == AnswerCode.Unconfirmed) WaitForFence(ClientFrame.Command, number, answer[1..]);
        else if ((AnswerCode)answer[0] == AnswerCode.Busy)
        {
            RefuseFrame(ClientFrame.Command, number, AnswerCode.Busy, "the leader judged it over a state that did not come to be");
        }
        else if (AdmitResponse(number, answer.Length))
        {
            int start = TypedFrames.Begin(Out, (byte)MemberFrame.Answer);
            Out.Int64(number);
            Out.Int64(zxid);
            Out.Bytes(answer);
            EndFrame(start);
        }
        Flush();
    }
}
