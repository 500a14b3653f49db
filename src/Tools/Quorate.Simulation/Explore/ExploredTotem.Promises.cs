using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>The global invariants of Totem and the witness through which they read members.</summary>
internal sealed partial class ExploredTotem
{
    /// <summary>The history that the protocol's global invariants depend on.</summary>
    private sealed class EpochHistory(TotemGlobalInvariants all) : History
    {
        public TotemGlobalInvariants All { get; } = all;
        public override long Known => All.DecidedLast;

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names) => All.AddTo(ref print);
    }

    public override History Begin() => new EpochHistory(new TotemGlobalInvariants(this));

    /// <summary>Checks a commit before the entries that it delivers.</summary>
    public override void See(ExploredNode node, in OutboxAction action, List<Event> events)
    {
        if (action.Kind == OutboxActionKind.Deliver)
            events.Add(new Event(EventKind.Committed, action.First - 1));
        CheckRead(node, action, "ReadIndexFresh");
    }

    public override void Stepped(ExploredNode? before, ExploredNode node, List<Event> events)
    {
        if (StateOf(node).Epoch is not 0 and var epoch && (before is null || StateOf(before).Epoch != epoch))
            events.Insert(0, new Event(EventKind.Leads));
    }

    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        Everybody = members;
        var node = step.After;
        var all = ((EpochHistory)history).All;
        bool changes = step.Remembers || step.Visible;
        if (changes)
            all = all.Copy();
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            switch (e.Kind)
            {
                case EventKind.Started:
                    all.Started(node.Id, e.Index);
                    break;
                case EventKind.Appended:
                    all.Appended(e.Index, e.Term, e.Other, e.Entry.Kind, e.Entry.Payload.Checksum);
                    break;
                case EventKind.Leads:
                    Plan(all, node);
                    break;
                case EventKind.Committed:
                    all.Committed(StateOf(node), e.Index);
                    break;
                case EventKind.Delivered:
                    all.Delivered(node.Id, e.Index, e.Term, e.Entry.Kind, e.Entry.Payload.Checksum);
                    break;
                case EventKind.Installed:
                    all.Installed(node.Id, new SnapshotIdentity(e.Index, e.Term, 0));
                    break;
                case EventKind.Left:
                    all.OnSend(node.Id, node.Id.Value, step.Left[left++].Message);
                    break;
                default:
                    break;
            }
        }
        return changes ? new EpochHistory(all) : history;
    }

    private static void Plan(TotemGlobalInvariants all, ExploredNode node)
    {
        var s = StateOf(node);
        if (s.Epoch != 0)
            all.Planned(node.Id, RingOf(node).Settled.Id, s.Plan!, s.Plan!.Best == node.Id ? s.Log : null);
    }
}
