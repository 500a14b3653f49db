using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Core;

/// <summary>Adapts ZAB to the core simulation. The seed selects the election algorithm.</summary>
internal sealed class ZabUnderTest : ProtocolUnderTest, IZabWitness
{
    private readonly ZabOptions _options;
    private readonly ZabGlobalInvariants _all;
    private readonly Seen[] _seen;
    private readonly bool _electsRandomly;

    /// <summary>The node state at the previous check, so that only the changes of each step are checked.</summary>
    private struct Seen
    {
        public DamagedEntry[] Marked;
        public long Commit,
            Permitted,
            Ruling;
    }

    public ZabUnderTest(CoreWorld world)
        : base(world, new ZabCodec(), ZabMessageClassifier.Instance)
    {
        var plan = world.Plan;
        _all = new ZabGlobalInvariants(this);
        _seen = new Seen[plan.Members + plan.Spares + 1];
        _options = WithPlannedLimits(
            new ZabOptions
            {
                Election = (world.NextSeed() % 8) switch
                {
                    0 => ElectionKind.Leader,
                    1 => ElectionKind.Auth,
                    _ => ElectionKind.Fast,
                },
            }
        );
        if (plan.Variant is null)
            return;
        var prng = new Prng(world.NextSeed());
        _electsRandomly = prng.Chance(0.15);
        if (prng.Chance(0.2))
            _options = _options with { CounterLimit = prng.Between(2, 40) };
    }

    public override bool KeepsLeader => _options.CounterLimit == Limits.EpochCounterLimit;

    public override IProtocolCore CreateCore(CoreNode node) =>
        new ZabCore(_options, _electsRandomly ? new RandomElection(World, node) : null);

    public override IEnumerable<ClusterConfiguration> ConfigurationsOf(CoreNode node) =>
        Of(node).Outgoing is { } outgoing ? [node.Core.Configuration, outgoing] : [node.Core.Configuration];

    // Half of the known bugs occur between the start of a stream and its opening entry (zab.md §6).
    public override bool IsJoining(CoreNode node) => Of(node).Phase is ZabPhase.Discovery or ZabPhase.Synchronisation;

    public override bool TakesZxid(in RegisterCommand command) => World.Plan.Variant is not null && command.Value % 4 != 0;

    private bool TakesZxid(EntryKind kind, ReadOnlySpan<byte> payload) =>
        kind == EntryKind.Command && TakesZxid(RegisterCommand.Decode(payload));

    public override bool RulesAlone(CoreNode leader) => Of(leader).Outgoing is null;

    private static ZabState Of(CoreNode node) => ((ZabCore)node.Core).State;

    public override void Starting(CoreNode node)
    {
        _all.Started(node.Self, node.Applied);
        _seen[node.Number] = new Seen { Marked = [] };
    }

    public override void Started(CoreNode node, Recovered recovered)
    {
        var state = Of(node);
        _seen[node.Number].Marked = [.. recovered.Mark];
        Invariant.That(
            state.Accepted >= recovered.Promise.Term,
            "Z-EPOCH-ORDER", // DSN'11, Alg. 1
            $"accepted epoch {recovered.Promise.Term} before the restart, but {state.Accepted} after it"
        );
        Invariant.That(
            state.Accepted > recovered.Promise.Term || state.PromisedTo.Value == recovered.Promise.Vote,
            "Z-EPOCH-ONE",
            $"the restart lost the promise {recovered.Promise}"
        );
    }

    public override void Stepped(CoreNode node)
    {
        var state = Of(node);
        ref var seen = ref _seen[node.Number];
        if (state.Damaged.Count != seen.Marked.Length)
        {
            foreach (var d in seen.Marked)
                if (!state.Damaged.Contains(d))
                    _all.OnDamageCleared(state, d);
            seen.Marked = [.. state.Damaged];
        }
        if (state.Latest.Index != seen.Ruling)
        {
            seen.Ruling = state.Latest.Index;
            _all.Ruled(state);
        }
        if (state.MayServeUntil > seen.Permitted)
        {
            seen.Permitted = state.MayServeUntil;
            Permitted(node, state.Accepted, seen.Permitted - _options.ServeWithoutLeaderMicros);
        }
        if (state.Role == Role.Leader)
        {
            if (_all.Led(state))
                OnLed(state.Accepted);
            if (state.Commit > seen.Commit)
                Committed(node.Self, state, seen.Commit);
        }
        seen.Commit = state.Commit;
    }

    /// <summary>Checks newly committed entries. A configuration among them also needs a quorum of the previous configuration.</summary>
    private void Committed(ReplicaId id, ZabState leader, long from)
    {
        _all.Committed(leader);
        for (int i = 1; i < leader.Configurations.Count; i++)
        {
            var (before, c) = (leader.Configurations[i - 1], leader.Configurations[i]);
            if (
                c.Index > from
                && c.Index <= leader.Commit
                && before.Configuration.VoterCount > 0
                && leader.Log.TryTermOf(c.Index, out ulong epoch)
            )
                _all.ConfigurationCommitted(id, before, c.Index, epoch);
        }
    }

