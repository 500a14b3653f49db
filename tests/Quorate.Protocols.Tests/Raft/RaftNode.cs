using Quorate.Protocols.Raft;
using Quorate.Protocols.Tests.Stage;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Raft;

/// <summary>Raft's promises about all replicas stand beside the theatre.</summary>
internal interface IRaftTheatre : ILogTheatre
{
    RaftGlobalInvariants Ghost { get; }
}

/// <summary>A Raft core on the least host, with everything that the promises about all replicas want to hear.</summary>
internal sealed class RaftNode(ReplicaId id, ulong directory, RaftOptions options, IRaftTheatre theatre) : LogNode(id, directory, theatre)
{
    public RaftCore Core { get; set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (RaftCore)value;
    }

    protected override void MakeCore() => Core = new RaftCore(options);

    protected override void OnStarted() => theatre.Ghost.Started(Id, Delivered);

    protected override void OnStep(Action step, ProtocolMessage? heard)
    {
        DamagedEntry[] before = [.. Core.State.Damaged];
        step();
        if (heard is AcceptLoss)
            return; // an operator's word, not the protocol's
        foreach (var d in before)
            if (!Core.State.Damaged.Contains(d))
                theatre.Ghost.OnDamageCleared(Id, Core.State.Log, d);
    }

    protected override void OnPersisted(in OutboxAction verb, IReadOnlyList<Entry> entries)
    {
        if (verb.Persist != PersistKind.Append)
            return;
        for (int i = 0; i < entries.Count; i++)
        {
            Memory.Map.TryTermOf(verb.First + i - 1, out ulong before);
            theatre.Ghost.Appended(verb.First + i, verb.Term, before, entries[i].Kind, entries[i].Payload.Checksum);
        }
    }

    protected override void OnDelivers(long first, long last)
    {
        if (Core.State.Role == Role.Leader)
            theatre.Ghost.Committed(Core.State);
    }

    protected override void OnDelivered(in EntryView entry) =>
        theatre.Ghost.Delivered(Id, Core.State.Term, entry.Index, entry.Term, entry.Kind, entry.Checksum);

    protected override void OnInstalled(in SnapshotIdentity snapshot) => theatre.Ghost.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        Invariant.That(Core.State.Commit == Delivered, "StateMachineSafety", $"{Id}: commit {Core.State.Commit}, delivered {Delivered}");
        if (Core.State.Role == Role.Leader)
            theatre.Ghost.Led(Core.State);
    }

    public override string ToString()
    {
        var s = Core.State;
        return $"{Id}{(Up ? "" : " down")} {s.Role} term {s.Term} vote {s.VotedFor} leader {s.Leader} log ({s.Log.BeginIndex},{s.Log.Last}:{s.Log.LastTerm}] commit {s.Commit} configuration {s.Latest.Index}:[{s.Configuration}] votes {s.SelfVotes} mark {s.Damaged.Count} deadline {(s.ElectionDeadline == Instant.Never ? -1 : s.ElectionDeadline - s.CountedNow)} pending {Pending}";
    }
}
