using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>The global invariants of ZAB and the witness through which they read members.</summary>
internal sealed partial class ExploredZab
{
    /// <summary>The history that the protocol's global invariants depend on.</summary>
    private sealed class ZabHistory(ZabGlobalInvariants all) : History
    {
        public ZabGlobalInvariants All { get; } = all;
        public override long Known => All.DecidedLast;

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names) => All.AddTo(ref print);
    }

    public override History Begin() => new ZabHistory(new ZabGlobalInvariants(this));

    public override void See(ExploredNode node, in OutboxAction action, List<Event> events)
    {
        if (action.Kind == OutboxActionKind.Deliver && StateOf(node).Role == Role.Leader)
            events.Add(new Event(EventKind.Committed));
        CheckRead(node, action, "Z-ROUND");
    }

    public override void Stepped(ExploredNode? before, ExploredNode node, List<Event> events)
    {
        var s = StateOf(node);
        if (
            s.Role == Role.Leader
            && (before is null || StateOf(before) is var was && (was.Role != Role.Leader || was.Accepted != s.Accepted))
        )
            events.Add(new Event(EventKind.Leads));
    }

    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        Everybody = members;
        var node = step.After;
        var after = history;
        if (step.Remembers && !step.Histories.TryGetValue(history, out after!))
        {
            var all = ((ZabHistory)history).All.Copy();
            foreach (ref readonly var e in step.Events.AsSpan())
                Remember(all, node, e);
            after = new ZabHistory(all);
            step.Histories.Add(history, after);
        }
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            var all = ((ZabHistory)after).All;
            if (e.Kind == EventKind.Committed)
                CheckCommit(all, StateOf(node));
            else if (e.Kind == EventKind.Left)
            {
                var f = step.Left[left++];
                all.OnSend(f.From, f.From.Value, f.To, f.Message);
            }
            else if (e.Kind == EventKind.Leads && !all.HasLed(StateOf(node).Accepted, node.Id))
            {
                all = all.Copy();
                all.Led(StateOf(node));
                after = new ZabHistory(all);
            }
        }
        return after;
    }

    /// <summary>Skips the check if the leader handed over in the same step in which it committed.</summary>
    private static void CheckCommit(ZabGlobalInvariants all, ZabState s)
    {
        if (s.Role != Role.Leader)
            return;
        all.Committed(s);
        for (int i = 1; i < s.Configurations.Count; i++)
            if (
                s.Configurations[i].Index <= s.Commit
                && s.Configurations[i - 1].Configuration.VoterCount > 0
                && s.Log.TryTermOf(s.Configurations[i].Index, out ulong epoch)
            )
                all.ConfigurationCommitted(s.Self, s.Configurations[i - 1], s.Configurations[i].Index, epoch);
    }

    private static void Remember(ZabGlobalInvariants all, ExploredNode node, in Event e)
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
                all.Delivered(node.Id, e.Other, e.Index, e.Term, e.Entry.Kind, e.Entry.Payload.Checksum, counts: false);
                break;
            case EventKind.Installed:
                all.Installed(node.Id, new SnapshotIdentity(e.Index, e.Term, 0));
                break;
        }
    }

    public LogMap? LogOfLeader(ulong epoch)
    {
        foreach (var n in Everybody)
            if (n is not null && StateOf(n) is { Role: Role.Leader } s && s.Accepted == epoch)
                return s.Log;
        return null;
    }
}
