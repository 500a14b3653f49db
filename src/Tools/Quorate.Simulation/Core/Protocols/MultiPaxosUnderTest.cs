using Quorate.Protocols.MultiPaxos;
using Quorate.Protocols.Quorums;
using Quorate.Simulation.Invariants;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Simulation.Core;

/// <summary>
/// Adapts Multi-Paxos to the core simulation, with leases for some seeds. Each durable vote is reported to the global invariant checker,
/// which therefore knows a chosen value before any replica delivers it.
/// </summary>
internal sealed class MultiPaxosUnderTest : ProtocolUnderTest, IMultiPaxosWitness
{
    private readonly MultiPaxosOptions _options;
    private readonly MultiPaxosGlobalInvariants _all;
    private readonly Seen[] _seen;

    /// <summary>Slots written under a ballot, and the ticket whose completion turns them into votes.</summary>
    private readonly record struct Written(Ticket Ticket, long First, long Last, ulong Ballot);

    /// <summary>The node state at the previous check, so that only the changes of each step are checked.</summary>
    private sealed class Seen
    {
        public DamagedEntry[] Marked = [];
        public long Permitted;
        public ulong[] Stamps = new ulong[64]; // the ballot under which each slot was last written
        public Queue<Written> Writes { get; } = new();

        public void Stamp(long slot, ulong ballot)
        {
            if (slot >= Stamps.Length)
                Array.Resize(ref Stamps, (int)slot * 2);
            Stamps[slot] = ballot;
        }
    }

    public MultiPaxosUnderTest(CoreWorld world)
        : base(world, new MultiPaxosCodec(), MultiPaxosMessageClassifier.Instance)
    {
        var plan = world.Plan;
        var chance = new Prng(world.NextSeed());
        _all = new MultiPaxosGlobalInvariants(this);
        _seen = new Seen[plan.Members + plan.Spares + 1];
        _options = WithPlannedLimits(
            new MultiPaxosOptions
            {
                MaxOpenSlots = plan.SmallWindows ? 20 : Limits.MaxOpenSlots,
                MaxPromiseRuns = plan.SmallWindows ? 3 : Limits.MaxPromiseRuns,
                LeaseMicros = chance.Chance(0.25) ? chance.Between(20_000, 100_000) : 0,
            }
        );
        if (plan.Variant is not null)
            _options = _options with { MaxOpenSlots = (int)chance.Between(1, 40), MaxPromiseRuns = (int)chance.Between(1, 8) };
    }

    public override bool EntriesAreVotes => true;

    public override IProtocolCore CreateCore(CoreNode node) => new MultiPaxosCore(_options);

    public override IEnumerable<ClusterConfiguration> ConfigurationsOf(CoreNode node) =>
        Of(node).Configurations.Where(c => c.Index >= Of(node).ActiveConfigSlot).Select(c => c.Configuration);

    private static MultiPaxosState Of(CoreNode node) => ((MultiPaxosCore)node.Core).State;

    public override void Starting(CoreNode node)
    {
        _all.Started(node.Self, node.Applied);
        _seen[node.Number] = new Seen();
    }

    /// <summary>Reports the recovered entries as votes, because writes that were pending at the crash may have survived.</summary>
    public override void Started(CoreNode node, Recovered recovered)
    {
        _seen[node.Number].Marked = [.. recovered.Mark];
        Invariant.That(
            Of(node).Promised.Term >= recovered.Promise.Term,
            "PromisedMonotone", // PMS §2.2, P1a
            $"promised {Ballot.Of(recovered.Promise.Term)} before the restart, but {Of(node).Promised} after it"
        );
        for (long slot = recovered.Log.First; slot <= recovered.Log.Last; slot++)
        {
            recovered.Log.TryTermOf(slot, out ulong ballot);
            _seen[node.Number].Stamp(slot, ballot);
            _all.Voted(node.Self, node.Directory, slot, ballot);
        }
    }

