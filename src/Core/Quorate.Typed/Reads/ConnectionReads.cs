using System.Globalization;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Handles the Ask, Watch, Follow and Unwatch frames of one connection. A frame that needs a newer state than this member has applied
/// waits for a read index, which all reads of one turn share (primitives.md §7).
/// </summary>
internal sealed class ConnectionReads(TypedConnection client)
{
    private readonly WaitingReads _waiting = new();

    /// <summary>The waiting reads of a paced connection that concern locks. They do not wait for its held responses.</summary>
    private WaitingReads? _urgent;

    private long _token;
    private long _synced;
    private long _requestedInTurn = -1;
    private ConnectionWatches? _watches;
    private ConnectionFollows? _follows;

    /// <summary>Gets a value indicating whether changes are held back until the client has read more of its output.</summary>
    public bool HasLateChanges => _watches is { IsLate: true } || _follows is { IsLate: true };

    public bool IsFallingBehind => _follows is { IsFallingBehind: true };

    /// <summary>Gets the memory of the replies that wait for late follows.</summary>
    public long HeldBytes => _follows?.HeldBytes ?? 0;

    /// <summary>Gets a value indicating whether no further reply may wait for late follows.</summary>
    public bool HoldsTooMuch => HeldBytes > client.Shares.Backlog.EventCapacity;

    /// <summary>Gets a value indicating whether a waiting frame can be answered as soon as the connection has a turn.</summary>
    public bool HasDue => IsDue(_waiting) && !HoldsTooMuch;

    public bool HasDueFollow => HasDue && (ClientFrame)_waiting.Frame[0] == ClientFrame.Follow;

    private bool IsAnyWaiting => !_waiting.IsEmpty || _urgent is { IsEmpty: false };

    private int WaitingCapacity => _waiting.Capacity + (_urgent?.Capacity ?? 0);

    /// <returns><see langword="false"/> if the frame cannot be decoded.</returns>
    public bool Handle(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (ClientFrame)r.Byte();
        long id = r.Int64();
        long zxid = kind == ClientFrame.Unwatch ? 0 : r.Int64();
        bool newest = kind == ClientFrame.Ask && r.Bool();
        if (r.Failed)
            return false;
        if (kind != ClientFrame.Unwatch && !Authorize(kind, id, r))
            return true;
        // An Unwatch must not overtake the Watch that it ends.
        bool waits = newest || zxid > client.Sessions.LastZxid || (kind == ClientFrame.Unwatch && IsAnyWaiting);
        Mutants.Swap(Mutant.TypedReadOfOldState, ref waits, false);
        var asked = kind is ClientFrame.Ask or ClientFrame.Watch ? (PrimitiveKind)r.Byte() : default;
        bool isUrgent = client.Pacing is not null && PacedFrames.IsUrgent(asked);

        // Messages and presence keep their order, and wait for capacity by themselves.
        bool ignoresLink = isUrgent || kind == ClientFrame.Unwatch || asked is MessageLimits.Kind or PeerRecord.Kind;
        if (!waits && (ignoresLink || !WaitsForLink()))
            return Answer(frame, arrivedAt: client.Sessions.Now.Micros);
        Park(isUrgent ? _urgent ??= new() : _waiting, frame, id, needsIndex: waits);
        return true;
    }

    /// <summary>A connection is read while it holds replies, or has paced output, so further replies must wait for capacity.</summary>
    private bool WaitsForLink() => HoldsTooMuch || (client.Pacing is not null && !client.MayWriteFrames());

    private void Park(WaitingReads queue, ReadOnlySpan<byte> frame, long id, bool needsIndex)
    {
        var kind = (ClientFrame)frame[0];
        if (queue.Bytes + frame.Length > client.Shares.Limits.MaxParkedBytes && !queue.IsEmpty && kind != ClientFrame.Unwatch)
            client.RefuseFrame(kind, id, AnswerCode.Busy, "too many reads of this client are already waiting");
        else if (client.Charges.ChargeWaiting(queue.GrowthFor(frame.Length)))
        {
            queue.Add(needsIndex ? RequestReadIndex() : _synced, client.Sessions.Now.Micros, frame);
            client.Charges.ReadBytes = WaitingCapacity;
        }
        else if (kind == ClientFrame.Unwatch)
            client.Disconnect(Severity.Warning, ClientMemory.InputFull); // an Unwatch cannot be refused
        else
            client.RefuseFrame(kind, id, AnswerCode.Busy, ClientMemory.InputFull);
    }