    /// <summary>Also records the zxids that a leader assigns, so that they can be compared with those of the state machine.</summary>
    public override void Persisted(CoreNode node, in OutboxAction action, ReadOnlySpan<Entry> entries, ulong termBefore)
    {
        base.Persisted(node, action, entries, termBefore);
        var state = Of(node);
        if (
            World.Plan.Variant is null
            || action.Persist != PersistKind.Append
            || state.Role != Role.Leader
            || state.Accepted != action.Term
        )
            return;
        var counts = new bool[entries.Length];
        for (int i = 0; i < entries.Length; i++)
            counts[i] = TakesZxid(entries[i].Kind, entries[i].Payload.Span);
        _all.Numbered(action.First, action.Term, counts, state.Counter);
    }

    protected override void Appended(long index, ulong term, ulong termBefore, in Entry entry) =>
        _all.Appended(index, term, termBefore, entry.Kind, entry.Payload.Checksum);

    public override void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message) =>
        _all.OnSend(node.Self, node.Directory, to, message);

    public override void Delivered(CoreNode node, in EntryView entry, uint checksum) =>
        _all.Delivered(node.Self, Of(node).Accepted, entry.Index, entry.Term, entry.Kind, checksum, TakesZxid(entry.Kind, entry.Payload));

    public override void Installed(CoreNode node, in SnapshotIdentity snapshot) => _all.Installed(node.Self, snapshot);

    public override void CheckAll(IReadOnlyList<CoreNode> nodes)
    {
        foreach (var node in nodes)
            if (node.Alive)
                _all.Holds(Of(node));
    }

    public override bool LostBasesForbidProgress(IReadOnlyList<CoreNode> nodes)
    {
        int members = World.Plan.Members;
        var here = nodes.Where(n => n.Number <= members && n.Alive).ToList();
        var baseless = here.FindAll(n => Of(n).BaseLost);
        return baseless.Count > 0
            && here.Count - baseless.Count <= members / 2
            && !here.Exists(n => !Of(n).BaseLost && Of(n).Snapshot.Index >= baseless.Min(b => Of(b).Log.BeginIndex));
    }

    /// <summary>
    /// The undamaged members are not a majority, and each lacks entries that a damaged member lost, so it cannot be elected.
    /// </summary>
    public override bool MarksForbidProgress(IReadOnlyList<CoreNode> nodes)
    {
        int members = World.Plan.Members;
        var here = nodes.Where(n => n.Number <= members && n.Alive).ToList();
        var whole = here.FindAll(n => Of(n).Damaged.Count == 0);
        if (whole.Count > members / 2)
            return false;
        foreach (var node in whole)
            if (here.Count(n => !Of(node).End.IsBehind(Of(n).End) && !Of(node).End.IsBehind(Of(n).DamagedEnd)) > members / 2)
                return false;
        return true;
    }

    protected override void CheckPermission(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherSince) =>
        ZabGlobalInvariants.OnServePermitted(id, term, sentAt, higherTerm, higherSince);

    LogMap? IZabWitness.LogOfLeader(ulong epoch)
    {
        for (int i = 1; i <= World.NodeCount; i++)
            if (World.NodeAt(i) is { Alive: true } node && Of(node) is { Role: Role.Leader } state && state.Accepted == epoch)
                return state.Log;
        return null;
    }

    bool IZabWitness.IsDamaged(ReplicaId id, long index) => World.NodeAt(id.Value) is { Alive: true } node && Of(node).IsDamaged(index);

    public override string Describe(ProtocolMessage message) => Format(message);

    internal static string Format(ProtocolMessage message) =>
        message switch
        {
            Propose m => $"Propose e{m.Epoch} behind {m.PrevIndex}/{m.PrevEpoch} to {m.Last}, commit {m.Commit}",
            Ping m => $"Ping e{m.Epoch} commit {m.Commit}, round {m.Round}",
            Ack m => $"Ack e{m.Epoch} match {m.Match}, round {m.Round}",
            Call m => $"Call, log to {m.End.Index}/{m.End.Epoch}",
            CEpoch m => $"CEpoch {(m.Turns ? "turns" : "does not turn")}, accepted {m.Accepted}, log to {m.End.Index}/{m.End.Epoch}",
            NewEpoch m => $"NewEpoch {m.Epoch}{(m.Elected ? ", elected" : "")}",
            AckEpoch m => $"AckEpoch {m.Epoch} {m.Answer}, log to {m.End.Index}/{m.End.Epoch}, stream {m.Attempt}",
            Snap m => $"Snap e{m.Epoch} at {m.Body.Snapshot.Index}",
            HandOver m => $"HandOver to n{m.To.Value}",
            Notification m => $"Notification {m.Word.State}, n{m.Word.Vote.Leader.Value}, round {m.Word.Round}",
            _ => message.GetType().Name,
        };
}
