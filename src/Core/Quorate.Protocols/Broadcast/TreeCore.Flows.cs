namespace Quorate.Protocols.Broadcast;

/// <summary>Delivers messages in order and forwards them to eager peers.</summary>
internal sealed partial class TreeCore
{
    private long OldestAt => S.Order.Peek().Kept[0].At;

    /// <summary>Whether this process has run for longer than the retention time, so that no retained message predates it.</summary>
    private bool IsSettled => S.Now - S.BeganAt > _options.KeepMicros;

    private void OnGossip(ReplicaId from, TreeGossip m)
    {
        if (FlowOf(from, m.Source, m.Incarnation) is not { } flow)
            return;
        Adopt(flow, m.Reach, from);
        if (flow.Next == 0 && m.Number == 1)
            flow.Next = 1;
        bool isOld = m.Number < flow.Next;
        Mutants.Swap(Mutant.TreeLateDelivered, ref isOld, IsKept(flow, m.Number));
        if (isOld)
        {
            OnOld(flow, from, m.Number);
            return;
        }
        int at = flow.Early.Count;
        while (at > 0 && flow.Early[at - 1].Number >= m.Number)
            at--;
        if (at < flow.Early.Count && flow.Early[at].Number == m.Number)
        {
            OnDuplicate(flow, from, flow.Early[at].From);
            return;
        }
        if (from == flow.Source || flow.Parent.IsNone || flow.Asked.Has(from))
            flow.Parent = from;
        var packet = new TreePacket(m, from, S.Now);
        flow.Early.Insert(at, packet);
        S.EarlyBytes += packet.Bytes;
        Advance(flow);
        while (S.EarlyBytes > _options.EarlyBytes)
            GiveUp(flow); // only this flow has grown
        ScheduleGraft(flow, flow.Parent == from ? 0 : _options.WaitMicros);
    }

    /// <summary>Gets or creates the flow of a source's incarnation, or returns null if the message must be ignored.</summary>
    private TreeFlow? FlowOf(ReplicaId from, ReplicaId source, ulong incarnation)
    {
        var flow = S.Find(source);
        if (flow?.Incarnation == incarnation)
            return source == S.Self ? null : flow;
        bool isOver = flow is not null && incarnation < flow.Incarnation;
        Mutants.Swap(Mutant.TreeOldLifeHeard, ref isOver, false);
        if (isOver)
        {
            // The incarnation is superseded. Announce the newer one to the sender; if that is the source, it moves above it (rule 2).
            if (S.Up.Has(from))
                ScheduleAnnouncement(flow!, MemberSet.Of(from), _options.AnnounceMicros);
            return null;
        }
        if (source == S.Self)
        {
            RaiseIncarnation(incarnation);
            return null;
        }
        if (flow is not null)
            End(flow);
        flow = new TreeFlow(source, incarnation) { Next = IsSettled ? 1 : 0 };
        S.Put(flow);
        return flow;
    }

    /// <summary>Moves above an incarnation of this member that peers remember, after its clock or disk was set back.</summary>
    private void RaiseIncarnation(ulong above)
    {
        var old = S.Own;
        End(old);
        S.Own = new TreeFlow(S.Self, above + 1)
        {
            Next = 1,
            Eager = old.Eager,
            Reach = old.Reach,
        };
        S.Put(S.Own);
    }

    /// <summary>Ends an incarnation. Its buffered messages are delivered now, because the gaps will not be repaired.</summary>
    private void End(TreeFlow flow)
    {
        while (flow.Early.Count > 0)
            SkipTo(flow, flow.Early[0].Number);
        flow.Top = 0;
        ResetGrafts(flow);
        while (flow.Kept.Count > 0)
            S.KeptBytes -= flow.Kept.TakeFirst().Bytes;
        S.Order = new Queue<TreeFlow>(S.Order.Where(f => f != flow));
    }

    /// <summary>Delivers all buffered messages that are next in order.</summary>
    private void Advance(TreeFlow flow)
    {
        int done = 0;
        for (; done < flow.Early.Count; done++)
        {
            var packet = flow.Early[done];
            bool isNext = packet.Number == flow.Next;
            Mutants.Swap(Mutant.TreeEarlyPassesGap, ref isNext, true);
            if (!isNext)
                break;
            S.EarlyBytes -= packet.Bytes;
            flow.Next = packet.Number + 1;
            _out.Deliveries.Add(new TreeDelivery(flow.Source, flow.Incarnation, packet.Number, packet.Message.Payload, flow.Missed));
            flow.HasDelivered = true;
            flow.Missed = 0;
            RetainAndForward(flow, packet with { At = S.Now });
        }
        if (done == 0)
            return;
        flow.Early.RemoveRange(0, done);
        ResetGrafts(flow);
        ScheduleGraft(flow, _options.WaitMicros);
    }

    /// <summary>Retains a delivered message for repairs and forwards it (rule 11).</summary>
    private void RetainAndForward(TreeFlow flow, in TreePacket packet)
    {
        var others = S.Up - packet.From - flow.Source;
        foreach (var peer in others & flow.Eager)
            Send(peer, packet.Message);
        ScheduleAnnouncement(flow, (LazyPeers(flow) & others) - flow.Eager, _options.AnnounceMicros);
        flow.Kept.Add(packet);
        S.Order.Enqueue(flow);
        S.KeptBytes += packet.Bytes;
        while (S.KeptBytes > _options.KeepBytes)
            DropOldest();
    }

    private void Expire()
    {
        long keep = _options.KeepMicros;
        Mutants.Swap(Mutant.TreeKeptTooShort, ref keep, _options.WaitMicros / 2);
        while (S.Order.Count > 0 && S.Now - OldestAt > keep)
            DropOldest();
    }

    private void DropOldest() => S.KeptBytes -= S.Order.Dequeue().Kept.TakeFirst().Bytes;

    private void OnOld(TreeFlow flow, ReplicaId from, long number)
    {
        if (IsKept(flow, number))
            OnDuplicate(flow, from, flow.Kept[flow.Kept.IndexAfter(number - 1)].From);
        else
            Late++;
    }

    private static bool IsKept(TreeFlow flow, long number)
    {
        int at = flow.Kept.IndexAfter(number - 1);
        return at < flow.Kept.Count && flow.Kept[at].Number == number;
    }

    /// <summary>Prunes one of two peers that deliver the same messages, keeping the source or else the parent (rule 6).</summary>
    private void OnDuplicate(TreeFlow flow, ReplicaId from, ReplicaId first)
    {
        if (from == first)
            return; // the same peer sent it twice
        bool stays = from == flow.Source || !S.Up.Has(first) || (first != flow.Source && flow.Parent == from);
        Mutants.Swap(Mutant.TreeSourceForgone, ref stays, false);
        flow.Parent = stays ? from : first;
        var goes = stays ? first : from;
        bool prunes = S.Up.Has(goes);
        Mutants.Swap(Mutant.TreeDoublesKept, ref prunes, false);
        if (prunes)
            Send(goes, new TreePrune(flow.Source, flow.Incarnation));
    }

    private void OnPrune(ReplicaId from, TreePrune m)
    {
        if (S.Find(m.Source) is { } flow && flow.Incarnation == m.Incarnation)
            flow.Eager -= from;
    }
}