    /// <summary>Authorizes an Ask, Watch or Follow frame, and sends the refusal if there is one.</summary>
    /// <param name="r">A reader of the fields that follow those which all reads share.</param>
    private bool Authorize(ClientFrame frame, long id, ByteReader r)
    {
        if (frame == ClientFrame.Follow)
            r.Int64();
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        byte code = frame == ClientFrame.Ask ? r.Byte() : default;
        if (r.Failed)
            return true; // the frame's decoder reads the same fields, and rejects it
        var path = frame == ClientFrame.Ask ? RequestPath.Ask : RequestPath.Watch;
        var request = new ClientRequest(path, kind, name, code, r.Bytes(r.Remaining));
        var denial = (frame == ClientFrame.Watch ? AuthorizeWait(request) : null)
            ?? client.Access.Authorize(request)
            ?? KeyPlacement.Check(client.Frontend.Cluster.Keys, frame, request);
        if (denial is not { } refusal)
            return true;
        client.Access.AuditRefused(request, refusal);
        client.RefuseFrame(frame, id, refusal.Code, refusal.Reason);
        return false;
    }

    /// <summary>
    /// Authorizes a waiting call again. A client waits by watching its own row, and gives the wait up if that watch is refused. So the
    /// watch needs the permission of the call, which has the same code for all kinds with waiters.
    /// </summary>
    private Refusal? AuthorizeWait(in ClientRequest watch)
    {
        var join = new ClientRequest(RequestPath.Command, watch.Kind, watch.Name, (byte)WaitQueueOperation.Join, default);
        if (join.Operation?.Has(OperationTraits.HasChanges) != false || client.Access.Authorize(join) is not { } refusal)
            return null;
        var key = new ByteReader(watch.Arguments).Sized();
        return client.Frontend.Store.TryGetRow(watch.Kind, watch.Name, key, out var row) && row.Owner == client.SessionId ? refusal : null;
    }

    /// <summary>Requests a read index, unless one that was requested in this turn is still outstanding.</summary>
    private long RequestReadIndex()
    {
        if (_requestedInTurn == client.Shares.Turn && _token > _synced)
            return _token;
        _requestedInTurn = client.Shares.Turn;
        return _token = client.Sessions.Sync(client);
    }

    public void OnSynced(long token)
    {
        if (!client.IsOpen)
            return;
        _synced = token;
        client.BeginOutput();
#if MUTANTS
        if (Mutants.On(Mutant.TypedReplyPassesChanges))
        {
            AnswerWaiting();
            client.FlushOutput();
            return;
        }
#endif
        client.Frontend.Feed.CompleteVersion();
        AnswerWaiting();
        client.FlushOutput();
    }

    /// <summary>Answers the reads whose read index has been applied, as far as the turn's budget allows. </summary>
    public void AnswerWaiting()
    {
        while (_urgent is { } urgent && IsDue(urgent) && client.MayWriteUrgentFrames())
            AnswerFirst(urgent);
        while (HasDue && client.MayWriteFrames())
            AnswerFirst(_waiting);
    }

    private bool IsDue(WaitingReads queue) => client.IsOpen && !queue.IsEmpty && queue.Token <= _synced;

    private void AnswerFirst(WaitingReads queue)
    {
        client.CountRequest();
        if (!Answer(queue.Frame, arrivedAt: queue.ArrivedAt))
            client.Reject(ClosingReasons.Undecodable, "");
        queue.RemoveFirst(keepsBuffer: !client.Shares.Memory.IsInputScarce);
        client.Charges.ReadBytes = WaitingCapacity;
        if (queue.IsEmpty)
            client.Charges.ChargeWaiting();
    }

