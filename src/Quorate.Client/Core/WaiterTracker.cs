using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Tracks the client's entries in wait queues (primitives.md §3). It joins a queue, watches the entry until it is granted, limits how long
/// a work item is held, and leaves the queue.
/// </summary>
internal sealed class WaiterTracker(
    SessionChannel channel, CallTimeouts timeouts, PendingReads reads, CommandWindow commands, string clientName)
{
    private readonly SortedSet<Place> _waiters = new(Comparer<Place>.Create((a, b) => a.Order.CompareTo(b.Order)));
    private readonly SortedSet<Place> _waitDeadlines = new(Comparer<Place>.Create(
        (a, b) => a.Until != b.Until ? a.Until.CompareTo(b.Until) : a.Order.CompareTo(b.Order)));

    private readonly SortedSet<Place> _holdDeadlines = new(Comparer<Place>.Create(
        (a, b) => a.HeldUntil != b.HeldUntil ? a.HeldUntil.CompareTo(b.HeldUntil) : a.Order.CompareTo(b.Order)));

    private readonly SortedDictionary<long, Place> _watches = [];
    private long _lastOrder;

    public long NextWake => Math.Min(_waitDeadlines.Min?.Until ?? Instant.Never, _holdDeadlines.Min?.HeldUntil ?? Instant.Never);

    /// <summary>Joins a wait queue. <see cref="Place.OnGranted"/> or <see cref="Place.OnEnded"/> is called with the result.</summary>
    public void Enter(Place waiter)
    {
        if (channel.IsClosed)
        {
            waiter.OnEnded(PlaceEnd.Closed, "");
            return;
        }
        waiter.Order = ++_lastOrder;
        _waiters.Add(waiter);
        timeouts.Start(waiter);
        if (waiter.Until is > 0 and < Instant.Never) _waitDeadlines.Add(waiter);
        SendJoin(waiter);
    }

    /// <summary>Leaves the queue or releases the grant. The client retries until a member has confirmed it or the session ends.</summary>
    public void Leave(Place waiter)
    {
        if (waiter.State is PlaceState.Out or PlaceState.Leaving) return;
        bool wasSent = waiter.Current is not { Number: 0 };
        long number = waiter.Number;
        Mutants.Swap(Mutant.LeavesOnlyWhatWasAnswered, ref wasSent, waiter.State != PlaceState.Joining);
        StopWaiting(waiter);
        if (!wasSent)
        {
            Remove(waiter);
            return;
        }
        waiter.State = PlaceState.Leaving;
        commands.Enqueue(waiter.Current = new LeaveCommand(this, waiter, number));
    }

    /// <summary>
    /// Withdraws a waiter whose fence has ended, in such a way that its caller learns whether the Join had an effect. If the Join has no
    /// answer yet, the waiter leaves when the answer says that it must wait.
    /// </summary>
    public void Withdraw(Place waiter)
    {
        if (waiter.State == PlaceState.Waiting) Leave(waiter);
        else if (waiter is { State: PlaceState.Joining, Current.Number: 0 }) End(waiter, PlaceEnd.Fenced, "");
    }

    /// <summary>
    /// Downgrades a writer to a reader, with no other writer in between. The reader takes over the writer's entry at once, so a loss is
    /// reported by its <see cref="Place.OnLost"/>. Its <see cref="Place.OnGranted"/> is called when other readers may enter, too.
    /// </summary>
    public void Share(Place writer, Place reader)
    {
        if (writer.State != PlaceState.Held)
        {
            reader.OnEnded(channel.IsClosed ? PlaceEnd.Closed : PlaceEnd.Lost, "");
            return;
        }
        _waiters.Remove(writer);
        writer.State = PlaceState.Out;
        long number = writer.Number;
        Mutants.Swap(Mutant.SharedPlaceUnnamed, ref number, 0);
        (reader.Order, reader.Number, reader.Token, reader.State) = (writer.Order, number, writer.Token, PlaceState.Held);
        _waiters.Add(reader);
        commands.Enqueue(new ShareCommand(this, reader));
    }

    /// <summary>
    /// Starts the holding time of a grant, so that it is lost here before the members reassign it (primitives.md §5). They count from the
    /// grant, which the client learned of later. It was not made before <paramref name="begun"/>.
    /// </summary>
    public void Limit(Place waiter, long begun)
    {
        if (waiter.HeldFor == Instant.Never || waiter.State != PlaceState.Held) return;
        long reassignedAt = begun + waiter.TakenAfter;
        Mutants.Swap(Mutant.QueueItemHeldFromHearing, ref reassignedAt, Instant.Never);
        _holdDeadlines.Remove(waiter);
        waiter.HeldUntil = Math.Min(channel.Now + waiter.HeldFor, reassignedAt);
        _holdDeadlines.Add(waiter);
    }

    /// <summary>Removes a grant that the members already know to be released.</summary>
    public void Drop(Place waiter)
    {
        if (waiter.State == PlaceState.Held) Remove(waiter);
    }

    /// <summary>Ends the grants and waits whose time is over. The members revoke such a grant later, by their own clock.</summary>
    public void Expire()
    {
        while (_holdDeadlines.Min is { } holder && holder.HeldUntil <= channel.Now)
        {
            Remove(holder);
            holder.OnLost();
        }
        while (_waitDeadlines.Min is { } waiter && waiter.Until <= channel.Now)
        {
            _waitDeadlines.Remove(waiter);
            if (waiter.State == PlaceState.Waiting) End(waiter, PlaceEnd.Taken, "");
        }
    }

    public void RequeueWatches()
    {
        foreach (long id in _watches.Keys) reads.Enqueue(id);
    }

    public bool TrySendWatch(long id)
    {
        if (!_watches.TryGetValue(id, out var waiter)) return false;
        var w = channel.Begin(ClientFrame.Watch, out int frame);
        w.Int64(waiter.Watch);
        w.Int64(channel.Zxid);
        w.Byte((byte)waiter.Kind);
        w.Sized(waiter.Name);
        w.Sized(waiter.Key);
        channel.Send(w, frame);
        return true;
    }

    public bool TryRefuseWatch(long id, AnswerCode code, string reason)
    {
        if (!_watches.TryGetValue(id, out var waiter)) return false;
        End(waiter, code == AnswerCode.NotAllowed ? PlaceEnd.NotAllowed : PlaceEnd.Invalid, reason);
        return true;
    }

    /// <summary>Handles the current state of a watched entry.</summary>
    public bool ReceiveChange(ref ByteReader r)
    {
        long id = r.Int64(), zxid = r.Int64();
        bool exists = r.Bool();
        r.Int64(); // the row's version
        var entry = new ByteReader(r.Sized());
        if (r.Failed) return false;
        channel.Observe(zxid);
        if (!_watches.TryGetValue(id, out var waiter)) return true;
        if (!exists)
        {
            // The entry was removed from the queue, but its caller is still waiting.
            Unwatch(waiter);
            SendJoin(waiter);
        }
        else if (entry.Int64() is not 0 and var token) Grant(waiter, token, ref entry);
        return true;
    }

    /// <summary>Reports all grants as lost. Waiters join again in the next session.</summary>
    public void OnSessionLost()
    {
        foreach (var waiter in _waiters.ToArray())
        {
            Unwatch(waiter);
            if (waiter.State == PlaceState.Held)
            {
                Remove(waiter);
                waiter.OnLost();
            }
            else if (waiter.State == PlaceState.Leaving) Remove(waiter);
            else if (waiter.Current is not { Number: 0 }) Rejoin(waiter);
        }
    }

    public void Fail(Place waiter, string reason)
    {
        // Such a Join may still take effect until the members have ended its session.
        bool mayCount = waiter is { IsOnce: true, Current.Number: not 0 };
        Leave(waiter);
        if (mayCount) waiter.OnEnded(PlaceEnd.Lost, reason);
        else waiter.OnUnavailable(reason);
    }

    public void FailWaiting(string reason)
    {
        foreach (var waiter in _waiters.ToArray())
            if (waiter.State is PlaceState.Joining or PlaceState.Waiting) Fail(waiter, reason);
    }

    public void Close()
    {
        foreach (var waiter in _waiters.ToArray())
        {
            bool held = waiter.State == PlaceState.Held, waited = waiter.State is PlaceState.Joining or PlaceState.Waiting;
            StopWaiting(waiter);
            Remove(waiter);
            if (held) waiter.OnLost();
            if (waited) waiter.OnEnded(PlaceEnd.Closed, "");
        }
    }

    private void SendJoin(Place waiter)
    {
        waiter.State = PlaceState.Joining;
        waiter.Token = 0;
        commands.Enqueue(waiter.Current = new JoinCommand(this, waiter));
    }

    private void WriteJoin(Place waiter, long number, ByteWriter into)
    {
        (waiter.Number, waiter.SentAt) = (number, channel.Now);
        waiter.WriteJoining(into, clientName);
    }

    private void Rejoin(Place waiter)
    {
        bool isOnce = waiter.IsOnce;
        Mutants.Swap(Mutant.BarrierEnteredAgain, ref isOnce, false);
        if (!isOnce)
        {
            SendJoin(waiter);
            return;
        }
        StopWaiting(waiter);
        Remove(waiter);
        waiter.OnEnded(PlaceEnd.Lost, "");
    }

    private void OnJoinAnswer(Place waiter, AnswerCode code, ref ByteReader r)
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
                waiter.State = PlaceState.Waiting;
                if (waiter.Until <= channel.Now) End(waiter, PlaceEnd.Taken, "");
                else if (waiter.IsFenceOver) Leave(waiter);
                else _watches.Add(waiter.Watch = reads.EnqueueNew(), waiter);
                break;
            case AnswerCode.No: End(waiter, PlaceEnd.Taken, ""); break;
            case AnswerCode.NoRoom: End(waiter, PlaceEnd.NoRoom, r.Text()); break;
            case AnswerCode.Locked: End(waiter, PlaceEnd.Unavailable, r.Text()); break;
            case AnswerCode.Fenced: End(waiter, PlaceEnd.Fenced, ""); break;
            case AnswerCode.NotAllowed: End(waiter, PlaceEnd.NotAllowed, r.Text()); break;
            default: End(waiter, PlaceEnd.Invalid, r.Text()); break;
        }
    }

    private void Grant(Place waiter, long token, ref ByteReader entry)
    {
        waiter.ReadEntry(token, ref entry);
        StopWaiting(waiter);
        waiter.State = PlaceState.Held;
        waiter.Token = token;
        if (waiter.HeldFor != Instant.Never)
        {
            bool isLate = waiter.SentAt + waiter.TakenAfter < channel.Now + waiter.HeldFor;
            Mutants.Swap(Mutant.QueueItemHeldFromHearing, ref isLate, false);
            waiter.IsLate = isLate;
            if (!isLate) Limit(waiter, waiter.SentAt);
        }
        waiter.OnGranted();
    }

    private void End(Place waiter, PlaceEnd end, string reason)
    {
        StopWaiting(waiter);
        if (waiter.State == PlaceState.Joining) Remove(waiter);
        else Leave(waiter);
        waiter.OnEnded(end, reason);
    }

    /// <summary>Cancels the waiter's timers and its watch.</summary>
    private void StopWaiting(Place waiter)
    {
        timeouts.Stop(waiter);
        _waitDeadlines.Remove(waiter);
        _holdDeadlines.Remove(waiter);
        Unwatch(waiter);
    }

    private void Unwatch(Place waiter)
    {
        if (_watches.Remove(waiter.Watch)) channel.SendUnwatch(waiter.Watch);
    }

    private void Remove(Place waiter)
    {
        bool left = waiter.State == PlaceState.Leaving;
        _waiters.Remove(waiter);
        _holdDeadlines.Remove(waiter);
        waiter.State = PlaceState.Out;
        waiter.Current = null;
        if (left) waiter.OnLeft();
    }

    /// <summary>Adds an entry to a wait queue.</summary>
    private sealed class JoinCommand(WaiterTracker tracker, Place waiter) : Command(waiter.Kind, waiter.Name, waiter.Joining)
    {
        internal override bool IsWanted => waiter.Current == this;

        protected internal override bool IsFenceOver => waiter.IsFenceOver;

        internal override void Write(ByteWriter into) => tracker.WriteJoin(waiter, Number, into);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (IsWanted) tracker.OnJoinAnswer(waiter, code, ref rest);
        }
    }

    /// <summary>Removes the entry that the Join with the given number created.</summary>
    private sealed class LeaveCommand(WaiterTracker tracker, Place waiter, long number)
        : Command(waiter.Kind, waiter.Name, (byte)LineOperation.Leave)
    {
        internal override bool IsWanted => waiter.Current == this;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into) => waiter.WriteLeaving(into, number);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted) return;
            waiter.ReadLeft(code, ref rest);
            tracker.Remove(waiter);
        }
    }

    /// <summary>Turns an exclusive entry into a shared one. It is dropped once the entry is released or lost.</summary>
    private sealed class ShareCommand(WaiterTracker tracker, Place reader) : Command(reader.Kind, reader.Name, (byte)LineOperation.Share)
    {
        internal override bool IsWanted => reader.State == PlaceState.Held;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into) => into.Int64(reader.Number);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted) return;
            if (code == AnswerCode.Done) reader.OnGranted();
            else tracker.End(reader, code == AnswerCode.NoRoom ? PlaceEnd.NoRoom : PlaceEnd.Lost, "");
        }
    }
}
