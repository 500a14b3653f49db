using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Tracks the client's entries in wait queues (primitives.md §3). It joins a queue, watches the entry until it is granted, limits how long
/// a work item is held, and leaves the queue. The leader of an election keeps watching its entry, to learn when it must resign.
/// </summary>
internal sealed class WaiterTracker(
    SessionChannel channel,
    CallTimeouts timeouts,
    PendingReads reads,
    CommandWindow commands,
    ClientSettings settings
)
{
    private readonly SortedSet<Waiter> _waiters = new(Comparer<Waiter>.Create((a, b) => a.Order.CompareTo(b.Order)));
    private readonly SortedSet<Waiter> _waitDeadlines = new(
        Comparer<Waiter>.Create(
            (a, b) => a.WaitDeadline != b.WaitDeadline ? a.WaitDeadline.CompareTo(b.WaitDeadline) : a.Order.CompareTo(b.Order)
        )
    );

    private readonly SortedSet<Waiter> _holdDeadlines = new(
        Comparer<Waiter>.Create((a, b) => a.HeldUntil != b.HeldUntil ? a.HeldUntil.CompareTo(b.HeldUntil) : a.Order.CompareTo(b.Order))
    );

    private readonly SortedDictionary<long, Waiter> _watches = [];
    private long _lastOrder;

    /// <summary>Gets the number of requests that wait or hold a grant.</summary>
    public int Count => _waiters.Count;

    public long NextWake => Math.Min(_waitDeadlines.Min?.WaitDeadline ?? Instant.Never, _holdDeadlines.Min?.HeldUntil ?? Instant.Never);

    /// <summary>Joins a wait queue. <see cref="Waiter.OnGranted"/> or <see cref="Waiter.OnEnded"/> is called with the result.</summary>
    public void Enter(Waiter waiter)
    {
        if (channel.IsClosed)
        {
            waiter.OnEnded(WaitFailure.Closed, "");
            return;
        }
        waiter.Order = ++_lastOrder;
        _waiters.Add(waiter);
        timeouts.Start(waiter);
        if (waiter.WaitDeadline is > 0 and < Instant.Never)
            _waitDeadlines.Add(waiter);
        SendJoin(waiter);
    }

    /// <summary>Leaves the queue or releases the grant. The client retries until a member has confirmed it or the session ends.</summary>
    public void Leave(Waiter waiter)
    {
        if (waiter.State is WaiterState.Out or WaiterState.Leaving)
            return;
        bool wasSent = waiter.CurrentCommand is not { Number: 0 };
        long number = waiter.JoinNumber;
        Mutants.Swap(Mutant.LeavesOnlyWhatWasAnswered, ref wasSent, waiter.State != WaiterState.Joining);
        StopWaiting(waiter);
        if (!wasSent)
        {
            Remove(waiter);
            return;
        }
        waiter.State = WaiterState.Leaving;
        waiter.CurrentCommand = new LeaveCommand(this, waiter, number);
        commands.Enqueue(waiter.CurrentCommand);
    }

    /// <summary>
    /// Withdraws a waiter whose fence has ended, in such a way that its caller learns whether the Join had an effect. If the Join has no
    /// answer yet, the waiter leaves when the answer says that it must wait.
    /// </summary>
    public void Withdraw(Waiter waiter)
    {
        if (waiter.State == WaiterState.Waiting)
            Leave(waiter);
        else if (waiter is { State: WaiterState.Joining, CurrentCommand.Number: 0 })
            End(waiter, WaitFailure.Fenced, "");
    }

    /// <summary>
    /// Downgrades a writer to a reader, with no other writer in between. The reader takes over the writer's entry at once, so a loss is
    /// reported by its <see cref="Waiter.OnLost"/>. Its <see cref="Waiter.OnGranted"/> is called when other readers may enter, too.
    /// </summary>
    public void Share(Waiter writer, Waiter reader)
    {
        if (writer.State != WaiterState.Held)
        {
            reader.OnEnded(channel.IsClosed ? WaitFailure.Closed : WaitFailure.Lost, "");
            return;
        }
        _waiters.Remove(writer);
        writer.State = WaiterState.Out;
        long number = writer.JoinNumber;
        Mutants.Swap(Mutant.SharedPlaceUnnamed, ref number, 0);
        reader.Order = writer.Order;
        reader.JoinNumber = number;
        reader.Token = writer.Token;
        reader.WritesAtGrant = writer.WritesAtGrant;
        reader.State = WaiterState.Held;
        _waiters.Add(reader);
        commands.Enqueue(new ShareCommand(this, reader));
    }

    /// <summary>
    /// Starts the holding time of a grant, so that it is lost here before the members reassign it (primitives.md §5). They count from the
    /// grant, which the client learned of later. It was not made before <paramref name="begun"/>.
    /// </summary>
    public void Limit(Waiter waiter, long begun)
    {
        if (waiter.MaxHoldMicros == Instant.Never || waiter.State != WaiterState.Held)
            return;
        long reassignedAt = begun + waiter.ReassignAfterMicros;
        Mutants.Swap(Mutant.QueueItemHeldFromHearing, ref reassignedAt, Instant.Never);
        _holdDeadlines.Remove(waiter);
        waiter.HeldUntil = Math.Min(channel.Now + waiter.MaxHoldMicros, reassignedAt);
        _holdDeadlines.Add(waiter);
    }

    /// <summary>Removes a grant that the members already know to be released or leased. A leader also stops watching its entry.</summary>
    public void Drop(Waiter waiter)
    {
        if (waiter.State != WaiterState.Held)
            return;
        Unwatch(waiter);
        Remove(waiter);
    }

    /// <summary>Ends the grants and waits whose time is over. The members revoke such a grant later, by their own clock.</summary>
    public void Expire()
    {
        while (_holdDeadlines.Min is { } holder && holder.HeldUntil <= channel.Now)
        {
            if (holder.IsDisplaced)
            {
                Leave(holder);
                continue;
            }
            Remove(holder);
            holder.OnLost();
        }
        while (_waitDeadlines.Min is { } waiter && waiter.WaitDeadline <= channel.Now)
        {
            _waitDeadlines.Remove(waiter);
            if (waiter.State == WaiterState.Waiting)
                End(waiter, WaitFailure.Taken, "");
        }
    }

    public void RequeueWatches()
    {
        foreach (long id in _watches.Keys)
            reads.Enqueue(id, isUrgent: true);
    }

    public bool TrySendWatch(long id)
    {
        if (!_watches.TryGetValue(id, out var waiter))
            return false;
        var w = channel.Begin(ClientFrame.Watch, out int frame);
        w.Int64(waiter.WatchId);
        w.Int64(channel.Zxid);
        w.Byte((byte)waiter.Kind);
        w.Sized(waiter.Name);
        w.Sized(waiter.Key);
        channel.Send(w, frame);
        return true;
    }

    public bool TryRefuseWatch(long id, AnswerCode code, string reason)
    {
        if (!_watches.TryGetValue(id, out var waiter))
            return false;
        if (waiter.State == WaiterState.Held)
            return true; // it still leads, and requests the watch again on its next connection
        End(waiter, code == AnswerCode.NotAllowed ? WaitFailure.NotAllowed : WaitFailure.Invalid, reason);
        return true;
    }

    /// <summary>Handles the current state of a watched entry.</summary>
    public bool ReceiveChange(ref ByteReader r)
    {
        long id = r.Int64();
        long zxid = r.Int64();
        bool exists = r.Bool();
        r.Int64(); // the row's version
        var value = r.Sized();
        var entry = new ByteReader(value);
        if (r.Failed)
            return false;
        channel.Observe(zxid);
        if (!_watches.TryGetValue(id, out var waiter))
            return true;
        if (waiter.State == WaiterState.Held)
        {
            if (!exists || (WaiterEntry.FlagsOf(value) & EntryFlags.Displaced) != 0)
                Displace(waiter);
        }
        else if (!exists)
        {
            // The entry was removed from the queue, but its caller is still waiting.
            Unwatch(waiter);
            SendJoin(waiter);
        }
        else if (entry.Int64() is not 0 and var token)
            Grant(waiter, token, ref entry);
        return true;
    }

    /// <summary>Reports all grants as lost. Waiters join again in the next session.</summary>
    public void OnSessionLost()
    {
        foreach (var waiter in _waiters.ToArray())
        {
            Unwatch(waiter);
            if (waiter.State == WaiterState.Held)
            {
                Remove(waiter);
                waiter.OnLost();
            }
            else if (waiter.State == WaiterState.Leaving)
                Remove(waiter);
            else if (waiter.CurrentCommand is not { Number: 0 })
                Rejoin(waiter);
        }
    }

    public void Fail(Waiter waiter, string reason)
    {
        // Such a Join may still take effect until the members have ended its session.
        bool mayCount = waiter is { IsUnrepeatable: true, CurrentCommand.Number: not 0 };
        Leave(waiter);
        if (mayCount)
            waiter.OnEnded(WaitFailure.Lost, reason);
        else
            waiter.OnUnavailable(reason);
    }

    public void FailWaiting(string reason)
    {
        foreach (var waiter in _waiters.ToArray())
            if (waiter.State is WaiterState.Joining or WaiterState.Waiting)
                Fail(waiter, reason);
    }

    /// <summary>Forgets all calls without notifying them.</summary>
    public void Clear()
    {
        _waiters.Clear();
        _waitDeadlines.Clear();
        _holdDeadlines.Clear();
        _watches.Clear();
    }

    public void Close()
    {
        foreach (var waiter in _waiters.ToArray())
        {
            bool held = waiter.State == WaiterState.Held;
            bool waited = waiter.State is WaiterState.Joining or WaiterState.Waiting;
            StopWaiting(waiter);
            Remove(waiter);
            if (held)
                waiter.OnLost();
            if (waited)
                waiter.OnEnded(WaitFailure.Closed, "");
        }
    }

    private void SendJoin(Waiter waiter)
    {
        waiter.State = WaiterState.Joining;
        waiter.Token = 0;
        waiter.CurrentCommand = new JoinCommand(this, waiter);
        commands.Enqueue(waiter.CurrentCommand);
    }

    private void WriteJoin(Waiter waiter, ByteWriter into)
    {
        waiter.SentAt = channel.Now;
        waiter.WriteJoin(into, settings.Name);
    }

    private void Rejoin(Waiter waiter)
    {
        bool isOnce = waiter.IsUnrepeatable;
        Mutants.Swap(Mutant.BarrierEnteredAgain, ref isOnce, false);
        if (!isOnce)
        {
            SendJoin(waiter);
            return;
        }
        StopWaiting(waiter);
        Remove(waiter);
        waiter.OnEnded(WaitFailure.Lost, "");
    }

    private void OnJoinAnswer(Waiter waiter, AnswerCode code, ref ByteReader r)
    {
        switch (code)
        {
            case AnswerCode.Done:
                long token = r.Int64();
                waiter.Key = r.Sized().ToArray();
                if (token > 0)
                {
                    Grant(waiter, token, ref r);
                    break;
                }
                waiter.State = WaiterState.Waiting;
                if (waiter.WaitDeadline <= channel.Now)
                    End(waiter, WaitFailure.Taken, "");
                else if (waiter.HasFenceEnded)
                    Leave(waiter);
                else
                {
                    waiter.WatchId = reads.EnqueueNew(isUrgent: true);
                    _watches.Add(waiter.WatchId, waiter);
                }
                break;
            case AnswerCode.No:
                End(waiter, WaitFailure.Taken, "");
                break;
            case AnswerCode.NoRoom:
                End(waiter, WaitFailure.NoRoom, r.Text());
                break;
            case AnswerCode.Locked:
                End(waiter, WaitFailure.Unavailable, r.Text());
                break;
            case AnswerCode.Fenced:
                End(waiter, WaitFailure.Fenced, "");
                break;
            case AnswerCode.NotAllowed:
                End(waiter, WaitFailure.NotAllowed, r.Text());
                break;
            default:
                End(waiter, WaitFailure.Invalid, r.Text());
                break;
        }
    }

    private void Grant(Waiter waiter, long token, ref ByteReader entry)
    {
        waiter.ReadEntry(token, ref entry);
        StopWaiting(waiter);
        waiter.State = WaiterState.Held;
        waiter.Token = token;
        long writes = commands.Writes;
        Mutants.Swap(Mutant.ReleaseOvertakesWrite, ref writes, long.MaxValue);
        waiter.WritesAtGrant = writes;
        if (waiter.MaxHoldMicros != Instant.Never)
        {
            bool isLate = waiter.SentAt + waiter.ReassignAfterMicros < channel.Now + waiter.MaxHoldMicros;
            Mutants.Swap(Mutant.QueueItemHeldFromHearing, ref isLate, false);
            waiter.IsLate = isLate;
            if (!isLate)
                Limit(waiter, waiter.SentAt);
        }
        if (waiter.Kind == PrimitiveKind.Election)
        {
            waiter.WatchId = reads.EnqueueNew(isUrgent: true);
            _watches.Add(waiter.WatchId, waiter);
        }
        waiter.OnGranted();
    }

    /// <summary>Ends a leadership for its caller. The entry stays in the queue, and delays the successor, while the caller stops.</summary>
    private void Displace(Waiter leader)
    {
        Unwatch(leader);
        leader.IsDisplaced = true;
        leader.HeldUntil = channel.Now + settings.SessionTimeoutMicros;
        _holdDeadlines.Add(leader);
        leader.OnDisplaced();
    }

    private void End(Waiter waiter, WaitFailure end, string reason)
    {
        StopWaiting(waiter);
        if (waiter.State == WaiterState.Joining)
            Remove(waiter);
        else
            Leave(waiter);
        waiter.OnEnded(end, reason);
    }

    /// <summary>Cancels the waiter's timers and its watch.</summary>
    private void StopWaiting(Waiter waiter)
    {
        timeouts.Stop(waiter);
        _waitDeadlines.Remove(waiter);
        _holdDeadlines.Remove(waiter);
        Unwatch(waiter);
    }

    private void Unwatch(Waiter waiter)
    {
        if (_watches.Remove(waiter.WatchId))
            channel.SendUnwatch(waiter.WatchId);
    }

    private void Remove(Waiter waiter)
    {
        bool left = waiter.State == WaiterState.Leaving;
        _waiters.Remove(waiter);
        _holdDeadlines.Remove(waiter);
        waiter.State = WaiterState.Out;
        waiter.CurrentCommand = null;
        if (left)
            waiter.OnLeft();
    }

    /// <summary>Adds an entry to a wait queue.</summary>
    private sealed class JoinCommand(WaiterTracker tracker, Waiter waiter) : Command(waiter.Kind, waiter.Name, waiter.JoinOperation)
    {
        internal override bool IsWanted => waiter.CurrentCommand == this;

        protected internal override bool HasFenceEnded => waiter.HasFenceEnded;

        internal override void Write(ByteWriter into) => tracker.WriteJoin(waiter, into);

        internal override void OnNumbered() => waiter.JoinNumber = Number;

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (IsWanted)
                tracker.OnJoinAnswer(waiter, code, ref rest);
        }
    }

    /// <summary>Removes the entry that the Join with the given number created.</summary>
    private sealed class LeaveCommand(WaiterTracker tracker, Waiter waiter, long number)
        : Command(waiter.Kind, waiter.Name, (byte)WaitQueueOperation.Leave)
    {
        internal override bool IsWanted => waiter.CurrentCommand == this;

        internal override bool OutlastsRefusedLogin => true;

        internal override bool MayOvertake(long writes) => writes <= waiter.WritesAtGrant;

        internal override void Write(ByteWriter into) => waiter.WriteLeave(into, number);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted)
                return;
            waiter.ReadLeaveAnswer(code, ref rest);
            tracker.Remove(waiter);
        }
    }

    /// <summary>Turns an exclusive entry into a shared one. It is dropped once the entry is released or lost.</summary>
    private sealed class ShareCommand(WaiterTracker tracker, Waiter reader)
        : Command(reader.Kind, reader.Name, (byte)WaitQueueOperation.Share)
    {
        internal override bool IsWanted => reader.State == WaiterState.Held;

        internal override bool OutlastsRefusedLogin => true;

        internal override bool MayOvertake(long writes) => writes <= reader.WritesAtGrant;

        internal override void Write(ByteWriter into) => into.Int64(reader.JoinNumber);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted)
                return;
            if (code == AnswerCode.Done)
                reader.OnGranted();
            else
                tracker.End(reader, code == AnswerCode.NoRoom ? WaitFailure.NoRoom : WaitFailure.Lost, "");
        }
    }
}