    /// <summary>Answers a read from the applied state.</summary>
    /// <param name="since">For a read that has waited for a lock, the time at which it began to wait.</param>
    /// <param name="firstVersion">For such a read, the version that was applied when it first ran.</param>
    /// <param name="arrivedAt">For any other read, the time at which it arrived.</param>
    /// <returns><see langword="false"/> if the frame cannot be decoded.</returns>
    public bool Answer(ReadOnlySpan<byte> frame, long since = 0, long firstVersion = long.MaxValue, long arrivedAt = 0)
    {
        var r = new ByteReader(frame);
        var kind = (ClientFrame)r.Byte();
        long id = r.Int64();
        if (kind == ClientFrame.Unwatch)
        {
            if (r.AtEnd && _watches?.Remove(id) != true)
                _follows?.Remove(id);
            return r.AtEnd;
        }
        long zxid = r.Int64();
        if (zxid > client.Sessions.LastZxid)
        {
            // Everything that was committed when the read arrived is applied here, so the client has seen a different history.
            client.Reject(
                ClosingReasons.ClientAhead,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $" (the client saw zxid 0x{zxid:x}, but the last one here is 0x{client.Sessions.LastZxid:x})"
                )
            );
            return true;
        }
        if (kind == ClientFrame.Watch)
            return (_watches ??= new(client)).Add(id, IsInUse(id), ref r);
        if (kind == ClientFrame.Follow)
            return (_follows ??= new(client)).Add(id, IsInUse(id), ref r);
        r.Bool();
        var query = r;
        var asked = (PrimitiveKind)query.Byte();
        if (asked == PrimitiveKind.Sessions && SessionRequests.TryAnswer(client, id, query))
            return true;
        if (asked == PeerRecord.Kind)
            return client.Presence.Handle(id, ref query);
        if (asked == MessageLimits.Kind)
            return client.Messages.Handle(id, ref query);
        int start = client.BeginFrame(MemberFrame.Reply, id, client.Sessions.LastZxid);
        int code = client.Out.Length;
        if (asked == PrimitiveKind.Inventory)
            InventoryRequests.Answer(client, client.Access, query);
        else
            client.Frontend.Store.Query(r.Bytes(r.Remaining), client.Out, firstVersion);
        if (client.Out.Array[code] == (byte)AnswerCode.Unconfirmed)
        {
            byte[] unconfirmed = client.Out.Written[(code + 1)..].ToArray();
            client.Out.Length = start;
            client.FenceWaits.Add(ClientFrame.Ask, id, unconfirmed);
            return true;
        }
        if (client.Out.Array[code] == (byte)AnswerCode.Locked)
        {
            byte[] key = client.Out.Written[(code + 1)..].ToArray();
            client.Out.Length = start;
            client.LockWaits.AddRead(key, frame, since != 0 ? since : client.Sessions.Now.Micros, firstVersion);
            return true;
        }
        bool isUrgent = client.Pacing is not null && PacedFrames.IsUrgent(asked);
        bool mayPassChanges = isUrgent; // it does not wait for late follows
        Mutants.Swap(Mutant.UrgentReplyUnmarked, ref mayPassChanges, false);
        if (mayPassChanges)
            client.Out.Array[start + sizeof(int)] = (byte)PacingFrame.UrgentReply;
        if (isUrgent || _follows?.TryHoldReply(start) != true)
            client.EndFrame(start);
        TurnParts.Complete(TimedOperation.TypedRead, since != 0 ? since : arrivedAt);
        return true;
    }

    public void OnInterestsApplied(AnswerCode code) => _follows!.Interests.OnApplied(code);

    /// <param name="expectsFollows">Whether more follows are about to resume. One pass over the missed changes then serves all.</param>
    public void SendLate(bool expectsFollows)
    {
        if (!client.Sessions.IsApplying) // rows must not be read while a version is half applied
            _watches?.SendLate();
        if (!expectsFollows && !HasDueFollow)
            _follows?.SendLate();
    }

    public void Close()
    {
        _watches?.Close();
        _follows?.Close();
    }

    /// <summary>Checks an ID against both watches and follows, because Unwatch ends either.</summary>
    private bool IsInUse(long id) => _watches?.Contains(id) == true || _follows?.Contains(id) == true;
}
