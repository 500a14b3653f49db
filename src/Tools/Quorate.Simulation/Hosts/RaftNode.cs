using Quorate.Protocols.Raft;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Hosts;

/// <summary>Adds the global invariants of Raft to a node's environment.</summary>
internal interface IRaftEnvironment : ILogEnvironment
{
    RaftGlobalInvariants Invariants { get; }
}

/// <summary>Hosts a Raft core and reports its events to the global invariants.</summary>
internal sealed class RaftNode(ReplicaId id, ulong directory, RaftOptions options, IRaftEnvironment environment)
    : LogNode(id, directory, environment)
{
    public RaftCore Core { get; set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (RaftCore)value;
    }

    protected override void CreateCore() => Core = new RaftCore(options);

    protected override void OnStarted() => environment.Invariants.Started(Id, Delivered);

    protected override void OnStep(Action step, ProtocolMessage? received)
    {
        DamagedEntry[] before = [.. Core.State.Damaged];
        step();
        if (received is AcceptLoss)
            return; // an operator cleared the mark
        foreach (var d in before)
            if (!Core.State.Damaged.Contains(d))
                environment.Invariants.OnDamageCleared(Id, Core.State.Log, d);
    }

    protected override void OnPersisted(in OutboxAction action, IReadOnlyList<Entry> entries)
    {
        if (action.Persist != PersistKind.Append)
            return;
        for (int i = 0; i < entries.Count; i++)
        {
            Memory.Map.TryTermOf(action.First + i - 1, out ulong before);
            environment.Invariants.Appended(action.First + i, action.Term, before, entries[i].Kind, entries[i].Payload.Checksum);
        }
    }

    protected override void OnDelivers(long first, long last)
    {
        if (Core.State.Role == Role.Leader)
            environment.Invariants.Committed(Core.State);
    }

    protected override void OnDelivered(in EntryView entry) =>
        environment.Invariants.Delivered(Id, Core.State.Term, entry.Index, entry.Term, entry.Kind, entry.Checksum);

    protected override void OnInstalled(in SnapshotIdentity snapshot) => environment.Invariants.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        Invariant.That(Core.State.Commit == Delivered, "StateMachineSafety", $"{Id}: commit {Core.State.Commit}, delivered {Delivered}");
        if (Core.State.Role == Role.Leader)
            environment.Invariants.Led(Core.State);
    }
}
