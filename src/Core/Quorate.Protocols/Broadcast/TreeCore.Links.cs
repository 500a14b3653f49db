namespace Quorate.Protocols.Broadcast;

/// <summary>Tracks links and announces available messages to the peers that need them.</summary>
internal sealed partial class TreeCore
{
    /// <summary>Reports that the outgoing link to a member is up. The incoming link is independent.</summary>
    public void Up(Instant now, ReplicaId peer, TreeOutbox into)
    {
        Enter(now, into);
        if (peer == S.Self || peer.IsNone)
            return;
        if (S.Up.Has(peer))
            RemovePeer(peer); // messages on the old link may have been lost
        S.Up |= peer;
        UpdateReach();
        if (HasEagerCapacity(S.Own))
            S.Own.Eager |= peer;
        var ranges = new List<TreeRange>();
        foreach (var flow in S.Flows)
            if (flow == S.Own ? flow.Last > 0 : flow.Kept.Count > 0 && LazyPeers(flow).Has(peer))
                ranges.Add(RangeOf(flow, peer));
        Mutants.Run(Mutant.TreeUpUntold, ranges.Clear);
        if (ranges.Count > 0)
            Send(peer, new TreeHave(ranges)); // rule 8
    }

    /// <summary>Reports that the outgoing link to a member is down. The last messages sent on it may have been lost.</summary>
    public void Down(Instant now, ReplicaId peer, TreeOutbox into)
    {
        Enter(now, into);
        if (!S.Up.Has(peer))
            return;
        RemovePeer(peer);
        UpdateReach();
#if MUTANTS
        if (Mutants.On(Mutant.TreeDownUntold))
            return;
#endif

        // The peer can now get this member's messages only from others, so they must learn the new reach (rule 3).
        if (S.Own.Kept.Count > 0)
            ScheduleAnnouncement(S.Own, S.Up, _options.AnnounceMicros);
        // The peer may have failed after sending a message to only some members.
        if (S.Find(peer) is { Kept.Count: > 0 } flow)
            ScheduleAnnouncement(flow, LazyPeers(flow), _options.AnnounceMicros);
    }

    /// <summary>
    /// Reports that a message was not sent because the link is down or its queue is full. This sends nothing immediately, so the host may
    /// call it while iterating over the outbox.
    /// </summary>
    public void Unsent(Instant now, ReplicaId to, TreeMessage message, TreeOutbox into)
    {
        Enter(now, into);
        bool isUp = S.Up.Has(to);
        Mutants.Swap(Mutant.TreeUnsentForgotten, ref isUp, false);
        if (!isUp)
            return;
        switch (message)
        {
            case TreeGossip m when S.Find(m.Source) is { } flow && flow.Incarnation == m.Incarnation:
                flow.Eager -= to; // later messages would arrive out of order; the peer requests them after the announcement (rule 7)
                ScheduleAnnouncement(flow, MemberSet.Of(to), _options.RetryMicros);
                break;
            case TreeHave m:
                foreach (var range in m.Ranges)
                    if (S.Find(range.Source) is { Kept.Count: > 0 } flow)
                        ScheduleAnnouncement(flow, MemberSet.Of(to), _options.RetryMicros);
                break;
        }
    }

    private void RemovePeer(ReplicaId peer)
    {
        S.Up -= peer;
        S.ToAnnounce -= peer;
        if (S.ToAnnounce.IsEmpty)
            S.AnnounceAt = Instant.Never;
        foreach (var flow in S.Flows)
        {
#if MUTANTS
            if (Mutants.On(Mutant.TreeDownStaysAsked) && flow.Holders.Has(peer))
                continue;
#endif
            flow.Forget(peer);
        }
    }

    private void UpdateReach() => S.Own.Reach = new TreeReach(S.Own.Reach.Version + 1, S.Up);

    /// <summary>Returns the peers that depend on other members for a source's messages (rule 3).</summary>
    private MemberSet LazyPeers(TreeFlow flow)
    {
        if (flow == S.Own)
            return S.Up - flow.Eager;
        var reached = S.Up.Has(flow.Source) ? flow.Reach.Members : default;
        Mutants.Swap(Mutant.TreeReachIgnored, ref reached, S.Up);
        return S.Up - reached - flow.Source;
    }

    private void ScheduleAnnouncement(TreeFlow flow, MemberSet peers, long delayMicros)
    {
        if (peers.IsEmpty)
            return;
        flow.ToAnnounce |= peers;
        S.ToAnnounce |= peers;
        S.AnnounceAt = Math.Min(S.AnnounceAt, S.Now + delayMicros);
    }

    /// <summary>Sends each peer one announcement that covers all sources (rule 4).</summary>
    private void SendAnnouncements()
    {
        var owed = S.ToAnnounce;
        S.ToAnnounce = default;
        S.AnnounceAt = Instant.Never;
        foreach (var peer in owed)
        {
            var ranges = new List<TreeRange>();
            foreach (var flow in S.Flows)
            {
                if (!flow.ToAnnounce.Has(peer))
                    continue;
                flow.ToAnnounce -= peer;
                ranges.Add(RangeOf(flow, peer));
            }
            if (ranges.Count > 0)
                Send(peer, new TreeHave(ranges));
        }
    }

    /// <summary>Returns the range of a flow's available messages, to announce to a member.</summary>
    private TreeRange RangeOf(TreeFlow flow, ReplicaId to)
    {
        long first = flow.Kept.Count > 0 ? flow.Kept[0].Number : Math.Max(flow.Next, 1);
        return new TreeRange(
            flow.Source,
            flow.Incarnation,
            first,
            Math.Max(flow.Last, 0),
            flow.Reach,
            flow == S.Own ? RelayFor(to) : default
        );
    }

    /// <summary>Returns the eager peer that relays to a member that this source does not send to directly (rule 9).</summary>
    private ReplicaId RelayFor(ReplicaId of)
    {
        if (S.Own.Eager.Has(of) || S.Own.Eager.Count < _options.MaxDirect)
            return ReplicaId.None;
        int turn = of.Value % S.Own.Eager.Count;
        foreach (var peer in S.Own.Eager)
            if (turn-- == 0)
                return peer;
        return ReplicaId.None;
    }
}
