using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Core;

/// <summary>Adapts the durable log on Totem's ring to the core simulation.</summary>
internal sealed class TotemUnderTest : ProtocolUnderTest, ITotemWitness
{
    private readonly TotemOptions _options;
    private readonly TotemGlobalInvariants _all;
    private readonly Seen[] _seen;

    /// <summary>The node state at the previous check, so that only the changes of each step are checked.</summary>
    private sealed class Seen
    {
        public long Commit,
            Permitted;
        public ulong Planned;
        public SortedDictionary<long, ulong> Staged { get; } = []; // the term of each staged index
    }

    public TotemUnderTest(CoreWorld world)
        : base(world, new TotemCodec(), TotemMessageClassifier.Instance)
    {
        var plan = world.Plan;
        ulong own = world.NextSeed();
        var chance = new Prng(own);
        _all = new TotemGlobalInvariants(this);
        _seen = new Seen[plan.Members + plan.Spares + 1];
        bool narrow = plan.SmallWindows && new Prng(own ^ 0x3AB).Chance(0.25); // one message per entry, so that two senders fill the window
        _options = new TotemOptions
        {
            TrailingBytes = plan.TrailingBytes,
            MaxEntryBytes = CoreWorld.MaxEntryBytes,
            AcceleratedMessages = (int)chance.Below(10),
            MaxMessages = plan.SmallWindows ? 3 : 17,
            WindowMessages =
                narrow ? 3
                : plan.SmallWindows ? 10
                : 50,
            MessageBytes =
                narrow ? 1
                : plan.SmallWindows ? 3_000
                : 64 * 1024,
            SupplyBytes = plan.SmallWindows ? 3_000 : Limits.MaxAppendBytes,
            MaxUncommittedBytes = plan.SmallWindows ? 40_000 : Limits.MaxUncommittedBytes,
            AheadBytes = plan.SmallWindows ? 20_000 : 8 * 1024 * 1024,
            FarBehindBytes = plan.SmallWindows ? 30_000 : 16 * 1024 * 1024,
        };
        if (plan.Variant is not null)
            _options = WithTinyLimits(_options, plan.Variant.NewOptionsStream());
    }

    public override bool LearnersServe => false;

    private static TotemOptions WithTinyLimits(TotemOptions options, Prng prng) =>
        options with
        {
            MaxEntryBytes = CoreVariant.MaxEntryBytes,
            MaxPendingReads = CoreVariant.MaxPendingReads,
            MessageBytes = (int)prng.Between(1, 200),
            MaxMessages = (int)prng.Between(1, 20),
            WindowMessages = (int)prng.Between(10, 60),
            SupplyBytes = (int)prng.Between(1, 300),
            FarBehindBytes = prng.Between(100, 3_000),
            AheadBytes = prng.Between(50, 1_000),
            CaughtUpBytes = 200,
            MaxUncommittedBytes = prng.Between(100, 2_000),
        };

    public override IProtocolCore CreateCore(CoreNode node) => new TotemCore(_options);

    private static TotemCore Of(CoreNode node) => (TotemCore)node.Core;

    public override void Starting(CoreNode node)
    {
        _all.Started(node.Self, node.Applied);
        _seen[node.Number] = new Seen { Commit = node.Applied };
    }

    public override void Started(CoreNode node, Recovered recovered) =>
        Invariant.That(
            Of(node).Ring.State.Promise.Term >= recovered.Promise.Term,
            "RingSeqGrowsAndIsDurable",
            $"ring {recovered.Promise.Term} before the restart, but {Of(node).Ring.State.Promise.Term} after it"
        );

