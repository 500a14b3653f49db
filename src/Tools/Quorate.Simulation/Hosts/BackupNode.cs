using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Hosts;

/// <summary>Adds what a primary-backup host needs to a node's environment.</summary>
internal interface IBackupEnvironment : ILogEnvironment
{
    PrimaryBackupOptions Options { get; }
    PrimaryBackupGlobalInvariants Invariants { get; }
    IReadOnlyList<BackupNode> Nodes { get; }
    long Now { get; }
}

/// <summary>Hosts a primary-backup core and reports its events to the global invariants.</summary>
internal sealed class BackupNode(ReplicaId id, ulong directory, IBackupEnvironment cluster) : LogNode(id, directory, cluster)
{
    private ulong _opened;
    private long _commit;

    public PrimaryBackupCore Core { get; private set; } = null!;
    public PrimaryBackupState State => Core.State;
    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (PrimaryBackupCore)value;
    }
    public ReplicaIncarnation Incarnation => new(Id, Directory, Run);

    protected override void CreateCore() => Core = new PrimaryBackupCore(cluster.Options);

    protected override void OnStarted()
    {
        cluster.Invariants.Started(Id, Delivered);
        (_opened, _commit) = (0, 0);
    }

    protected override void OnPersisted(in OutboxAction action, IReadOnlyList<Entry> entries)
    {
        if (action.Persist != PersistKind.Append)
            return;
        Memory.Map.TryTermOf(action.First - 1, out ulong before);
        for (int i = 0; i < entries.Count; i++)
        {
            cluster.Invariants.Appended(action.First + i, action.Term, before, entries[i].Kind, entries[i].Payload.Checksum);
            before = action.Term;
        }
    }

    protected override void OnDelivered(in EntryView entry) =>
        cluster.Invariants.Delivered(Id, entry.Index, entry.Term, entry.Kind, entry.Checksum);

    protected override void OnInstalled(in SnapshotIdentity snapshot) => cluster.Invariants.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        if (!State.IsPrimary)
            return;
        cluster.Invariants.Orders(State.Self, State.Term);
        if (!State.TermIsOpen || (State.Term == _opened && State.Commit == _commit))
            return;
        if (State.Term != _opened)
            cluster.Invariants.Opened(State);
        (_opened, _commit) = (State.Term, State.Commit);
        foreach (var other in cluster.Nodes)
            if (other.Up)
                PrimaryBackupGlobalInvariants.Answers(State, other.Core, cluster.Now);
    }
}
