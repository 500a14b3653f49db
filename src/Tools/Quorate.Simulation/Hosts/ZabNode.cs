using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Hosts;

/// <summary>Adds the global invariants of ZAB to a node's environment.</summary>
internal interface IZabEnvironment : ILogEnvironment
{
    ZabGlobalInvariants Invariants { get; }

    /// <summary>Returns whether a command consumes a zxid when it is applied.</summary>
    bool Counts(ReadOnlySpan<byte> command);

    /// <summary>Returns a replacement for the election, or null.</summary>
    IElection? Oracle(ReplicaId id);
}

/// <summary>Hosts a ZAB core and reports its events to the global invariants.</summary>
internal sealed class ZabNode(ReplicaId id, ulong directory, ZabOptions options, IZabEnvironment environment)
    : LogNode(id, directory, environment)
{
    private ConfigurationAt _ruled = new(-1, ClusterConfiguration.None);

    public ZabCore Core { get; set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (ZabCore)value;
    }

    protected override void CreateCore() => Core = new ZabCore(options, environment.Oracle(Id));

    protected override void OnStarted() => environment.Invariants.Started(Id, Delivered);

    protected override void OnStep(Action step, ProtocolMessage? received)
    {
        DamagedEntry[] before = [.. Core.State.Damaged];
        step();
        if (received is AcceptLoss)
            return; // an operator cleared the mark
        foreach (var d in before)
            if (!Core.State.Damaged.Contains(d))
                environment.Invariants.OnDamageCleared(Core.State, d);
    }

    protected override void OnPersisted(in OutboxAction action, IReadOnlyList<Entry> entries)
    {
        if (action.Persist != PersistKind.Append)
            return;
        var counts = new bool[entries.Count];
        for (int i = 0; i < entries.Count; i++)
        {
            Memory.Map.TryTermOf(action.First + i - 1, out ulong before);
            environment.Invariants.Appended(action.First + i, action.Term, before, entries[i].Kind, entries[i].Payload.Checksum);
            counts[i] = entries[i].Kind == EntryKind.Command && environment.Counts(entries[i].Payload.Span);
        }
        if (Core.State.Role == Role.Leader && Core.State.Accepted == action.Term)
            environment.Invariants.Numbered(action.First, action.Term, counts, Core.State.Counter);
    }

    protected override void OnDelivers(long first, long last)
    {
        if (Core.State.Role != Role.Leader)
            return;
        environment.Invariants.Committed(Core.State);
        var before = DeliveredConfiguration;
        foreach (var c in Core.State.Configurations)
        {
            if (c.Index < first || c.Index > last)
                continue;
            if (before.Configuration.VoterCount > 0 && Core.State.Log.TryTermOf(c.Index, out ulong epoch))
                environment.Invariants.ConfigurationCommitted(Id, before, c.Index, epoch);
            before = c;
        }
    }

    protected override void OnDelivered(in EntryView entry) =>
        environment.Invariants.Delivered(
            Id,
            Core.State.Accepted,
            entry.Index,
            entry.Term,
            entry.Kind,
            entry.Checksum,
            entry.Kind == EntryKind.Command && environment.Counts(entry.Payload)
        );

    protected override void OnInstalled(in SnapshotIdentity snapshot) => environment.Invariants.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        Invariant.That(Core.State.Commit == Delivered, "Z-PREFIX", $"{Id}: commit {Core.State.Commit}, delivered {Delivered}");
        if (Core.State.Role == Role.Leader)
            environment.Invariants.Led(Core.State);
        if (_ruled == Core.State.Latest)
            return;
        _ruled = Core.State.Latest;
        environment.Invariants.Ruled(Core.State);
    }

    public override string ToString()
    {
        var s = Core.State;
        return $"{Id}{(Up ? "" : " down")} {s.Role} {s.Phase} accepted {s.Accepted}:{s.PromisedTo} leader {s.Leader} log ({s.Log.BeginIndex},{s.Log.Last}:{s.Log.LastTerm}] commit {s.Commit} stream {s.Attempt}{(s.Opened ? " at " + s.Position : "")} configuration {s.Latest.Index}:[{s.Configuration}]{(s.Outgoing is { } o ? $" and [{o}]" : "")} activated {s.Activated} votes {s.SelfVotes} mark {s.Damaged.Count} pending {Pending}";
    }
}
