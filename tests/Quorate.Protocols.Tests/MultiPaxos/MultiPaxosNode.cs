using Quorate.Protocols.MultiPaxos;
using Quorate.Protocols.Tests.Stage;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.MultiPaxos;

/// <summary>Multi-Paxos's promises about all replicas stand beside the theatre.</summary>
internal interface IMultiPaxosTheatre : ILogTheatre
{
    MultiPaxosGlobalInvariants Ghost { get; }

    /// <summary>A node leads a ballot that it did not lead before.</summary>
    void Led(MultiPaxosNode node);
}

/// <summary>A Multi-Paxos core on the least host, with everything that the promises about all replicas want to hear.</summary>
internal sealed class MultiPaxosNode(ReplicaId id, ulong directory, MultiPaxosOptions options, IMultiPaxosTheatre theatre)
    : LogNode(id, directory, theatre)
{
    public MultiPaxosCore Core { get; set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (MultiPaxosCore)value;
    }

    protected override void MakeCore() => Core = new MultiPaxosCore(options);

    protected override void OnStarted() => theatre.Ghost.Started(Id, Delivered);

    protected override void OnStep(Action step, ProtocolMessage? heard)
    {
        DamagedEntry[] before = [.. Core.State.Damaged];
        step();
        if (heard is AcceptLoss)
            return; // an operator's word, not the protocol's
        foreach (var d in before)
            if (!Core.State.Damaged.Contains(d))
                MultiPaxosGlobalInvariants.OnDamageCleared(Id, Core.State.Log, d);
    }

    protected override void OnPersisted(in OutboxAction verb, IReadOnlyList<Entry> entries)
    {
        var (first, last) = Slots(verb, entries.Count);
        for (long slot = first; slot <= last; slot++)
        {
            var entry = Memory[slot];
            theatre.Ghost.Written(Id, slot, verb.Term, entry.Kind, entry.Payload.Checksum);
        }
    }

    protected override void OnDurable(JournalRecord record)
    {
        var (first, last) = Slots(record.Verb, record.Entries.Length);
        for (long slot = first; slot <= last; slot++)
            theatre.Ghost.Voted(Id, Directory, slot, record.Verb.Term);
    }

    private static (long First, long Last) Slots(in OutboxAction verb, int entries) =>
        verb.Persist switch
        {
            PersistKind.Append or PersistKind.Put => (verb.First, verb.First + entries - 1),
            PersistKind.Stamp => (verb.First, verb.Last),
            _ => (1, 0),
        };

    protected override ulong TermOf(in EntryView entry) => 0;

    protected override void OnDelivered(in EntryView entry) => theatre.Ghost.Delivered(Id, entry.Index, entry.Kind, entry.Checksum);

    protected override void OnInstalled(in SnapshotIdentity snapshot) => theatre.Ghost.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        var s = Core.State;
        Invariant.That(s.Chosen == Delivered || s.BaseLost, "DeliverInOrder", $"{Id}: chosen {s.Chosen}, delivered {Delivered}");
        if (s.Role is Role.Candidate or Role.Leader && theatre.Ghost.OnCampaign(s))
            theatre.Led(this);
    }

    public override string ToString()
    {
        var s = Core.State;
        return $"{Id}{(Up ? "" : " down")} {s.Role} promised {s.Promised} leader {s.Leader} log ({s.Log.BeginIndex},{s.Log.Last}] chosen {s.Chosen} accepted {s.AcceptedUpTo} configuration {s.ActiveConfigSlot}:[{s.Configuration}] votes {s.SelfVotes} mark {s.Damaged.Count} deadline {(s.ElectionDeadline == Instant.Never ? -1 : s.ElectionDeadline - s.CountedNow)} pending {Pending}"
            + (
                s.Role == Role.Leader
                    ? $" tip {s.LastProposed} stop {s.StopAt} "
                        + string.Join(" ", s.Peers.Select(p => $"{p.Id}:{p.State} {p.Match}/{p.Next} ruling {p.ActiveConfigSlot}"))
                    : ""
            )
            + (
                s.Role is Role.Candidate or Role.PreCandidate
                    ? $" answers {string.Join(",", s.Answers)} reports {string.Join(",", s.Reports.Select(r => r.From))} fetching {s.Fetching}"
                    : ""
            );
    }
}
