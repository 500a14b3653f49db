namespace Quorate.Protocols.Pbft;

/// <summary>
/// Exchanges heartbeats (CT §5.2; pbft.md §8.1). Each member reports its progress, and peers resend their own messages that it lacks; there
/// are no other retransmission timers. Echoed heartbeats allow a member to serve clients (pbft.md §17 H3).
/// </summary>
internal sealed partial class PbftCore
{
    private const int RememberedRounds = 64;

    // ---- Sending

    private void Heartbeat()
    {
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        foreach (var p in S.Peers)
            p.Served = 0;
        CheckPrimary();
        EnterViewByStatus();
        TryOpen();
        if (S.Active)
            ConsiderAll(); // retry batches whose timestamps were ahead
        TryPropose();
        RequestBatches();
        CatchUp();
        SendStatus();
    }

    /// <summary>Complains if the primary is silent or slow, ignores a client, does not open its view, or delays a new electorate.</summary>
    private void CheckPrimary()
    {
        if (S.VoterIndex < 0)
            return;
        ArmViewDeadline();
        bool lost = S.Peer(S.Primary) is { Lost: true };
        long timeout = lost ? S.Timeout / 4 : S.Timeout;
        bool passedOver = SpreadOldRequests(timeout);
        S.Pace.Sample(S.CountedNow, S.View, S.Queues.Count > 0, _options.TimeoutMicros / 4);
        bool wants = S.Blamed;
        if (S.Active)
        {
            wants |= passedOver;
            // The primary is silent or has left its view.
            wants |=
                !S.IsPrimary
                && (
                    S.CountedNow - Math.Max(S.ViewSince, S.Peer(S.Primary)?.LastContact ?? 0) >= timeout
                    || S.Peer(S.Primary)?.LastStatus?.View > S.View
                );
            wants |= _options.MonitorsPrimary && !S.IsPrimary && S.Pace.IsSlow;
            wants |= FillsTooSlowly(timeout);
        }
        else
            wants |= S.CountedNow >= S.ViewDeadline || PassesOver();
        if (wants)
            Complain(); // may change the view
        else
            S.Complains = false;
    }

    /// <summary>Returns whether the primary is late in filling the slots that a scheduled membership change waits for.</summary>
    private bool FillsTooSlowly(long timeout) => FillTo > S.Log.Last && S.CountedNow - Math.Max(S.ViewSince, S.DecidedSince) >= timeout;

    /// <summary>Returns whether the heartbeat is overdue by at least a quarter of its interval.</summary>
    public bool IsLate(Instant now)
    {
        long judged = S.CountedNow + Math.Min(now.Micros - S.LastNow, _options.MaxCountedGapMicros);
        return S.HeartbeatDeadline != Instant.Never && judged >= S.HeartbeatDeadline + _options.HeartbeatMicros / 4;
    }

    private void SendStatus()
    {
        if (S.VoterIndex < 0 && S.Peers.Length == 0)
            return;
        S.Round++;
        S.Rounds.Add(new RoundBegan(S.Round, S.LastNow));
        if (S.Rounds.Count > RememberedRounds)
            S.Rounds.RemoveAt(0);
        var slots = HeldSlots();
        uint changes = 0;
        for (int i = 0; i < S.ViewChanges.Length && !S.Active; i++)
            if (S.ViewChanges[i]?.Statement.View == S.View)
                changes |= 1U << i;
        foreach (var p in S.Peers)
            _out.Send(
                p.Signer.Id,
                new Status
                {
                    View = S.View,
                    Active = S.Active,
                    Complains = S.Complains,
                    OpenedUpTo = S.OpenedUpTo,
                    Stable = S.Low,
                    Decided = S.Log.Last,
                    First = S.Log.First,
                    Snapshot = S.Offered?.State.SnapshotSlot ?? 0,
                    LowSpace = S.LowSpace,
                    Round = S.Round,
                    Echo = p.Round,
                    EchoTo = p.Signer.Directory,
                    ViewChanges = changes,
                    Slots = slots,
                }
            );
    }

    private SlotHeld[] HeldSlots()
    {
        long last = S.Log.Last;
        for (long n = S.Log.Last + 1; n <= S.Log.Last + Status.MaxSlots; n++)
            if (n > S.Low && S.Find(n) is not null)
                last = n;
        if (!S.Active)
            return [];
        var held = new SlotHeld[last - S.Log.Last];
        for (int i = 0; i < held.Length; i++)
        {
            if (S.Find(S.Log.Last + 1 + i) is not { } slot)
                continue;
            uint prepares = 0;
            uint commits = 0;
            for (int v = 0; v < slot.Prepares.Length; v++)
            {
                if (slot.Prepares[v] is not null)
                    prepares |= 1U << v;
                if (slot.Commits[v] is not null)
                    commits |= 1U << v;
            }
            held[i] = new SlotHeld(slot.Batch is not null || slot.Early is not null, prepares, commits);
        }
        return held;
    }

    // ---- Receiving

    private void OnStatus(PbftPeer peer, Status m, bool old)
    {
        if (peer.LastStatus is { } said && said.Round >= m.Round)
            return; // reordered or duplicate
        peer.LastStatus = m;
        if (peer.FetchedSnapshot > 0)
            TrackCatchUp(peer, m.Decided);
        OnHeard(peer, m, old);
        CheckViewChange();
        EnterViewByStatus();
        if (S.CountedNow - peer.RetransmittedAt < _options.HeartbeatMicros / 2)
            return;
        peer.RetransmittedAt = S.CountedNow;
        Retransmit(peer, m);
    }

