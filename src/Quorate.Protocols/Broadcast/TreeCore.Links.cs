namespace Quorate.Protocols.Broadcast;

/// <summary>Tracks links and announces available messages to the peers that need them.</summary>
internal sealed partial class TreeCore
{
    /// <summary>From now on something can be sent to that member. Whether it can send here is another matter.</summary>
    public void Up(Instant now, ReplicaId peer, TreeOutbox into)
    {
        Enter(now, into);
        if (peer == S.Self || peer.IsNone) return;
        if (S.Up.Has(peer)) RemovePeer(peer); // what was on the old link may be lost
        S.Up |= peer;
        UpdateReach();
        if (HasEagerCapacity(S.Own)) S.Own.Eager |= peer;
        var ranges = new List<TreeRange>();
        foreach (var flow in S.Flows)
            if (flow == S.Own ? flow.Last > 0 : flow.Kept.Count > 0 && LazyPeers(flow).Has(peer)) ranges.Add(RangeOf(flow, peer));
#if MUTANTS
        if (Mutants.On(Mutant.TreeUpUntold)) return;
#endif
        if (ranges.Count > 0) Send(peer, new TreeHave(ranges)); // rule 8
    }

    /// <summary>Nothing can be sent to that member any more, and what was sent last may be lost.</summary>
    public void Down(Instant now, ReplicaId peer, TreeOutbox into)
    {
        Enter(now, into);
        if (!S.Up.Has(peer)) return;
        RemovePeer(peer);
        UpdateReach();
#if MUTANTS
        if (Mutants.On(Mutant.TreeDownUntold)) return;
#endif

        // What it lacks of the own messages it can only have from others, and they have to know that (rule 3).
        if (S.Own.Kept.Count > 0) ScheduleAnnouncement(S.Own, S.Up, _options.AnnounceMicros);
        // it may have ended in the middle
        if (S.Find(peer) is { Kept.Count: > 0 } flow) ScheduleAnnouncement(flow, LazyPeers(flow), _options.AnnounceMicros);
    }

    /// <summary>
    /// A message of this core was not sent: the link is gone, or its queue was full. Nothing is sent in its place now, only later, so a
    /// host may call this while it goes through the outbox.
    /// </summary>
    public void Unsent(Instant now, ReplicaId to, TreeMessage message, TreeOutbox into)
    {
        Enter(now, into);
        if (!S.Up.Has(to)) return;
#if MUTANTS
        if (Mutants.On(Mutant.TreeUnsentForgotten)) return;
#endif
        switch (message)
        {
            case TreeGossip m when S.Find(m.Source) is { } flow && flow.Incarnation == m.Incarnation:
                flow.Eager -= to; // what comes next would come before its turn: it asks when there is room again (rule 7)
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
        if (S.ToAnnounce.IsEmpty) S.AnnounceAt = Instant.Never;
        foreach (var flow in S.Flows)
        {
#if MUTANTS
            if (Mutants.On(Mutant.TreeDownStaysAsked) && flow.Holders.Has(peer)) continue;
#endif
            flow.Forget(peer);
        }
    }

    private void UpdateReach() => S.Own.Reach = new TreeReach(S.Own.Reach.Version + 1, S.Up);

    /// <summary>Whom the source does not reach itself: they have its messages from others, or not at all (rule 3).</summary>
    private MemberSet LazyPeers(TreeFlow flow)
    {
        if (flow == S.Own) return S.Up - flow.Eager;
        var reached = S.Up.Has(flow.Source) ? flow.Reach.Members : default;
        Mutants.Swap(Mutant.TreeReachIgnored, ref reached, S.Up);
        return S.Up - reached - flow.Source;
    }

    private void ScheduleAnnouncement(TreeFlow flow, MemberSet peers, long delayMicros)
    {
        if (peers.IsEmpty) return;
        flow.ToAnnounce |= peers;
        S.ToAnnounce |= peers;
        S.AnnounceAt = Math.Min(S.AnnounceAt, S.Now + delayMicros);
    }

    /// <summary>One message a member, however much there is to tell (rule 4).</summary>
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
                if (!flow.ToAnnounce.Has(peer)) continue;
                flow.ToAnnounce -= peer;
                ranges.Add(RangeOf(flow, peer));
            }
            if (ranges.Count > 0) Send(peer, new TreeHave(ranges));
        }
    }

    /// <summary>What is here of a flow, for that member.</summary>
    private TreeRange RangeOf(TreeFlow flow, ReplicaId to)
    {
        long first = flow.Kept.Count > 0 ? flow.Kept[0].Number : Math.Max(flow.Next, 1);
        return new TreeRange(flow.Source, flow.Incarnation, first, Math.Max(flow.Last, 0), flow.Reach,
            flow == S.Own ? RelayFor(to) : default);
    }

    /// <summary>Who has the own messages for a member that they do not go to: each of the eager ones has its share (rule 9).</summary>
    private ReplicaId RelayFor(ReplicaId of)
    {
        if (S.Own.Eager.Has(of) || S.Own.Eager.Count < _options.MaxDirect) return ReplicaId.None;
        int turn = of.Value % S.Own.Eager.Count;
        foreach (var peer in S.Own.Eager)
            if (turn-- == 0) return peer;
        return ReplicaId.None;
    }
}