    public override void Persisted(CoreNode node, in OutboxAction action, ReadOnlySpan<Entry> entries, ulong termBefore)
    {
        var seen = _seen[node.Number];
        switch (action.Persist)
        {
            case PersistKind.Append or PersistKind.Put:
                for (int i = 0; i < entries.Length; i++)
                {
                    _all.Written(node.Self, action.First + i, action.Term, entries[i].Kind, entries[i].Payload.Checksum);
                    seen.Stamp(action.First + i, action.Term);
                }
                seen.Writes.Enqueue(new Written(action.Ticket, action.First, action.First + entries.Length - 1, action.Term));
                break;
            case PersistKind.Stamp:
                for (long slot = action.First; slot <= action.Last; slot++)
                {
                    _all.Restamped(node.Self, slot, seen.Stamps[slot], action.Term);
                    seen.Stamp(slot, action.Term);
                }
                seen.Writes.Enqueue(new Written(action.Ticket, action.First, action.Last, action.Term));
                break;
        }
    }

    public override void Stepped(CoreNode node)
    {
        var state = Of(node);
        var seen = _seen[node.Number];
        while (seen.Writes.TryPeek(out var written) && written.Ticket <= state.Durable)
        {
            seen.Writes.Dequeue();
            for (long slot = written.First; slot <= written.Last; slot++)
                _all.Voted(node.Self, node.Directory, slot, written.Ballot);
        }
        if (state.Damaged.Count != seen.Marked.Length)
        {
            foreach (var d in seen.Marked)
                if (!state.Damaged.Contains(d))
                    MultiPaxosGlobalInvariants.OnDamageCleared(node.Self, state.Log, d);
            seen.Marked = [.. state.Damaged];
        }
        if (state.MayServeUntil > seen.Permitted)
        {
            seen.Permitted = state.MayServeUntil;
            Permitted(node, state.Promised.Term, seen.Permitted - _options.ServeWithoutLeaderMicros);
        }
        if (state.Role is not (Role.Candidate or Role.Leader) || !_all.OnCampaign(state))
            return;
        for (int i = 1; i <= World.NodeCount; i++)
            if (World.NodeAt(i) is { Alive: true } other)
                MultiPaxosGlobalInvariants.Leased((MultiPaxosCore)other.Core, other.Now, state);
        OnLed(state.Promised.Term);
    }

    protected override void CheckPermission(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherSince) =>
        MultiPaxosGlobalInvariants.OnServePermitted(id, Ballot.Of(term), sentAt, Ballot.Of(higherTerm), higherSince);

    public override void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message) => _all.OnSend(node.Self, node.Directory, message);

    public override void Delivered(CoreNode node, in EntryView entry, uint checksum) =>
        _all.Delivered(node.Self, entry.Index, entry.Kind, checksum);

    public override void Installed(CoreNode node, in SnapshotIdentity snapshot) => _all.Installed(node.Self, snapshot);

    public override void CheckAll(IReadOnlyList<CoreNode> nodes)
    {
        foreach (var node in nodes)
            if (node.Alive)
                _all.Holds(Of(node));
    }

    /// <summary>The undamaged members are not an election quorum, and the lost entries may have been chosen.</summary>
    public override bool MarksForbidProgress(IReadOnlyList<CoreNode> nodes)
    {
        foreach (var node in nodes)
            if (node.Alive && QuorumSystem.Reached(Of(node).Configuration, QuorumPhase.Election, new Whole(nodes)) < 1)
                return true;
        return false;
    }

    private readonly struct Whole(IReadOnlyList<CoreNode> nodes) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            foreach (var node in nodes)
                if (node.Self == voter.Id && node.Directory == voter.Directory)
                    return node.Alive && Of(node).Damaged.Count == 0 ? 1 : 0;
            return 0;
        }
    }

    public override string Describe(ProtocolMessage message) => MultiPaxosMessageClassifier.Format(message);
}
