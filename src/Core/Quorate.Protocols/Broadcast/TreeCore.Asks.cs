namespace Quorate.Protocols.Broadcast;

/// <summary>Repairs gaps: tracks which peers have missing messages, requests them, and gives up after a limit.</summary>
internal sealed partial class TreeCore
{
    private void OnHave(ReplicaId from, TreeHave m)
    {
        foreach (var range in m.Ranges)
        {
            if (FlowOf(from, range.Source, range.Incarnation) is not { } flow)
                continue;
            Adopt(flow, range.Reach, from);
            if (m.Answers && flow.HasGap)
                OnAnswer(flow, from, range);
            else
                OnAnnouncement(flow, from, range);
        }
    }

    /// <summary>Adopts a source's newer reach and announces retained messages to the members outside it (rule 3).</summary>
    private void Adopt(TreeFlow flow, TreeReach reach, ReplicaId from)
    {
        if (reach.Version <= flow.Reach.Version)
            return;
        bool changed = flow.Reach.Members != reach.Members;
        flow.Reach = reach;
        if (changed && flow.Kept.Count > 0)
            ScheduleAnnouncement(flow, LazyPeers(flow) - from, _options.AnnounceMicros);
    }

    private void OnAnnouncement(TreeFlow flow, ReplicaId from, in TreeRange range)
    {
        if (from == flow.Source && range.First > flow.Next && (flow.Next > 0 || range.Last < range.First))
            SkipTo(flow, range.First); // no member retains what the source has dropped; a new process starts after it
        if (range.Last < Math.Max(flow.Next, 1))
            return;
        flow.Top = Math.Max(flow.Top, range.Last);
        if (S.Up.Has(from))
            flow.Holders |= from;
        if (S.Up.Has(range.Ask))
            flow.Hint = range.Ask;
        if (flow.Parent == from && flow.Early.Count == 0 && flow.Grafts == 0)
            GraftAgain(flow, from);
        else
            ScheduleGraft(flow, flow.Parent.IsNone ? 0 : _options.WaitMicros);
    }

    /// <summary>Handles a reply from a peer that did not supply all requested messages.</summary>
    private void OnAnswer(TreeFlow flow, ReplicaId from, in TreeRange range)
    {
        if (flow.Next == 0)
        {
            if (range.First > 1)
                SkipTo(flow, range.First); // earlier messages predate this process
            return;
        }
        if (range.First > flow.Next)
        {
            flow.Gone |= from;
            flow.Floor = Math.Min(flow.Floor, range.First);
            if (from == flow.Source || S.Up.IsWithin(flow.Gone))
                SkipTo(flow, flow.Floor);
            else
                SendGraft(flow);
        }
        else if (range.Last >= flow.Next && flow.Grafts == 0)
            GraftAgain(flow, from); // the reply reached its size limit
        else if (range.Last < flow.Next && !(flow.Holders - flow.Asked).IsEmpty)
            SendGraft(flow);
    }

    /// <summary>Requests more messages from a peer that has them, when none are in flight.</summary>
    private void GraftAgain(TreeFlow flow, ReplicaId whom)
    {
        if (flow.Hint.IsNone)
            flow.Hint = whom;
        SendGraft(flow);
    }

    /// <summary>Schedules a request for missing messages, unless one is scheduled. The delay lets messages in flight arrive.</summary>
    private void ScheduleGraft(TreeFlow flow, long delayMicros)
    {
        if (!flow.HasGap || flow.GraftAt != Instant.Never)
            return;
        if (delayMicros == 0)
        {
            SendGraft(flow);
            return;
        }
        flow.GraftAt = S.Now + delayMicros;
        S.Lacking.Add(flow);
    }

    /// <summary>Resets the repair state after progress or when nothing is missing.</summary>
    private void ResetGrafts(TreeFlow flow)
    {
        flow.Asked = flow.Gone = default;
        flow.Floor = long.MaxValue;
        flow.Grafts = 0;
        if (!flow.HasGap)
        {
            flow.Holders = default;
            flow.Hint = default;
        }
        if (flow.GraftAt == Instant.Never)
            return;
        flow.GraftAt = Instant.Never;
        S.Lacking.Remove(flow);
    }