    public override void Stepped(CoreNode node)
    {
        var core = Of(node);
        var s = core.State;
        var seen = _seen[node.Number];
        if (s.Epoch != 0 && s.Epoch != seen.Planned)
        {
            seen.Planned = s.Epoch;
            _all.Planned(node.Self, core.Ring.State.Settled.Id, s.Plan!, s.Plan!.Best == node.Self ? s.Log : null);
        }
        if (s.Commit > seen.Commit)
        {
            _all.Committed(s, seen.Commit);
            seen.Commit = s.Commit;
            if (HighestLed is not { } highest || _all.DecidedEpoch > highest)
                OnLed(_all.DecidedEpoch);
        }
        if (s.MayServeUntil <= seen.Permitted)
            return;
        seen.Permitted = s.MayServeUntil;
        Permitted(node, s.Epoch, seen.Permitted - _options.ServeWithoutLeaderMicros);
    }

    protected override void CheckPermission(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherSince) =>
        TotemGlobalInvariants.Permitted(id, term, sentAt, higherTerm, higherSince);

    /// <summary>A staged entry follows the previously staged entry rather than the log.</summary>
    public override void Persisted(CoreNode node, in OutboxAction action, ReadOnlySpan<Entry> entries, ulong termBefore)
    {
        if (action.Persist is not (PersistKind.Append or PersistKind.Stage))
            return;
        var staged = _seen[node.Number].Staged;
        bool stages = action.Persist == PersistKind.Stage;
        if (stages && entries.Length == 0)
            staged.Clear();
        if (stages && staged.TryGetValue(action.First - 1, out ulong before))
            termBefore = before;
        for (int i = 0; i < entries.Length; i++)
        {
            _all.Appended(action.First + i, action.Term, termBefore, entries[i].Kind, entries[i].Payload.Checksum);
            termBefore = action.Term;
            if (stages)
                staged[action.First + i] = action.Term;
        }
    }

    public override void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message) => _all.OnSend(node.Self, node.Directory, message);

    public override void Delivered(CoreNode node, in EntryView entry, uint checksum) =>
        _all.Delivered(node.Self, entry.Index, entry.Term, entry.Kind, checksum);

    public override void Installed(CoreNode node, in SnapshotIdentity snapshot) => _all.Installed(node.Self, snapshot);

    public override void CheckAll(IReadOnlyList<CoreNode> nodes)
    {
        foreach (var node in nodes)
            if (node.Alive)
                _all.Holds(Of(node).State);
    }

    /// <summary>The log reports of the running members are not enough to start an epoch.</summary>
    public override bool MarksForbidProgress(IReadOnlyList<CoreNode> nodes) =>
        EpochPlan.Of([.. nodes.Where(n => n.Alive).Select(n => Of(n).LogReport)]) is null;

    bool ITotemWitness.IsDamaged(ReplicaId id, long index) =>
        World.NodeAt(id.Value) is { Alive: true } node && Of(node).State.Mark.Exists(d => d.Index == index);

    public override string Describe(ProtocolMessage message) => Format(message);

    internal static string Format(ProtocolMessage message) =>
        message switch
        {
            Regular { Content: RingContent.Old } m => $"Regular {m.Ring} {m.Seq}: old {m.Old!.Ring} {m.Old.Seq}",
            Regular m => $"Regular {m.Ring} {m.Seq}: {(m.Content == RingContent.LogWord ? "of its log" : $"{m.Entries.Length} entries")}",
            Token m => $"Token {m.Ring} seq {m.Fields.Seq}, aru {m.Fields.Aru}, held {string.Join(",", m.Marks)}",
            Join m => $"Join [{m.Proposed}] without [{m.Failed}], hears [{m.Heard}]",
            Probe m => $"Probe {m.Ring} [{m.On}]{(m.Feeds ? ", feeds" : "")}",
            CommitToken m => $"CommitToken {m.Ring} hop {m.Hop}",
            Held m => $"Held {m.Mark}, decided {m.Decided}",
            Fetch m => $"Fetch behind {m.Prev}/{m.PrevTerm}",
            Supply m => m.SnapshotComes
                ? "Supply: a snapshot comes"
                : $"Supply {(m.Matches ? "" : "differs ")}behind {m.Prev}/{m.PrevTerm} to {m.Last}",
            SupplySnapshot m => $"SupplySnapshot at {m.Body.Snapshot.Index}",
            _ => message.GetType().Name,
        };
}
