using Quorate.Protocols.Tests.Stage;
using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>ZAB's promises about all members stand beside the theatre.</summary>
internal interface IZabTheatre : ILogTheatre
{
    ZabGlobalInvariants Ghost { get; }

    /// <summary>Whether apply gives this command a zxid.</summary>
    bool Counts(ReadOnlySpan<byte> command);

    /// <summary>An oracle in the place of the elections, or null.</summary>
    IElection? Oracle(ReplicaId id);
}

/// <summary>A ZAB core on the least host, with everything that the promises about all members want to hear.</summary>
internal sealed class ZabNode(ReplicaId id, ulong directory, ZabOptions options, IZabTheatre theatre) : LogNode(id, directory, theatre)
{
    private ConfigurationAt _ruled = new(-1, ClusterConfiguration.None);

    public ZabCore Core { get; set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (ZabCore)value;
    }

    protected override void MakeCore() => Core = new ZabCore(options, theatre.Oracle(Id));

    protected override void OnStarted() => theatre.Ghost.Started(Id, Delivered);

    protected override void OnStep(Action step, ProtocolMessage? heard)
    {
        DamagedEntry[] before = [.. Core.State.Damaged];
        step();
        if (heard is AcceptLoss)
            return; // an operator's word, not the protocol's
        foreach (var d in before)
            if (!Core.State.Damaged.Contains(d))
                theatre.Ghost.OnDamageCleared(Core.State, d);
    }

    protected override void OnPersisted(in OutboxAction verb, IReadOnlyList<Entry> entries)
    {
        if (verb.Persist != PersistKind.Append)
            return;
        var counts = new bool[entries.Count];
        for (int i = 0; i < entries.Count; i++)
        {
            Memory.Map.TryTermOf(verb.First + i - 1, out ulong before);
            theatre.Ghost.Appended(verb.First + i, verb.Term, before, entries[i].Kind, entries[i].Payload.Checksum);
            counts[i] = entries[i].Kind == EntryKind.Command && theatre.Counts(entries[i].Payload.Span);
        }
        if (Core.State.Role == Role.Leader && Core.State.Accepted == verb.Term)
            theatre.Ghost.Numbered(verb.First, verb.Term, counts, Core.State.Counter);
    }

    protected override void OnDelivers(long first, long last)
    {
        if (Core.State.Role != Role.Leader)
            return;
        theatre.Ghost.Committed(Core.State);
        var before = DeliveredConfiguration;
        foreach (var c in Core.State.Configurations)
        {
            if (c.Index < first || c.Index > last)
                continue;
            if (before.Configuration.VoterCount > 0 && Core.State.Log.TryTermOf(c.Index, out ulong epoch))
                theatre.Ghost.ConfigurationCommitted(Id, before, c.Index, epoch);
            before = c;
        }
    }

    protected override void OnDelivered(in EntryView entry) =>
        theatre.Ghost.Delivered(
            Id,
            Core.State.Accepted,
            entry.Index,
            entry.Term,
            entry.Kind,
            entry.Checksum,
            entry.Kind == EntryKind.Command && theatre.Counts(entry.Payload)
        );

    protected override void OnInstalled(in SnapshotIdentity snapshot) => theatre.Ghost.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        Invariant.That(Core.State.Commit == Delivered, "Z-PREFIX", $"{Id}: commit {Core.State.Commit}, delivered {Delivered}");
        if (Core.State.Role == Role.Leader)
            theatre.Ghost.Led(Core.State);
        if (_ruled == Core.State.Latest)
            return;
        _ruled = Core.State.Latest;
        theatre.Ghost.Ruled(Core.State);
    }

    public override string ToString()
    {
        var s = Core.State;
        return $"{Id}{(Up ? "" : " down")} {s.Role} {s.Phase} accepted {s.Accepted}:{s.PromisedTo} leader {s.Leader} log ({s.Log.BeginIndex},{s.Log.Last}:{s.Log.LastTerm}] commit {s.Commit} stream {s.Attempt}{(s.Opened ? " at " + s.Position : "")} configuration {s.Latest.Index}:[{s.Configuration}]{(s.Outgoing is { } o ? $" and [{o}]" : "")} activated {s.Activated} votes {s.SelfVotes} mark {s.Damaged.Count} pending {Pending}";
    }
}