    /// <summary>Requests missing messages from one peer at a time (rule 5).</summary>
    private void SendGraft(TreeFlow flow)
    {
        if (flow.Grafts >= _options.MaxGrafts)
        {
            GiveUp(flow);
            return;
        }
        if (flow.GraftAt == Instant.Never)
            S.Lacking.Add(flow);
        flow.GraftAt = S.Now + (_options.GraftTimeoutMicros << flow.Grafts++ / 4);
        var whom = ChooseGraftPeer(flow);
        if (whom.IsNone)
        {
            flow.Asked = default; // all peers were asked; start over next time
            return;
        }
        flow.Asked |= whom;
        long before = flow.Early.Count > 0 ? flow.Early[0].Number : 0;
        long age = flow.Next == 0 ? S.Now - S.BeganAt : TreeGraft.AnyAge;
        Send(whom, new TreeGraft(flow.Source, flow.Incarnation, Math.Max(flow.Last, 0), before, age));
    }

    /// <summary>
    /// Prefers the relay that the source named, then peers that announced the message, then any peer. Within a group, the source comes
    /// first, and each member starts with a different peer to spread the load.
    /// </summary>
    private ReplicaId ChooseGraftPeer(TreeFlow flow)
    {
        var left = S.Up - flow.Asked;
        Mutants.Swap(Mutant.TreeAsksOneOnly, ref left, flow.Grafts > 1 ? default : S.Up);
        if (left.Has(flow.Hint))
            return flow.Hint;
        var holders = left & flow.Holders;
        if (!holders.IsEmpty)
            left = holders;
        if (left.Has(flow.Source))
            return flow.Source;
        foreach (var peer in left)
            if (peer > S.Self)
                return peer;
        return left.Lowest;
    }

    /// <summary>Abandons a missing message and delivers the buffered ones after it, reporting the gap.</summary>
    private void GiveUp(TreeFlow flow)
    {
        if (flow.Early.Count > 0)
        {
            SkipTo(flow, flow.Early[0].Number);
            return;
        }
        flow.Top = 0; // the message may still arrive
        ResetGrafts(flow);
    }

    private void SkipTo(TreeFlow flow, long number)
    {
        if (flow.Early.Count > 0)
            number = Math.Min(number, flow.Early[0].Number);
        if (number <= flow.Next)
            return;
        long missed = flow.HasDelivered ? number - flow.Next : 0;
        Mutants.Swap(Mutant.TreeMissedUnsaid, ref missed, 0);
        flow.Missed += missed;
        flow.Next = number;
        ResetGrafts(flow);
        Advance(flow);
        ScheduleGraft(flow, _options.WaitMicros);
    }

    private void OnGraft(ReplicaId from, TreeGraft m)
    {
        if (m.Source == S.Self && m.Incarnation > S.Own.Incarnation)
            RaiseIncarnation(m.Incarnation);
        if (!S.Up.Has(from))
            return; // no link to the requester, which will ask other peers
        if (S.Find(m.Source) is not { Next: > 0 } flow || flow.Incarnation < m.Incarnation)
        {
            Send(from, new TreeHave([new TreeRange(m.Source, m.Incarnation, 1, 0)], answers: true));
            return;
        }
        if (flow.Incarnation > m.Incarnation)
        {
            Send(from, new TreeHave([RangeOf(flow, from)]));
            return;
        }
        int at = flow.Kept.IndexAfter(m.After);
        long age = m.AgeMicros;
        Mutants.Swap(Mutant.TreeOldForNew, ref age, TreeGraft.AnyAge);
        while (at < flow.Kept.Count && S.Now - flow.Kept[at].At > age)
            at++;
        long first = at < flow.Kept.Count ? flow.Kept[at].Number : flow.Next;
        bool isGone = first > m.After + 1;
        Mutants.Swap(Mutant.TreeGoneUnsaid, ref isGone, false);
        if (isGone)
            Answer(from, flow, first);
        long bytes = 0;
        for (; at < flow.Kept.Count && bytes < _options.AnswerBytes && (m.Before == 0 || flow.Kept[at].Number < m.Before); at++)
        {
            bytes += flow.Kept[at].Bytes;
            Send(from, flow.Kept[at].Message);
        }
        bool isWhole = at == flow.Kept.Count || (m.Before > 0 && flow.Kept[at].Number >= m.Before);
        if (!isWhole || (bytes == 0 && !isGone))
            Answer(from, flow, first);
        else if (m.Before == 0 && HasEagerCapacity(flow))
            flow.Eager |= from;
    }

    /// <summary>Returns whether another eager peer may be added. A source is limited to MaxDirect, and a relay has no limit.</summary>
    private bool HasEagerCapacity(TreeFlow flow)
    {
        int max = flow == S.Own ? _options.MaxDirect : int.MaxValue;
        Mutants.Swap(Mutant.TreeSendsToAll, ref max, int.MaxValue);
        return flow.Eager.Count < max;
    }

    private void Answer(ReplicaId to, TreeFlow flow, long first) =>
        Send(to, new TreeHave([RangeOf(flow, to) with { First = first }], answers: true));
}
