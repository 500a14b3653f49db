using Quorate.Protocols.MultiPaxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Hosts;

/// <summary>Adds the global invariants of Multi-Paxos to a node's environment.</summary>
internal interface IMultiPaxosEnvironment : ILogEnvironment
{
    MultiPaxosGlobalInvariants Invariants { get; }

    /// <summary>Called when a node first leads a ballot.</summary>
    void Led(MultiPaxosNode node);
}

/// <summary>Hosts a Multi-Paxos core and reports its events to the global invariants.</summary>
internal sealed class MultiPaxosNode(ReplicaId id, ulong directory, MultiPaxosOptions options, IMultiPaxosEnvironment environment)
    : LogNode(id, directory, environment)
{
    public MultiPaxosCore Core { get; set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (MultiPaxosCore)value;
    }

    protected override void CreateCore() => Core = new MultiPaxosCore(options);

    protected override void OnStarted() => environment.Invariants.Started(Id, Delivered);

    protected override void OnStep(Action step, ProtocolMessage? received)
    {
        DamagedEntry[] before = [.. Core.State.Damaged];
        step();
        if (received is AcceptLoss)
            return; // an operator cleared the mark
        foreach (var d in before)
            if (!Core.State.Damaged.Contains(d))
                MultiPaxosGlobalInvariants.OnDamageCleared(Id, Core.State.Log, d);
    }

    protected override void OnPersisted(in OutboxAction action, IReadOnlyList<Entry> entries)
    {
        var (first, last) = Slots(action, entries.Count);
        for (long slot = first; slot <= last; slot++)
        {
            var entry = Memory[slot];
            environment.Invariants.Written(Id, slot, action.Term, entry.Kind, entry.Payload.Checksum);
        }
    }

    protected override void OnDurable(JournalRecord record)
    {
        var (first, last) = Slots(record.Action, record.Entries.Length);
        for (long slot = first; slot <= last; slot++)
            environment.Invariants.Voted(Id, Directory, slot, record.Action.Term);
    }

    private static (long First, long Last) Slots(in OutboxAction action, int entries) =>
        action.Persist switch
        {
            PersistKind.Append or PersistKind.Put => (action.First, action.First + entries - 1),
            PersistKind.Stamp => (action.First, action.Last),
            _ => (1, 0),
        };

    protected override ulong TermOf(in EntryView entry) => 0;

    protected override void OnDelivered(in EntryView entry) =>
        environment.Invariants.Delivered(Id, entry.Index, entry.Kind, entry.Checksum);

    protected override void OnInstalled(in SnapshotIdentity snapshot) => environment.Invariants.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        var s = Core.State;
        Invariant.That(s.Chosen == Delivered || s.BaseLost, "DeliverInOrder", $"{Id}: chosen {s.Chosen}, delivered {Delivered}");
        if (s.Role is Role.Candidate or Role.Leader && environment.Invariants.OnCampaign(s))
            environment.Led(this);
    }
}