    /// <summary>
    /// Records contact with a peer and its echo. A late echo still counts, because it is measured from the time when this member sent the
    /// echoed heartbeat.
    /// </summary>
    private void OnHeard(PbftPeer peer, Status m, bool old)
    {
        if (m.Round <= peer.Round)
            return;
        peer.Round = m.Round;
        if (!old)
        {
            peer.LastContact = S.CountedNow;
            peer.Lost = false;
        }
        if (m.EchoTo == S.Self.Directory)
            peer.Echoed = Math.Max(peer.Echoed, Math.Min(m.Echo, S.Round));
        ProveServing();
    }

    /// <summary>H3: extends the permission to serve from the send time of the newest heartbeat that a quorum has echoed.</summary>
    private void ProveServing()
    {
        int count = S.Electorate.Quorum;
        Mutants.Swap(Mutant.PbftServesByFewer, ref count, S.Electorate.WeakQuorum);
        long echoed = S.Reach(static p => p.Echoed, S.Round, count);
        foreach (var r in S.Rounds)
            if (r.Round <= echoed)
                S.MayServeUntil = Math.Max(S.MayServeUntil, r.Micros + _options.ServeWithoutLeaderMicros);
    }

    private void OnLinkUp(LinkUp m)
    {
        if (S.Peer(new Signer(m.Peer, m.Directory)) is not { } peer)
            return;
        peer.LastStatus = null;
        peer.RetransmittedAt = 0;
        if (peer.Signer == S.Primary)
            ForwardAgain(); // messages in flight were lost with the old link
        SendStatus();
    }

    /// <summary>Marks a peer's link as lost. A primary with a lost link gets a quarter of the timeout (pbft.md §17 H11).</summary>
    private void OnLinkDown(ReplicaId id)
    {
        foreach (var p in S.Peers)
            if (p.Signer.Id == id)
                p.Lost = true;
    }

    private void OnApplied(long index)
    {
        S.Applied = Math.Max(S.Applied, index);
        S.Queues.ForgetExecuted(Math.Min(S.Low, S.Applied));
    }

    // ---- Retransmission

    private void Retransmit(PbftPeer peer, Status m)
    {
        Rules.Reached(Rule.PbftHelped);
        if (m.View.Configuration < S.Electorate.Number)
        {
            // The peer missed a membership change and can verify only certificates of the electorate that it knows.
            foreach (var h in S.Handovers)
                if (h.Membership.Latest.Number == m.View.Configuration + 1)
                    _out.Send(peer.Signer.Id, h);
            return;
        }
        if (m.Stable < S.Low)
            _out.Send(peer.Signer.Id, S.Stable!);
        else
            ResendCheckpoints(peer, m);
        if (m.View.Configuration != S.Electorate.Number || S.VoterIndex < 0)
            return;
        if (m.View == S.View && m.Active && S.Active)
            ResendVotes(peer, m);
        else if (m.View < S.View || !m.Active)
            ResendViewMessages(peer, m);
    }

    private void ResendCheckpoints(PbftPeer peer, Status m)
    {
        foreach (var (slot, votes) in S.Checkpoints)
            if (slot > m.Stable && S.ElectorateAt(slot)?.IndexOf(S.Self) is { } place and >= 0 && votes[place] is { } own)
                _out.Send(peer.Signer.Id, own);
    }

    /// <summary>Resends the votes that a peer lacks, except those that may still be in flight.</summary>
    private void ResendVotes(PbftPeer peer, Status m)
    {
        uint mine = 1U << S.VoterIndex;
        bool isLeftOut = S.IsPrimary && IsFarBehind(peer) && S.CountedNow - S.DecidedSince >= _options.HeartbeatMicros;
        for (long n = S.Log.Last + 1; isLeftOut && S.Find(n) is { Order: { } order, Batch: { } batch } open; n++)
            if (S.CountedNow - open.Since >= _options.HeartbeatMicros)
                _out.Send(peer.Signer.Id, new Assignment(order, batch));
        for (int i = 0; i < Status.MaxSlots; i++)
        {
            long n = m.Decided + 1 + i;
            if (n <= S.Log.Last)
                continue; // the peer will fetch the decision
            if (S.Find(n) is not { } slot)
                return;
            if (S.CountedNow - slot.Since < _options.HeartbeatMicros)
                continue;
            var held = i < m.Slots.Length ? m.Slots[i] : default;
            if (!held.Assigned && S.IsPrimary && slot is { Order: { } order, Batch: { } batch })
                _out.Send(peer.Signer.Id, new Assignment(order, batch));
            if ((held.Prepares & mine) == 0 && slot.Prepares[S.VoterIndex] is { } prepare)
                _out.Send(peer.Signer.Id, prepare);
            if ((held.Commits & mine) == 0 && slot.Commits[S.VoterIndex] is { } commit)
                _out.Send(peer.Signer.Id, commit);
        }
    }

    /// <summary>
    /// V11: resends the VIEW-CHANGE or NEW-VIEW that a peer lacks. The primary resends NEW-VIEW, and the other members take turns doing so
    /// in case the primary has failed.
    /// </summary>
    private void ResendViewMessages(PbftPeer peer, Status m)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PbftViewChangeSaidOnce))
            return;
#endif
        if (S.Opened is { } opened && S.Active)
        {
            bool mine = S.IsPrimary || S.Round % S.Electorate.Voters.Length == S.VoterIndex;
            if (mine)
                _out.Send(peer.Signer.Id, opened);
        }
        else if (
            !S.Active
            && m.View == S.View
            && (m.ViewChanges & (1U << S.VoterIndex)) == 0
            && S.ViewChanges[S.VoterIndex] is { } own
            && own.Statement.View == S.View
        )
            _out.Send(peer.Signer.Id, own);
    }
}
