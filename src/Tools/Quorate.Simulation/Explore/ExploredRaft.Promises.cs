using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>The global invariants of Raft and the witness through which they read members.</summary>
internal sealed partial class ExploredRaft
{
    /// <summary>The history that the protocol's global invariants depend on.</summary>
    private sealed class RaftHistory(RaftGlobalInvariants all) : History
    {
        public RaftGlobalInvariants All { get; } = all;
        public override long Known => All.DecidedLast;

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names) => All.AddTo(ref print, names);
    }

    public override History Begin() => new RaftHistory(new RaftGlobalInvariants(this));

    public override void See(ExploredNode node, in OutboxAction action, List<Event> events)
    {
        if (action.Kind == OutboxActionKind.Deliver && StateOf(node).Role == Role.Leader)
            events.Add(new Event(EventKind.Committed));
        CheckRead(node, action, "ReadIndexFresh"); // T §6.4
    }

    public override void Stepped(ExploredNode? before, ExploredNode node, List<Event> events)
    {
        var s = StateOf(node);
        if (s.Role == Role.Leader && (before is null || StateOf(before) is var was && (was.Role != Role.Leader || was.Term != s.Term)))
            events.Add(new Event(EventKind.Leads));
    }

    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        Everybody = members;
        var node = step.After;
        var after = history;
        if (step.Remembers && !step.Histories.TryGetValue(history, out after!))
        {
            var all = ((RaftHistory)history).All.Copy();
            foreach (ref readonly var e in step.Events.AsSpan())
                Remember(all, node, e);
            after = new RaftHistory(all);
            step.Histories.Add(history, after);
        }
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            var all = ((RaftHistory)after).All;
            if (e.Kind == EventKind.Committed)
                all.Committed(StateOf(node));
            else if (e.Kind == EventKind.Left)
            {
                var f = step.Left[left++];
                all.OnSend(f.From, f.From.Value, f.To, f.Message);
            }
            else if (e.Kind == EventKind.Leads && !all.HasLed(StateOf(node).Term, node.Id))
            {
                all = all.Copy();
                all.Led(StateOf(node));
                after = new RaftHistory(all);
            }
        }
        return after;
    }

    private static void Remember(RaftGlobalInvariants all, ExploredNode node, in Event e)
    {
        switch (e.Kind)
        {
            case EventKind.Started:
                all.Started(node.Id, e.Index);
                break;
            case EventKind.Appended:
                all.Appended(e.Index, e.Term, e.Other, e.Entry.Kind, e.Entry.Payload.Checksum);
                break;
            case EventKind.Delivered:
                all.Delivered(node.Id, e.Other, e.Index, e.Term, e.Entry.Kind, e.Entry.Payload.Checksum);
                break;
            case EventKind.Installed:
                all.Installed(node.Id, new SnapshotIdentity(e.Index, e.Term, 0));
                break;
        }
    }

    public LogMap? LogOfLeader(ulong term)
    {
        foreach (var n in Everybody)
            if (n is not null && StateOf(n) is { Role: Role.Leader } s && s.Term == term)
                return s.Log;
        return null;
    }
}
