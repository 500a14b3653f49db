using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Frozen.V010;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Core;

/// <summary>Adapts Raft to the core simulation. Some members use the v0.1.0 message format until they are upgraded.</summary>
internal sealed class RaftUnderTest : ProtocolUnderTest, IRaftWitness
{
    private readonly RaftOptions _options;
    private readonly FrozenRaftCodec[] _frozen;
    private readonly RaftGlobalInvariants _all;
    private readonly Seen[] _seen;

    /// <summary>The node state at the previous check, so that only the changes of each step are checked.</summary>
    private struct Seen
    {
        public DamagedEntry[] Marked;
        public ulong Led;
        public long Commit,
            Permitted,
            Ruling;
    }

    public RaftUnderTest(CoreWorld world)
        : base(world, new RaftCodec(), RaftMessageClassifier.Instance)
    {
        var plan = world.Plan;
        _all = new RaftGlobalInvariants(this);
        _seen = new Seen[plan.Members + plan.Spares + 1];
        _frozen = new FrozenRaftCodec[_seen.Length];
        for (int i = 0; i < _frozen.Length; i++)
            _frozen[i] = new FrozenRaftCodec();
        _options = WithPlannedLimits(new RaftOptions());
    }

    public override IProtocolCore CreateCore(CoreNode node) => new RaftCore(_options);

    public override IProtocolCodec CodecOf(CoreNode node) => node.UsesV010 ? _frozen[node.Number] : base.CodecOf(node);

    private static RaftState Of(CoreNode node) => ((RaftCore)node.Core).State;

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
            state.Term >= recovered.Promise.Term,
            "TermMonotone", // P Figure 2: the term survives a restart
            $"term {recovered.Promise.Term} before the restart, but {state.Term} after it"
        );
        Invariant.That(
            state.Term > recovered.Promise.Term || recovered.Promise.Vote == 0 || state.VotedFor.Value == recovered.Promise.Vote,
            "VoteOncePerTerm",
            $"the restart lost the vote of {recovered.Promise}"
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
                    _all.OnDamageCleared(node.Self, state.Log, d);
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
            Permitted(node, state.Term, seen.Permitted - _options.ServeWithoutLeaderMicros);
        }
        if (state.Role != Role.Leader)
            return;
        if (state.Term != seen.Led)
        {
            (seen.Led, seen.Commit) = (state.Term, state.Commit);
            _all.Led(state);
            OnLed(state.Term);
        }
        if (state.Commit <= seen.Commit)
            return;
        seen.Commit = state.Commit;
        _all.Committed(state);
    }

    protected override void Appended(long index, ulong term, ulong termBefore, in Entry entry) =>
        _all.Appended(index, term, termBefore, entry.Kind, entry.Payload.Checksum);

    public override void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message) =>
        _all.OnSend(node.Self, node.Directory, to, message);

    public override void Delivered(CoreNode node, in EntryView entry, uint checksum) =>
        _all.Delivered(node.Self, Of(node).Term, entry.Index, entry.Term, entry.Kind, checksum);

    public override void Installed(CoreNode node, in SnapshotIdentity snapshot) => _all.Installed(node.Self, snapshot);

    public override void CheckAll(IReadOnlyList<CoreNode> nodes)
    {
        foreach (var node in nodes)
            if (node.Alive)
                _all.Holds(Of(node), node.Machine.Configuration?.Index ?? 0);
        foreach (var node in nodes)
        foreach (var other in nodes)
            if (other.Number > node.Number && node.Alive && other.Alive)
                RaftGlobalInvariants.Match(Of(node), Of(other));
    }

    /// <summary>The undamaged members are not a majority, and none of them has a log recent enough to win an election.</summary>
    public override bool MarksForbidProgress(IReadOnlyList<CoreNode> nodes)
    {
        int members = World.Plan.Members;
        var here = nodes.Where(n => n.Number <= members && n.Alive).ToList();
        var whole = here.FindAll(n => Of(n).Damaged.Count == 0);
        // A member that lost its base snapshot acknowledges nothing until it receives one at or after its log's start. Without a majority
        // that acknowledges, no member can create one (core simulation, seed 5059).
        var baseless = here.FindAll(n => Of(n).BaseLost);
        if (
            here.Count - baseless.Count <= members / 2
            && !here.Exists(n => !Of(n).BaseLost && Of(n).Snapshot.Index >= baseless.Min(b => Of(b).Log.BeginIndex))
        )
            return true;
        if (whole.Count > members / 2)
            return false;
        foreach (var node in whole)
            if (here.Count(n => !IsBehind(Of(node).Log, Of(n).Log)) > members / 2)
                return false;
        return true;
    }

    private static bool IsBehind(LogMap log, LogMap other) =>
        log.LastTerm < other.LastTerm || (log.LastTerm == other.LastTerm && log.Last < other.Last);

    protected override void CheckPermission(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherSince) =>
        RaftGlobalInvariants.OnServePermitted(id, term, sentAt, higherTerm, higherSince);

    LogMap? IRaftWitness.LogOfLeader(ulong term)
    {
        for (int i = 1; i <= World.NodeCount; i++)
            if (World.NodeAt(i) is { Alive: true } node && Of(node) is { Role: Role.Leader } state && state.Term == term)
                return state.Log;
        return null;
    }

    bool IRaftWitness.IsDamaged(ReplicaId id, long index) => World.NodeAt(id.Value) is { Alive: true } node && Of(node).IsDamaged(index);

    public override string Describe(ProtocolMessage message) => Format(message);

    internal static string Format(ProtocolMessage message) =>
        message switch
        {
            Append a => $"Append t{a.Term} prev {a.PrevIndex}/{a.PrevTerm} last {a.Last} commit {a.Commit}",
            AppendReply r => r.Ok
                ? $"AppendReply t{r.Term} match {r.Match}"
                : $"AppendReply t{r.Term} no at {r.RejectedPrev}, hint {r.HintIndex}/{r.HintTerm}",
            RequestVote v => $"RequestVote t{v.Term} last {v.LastIndex}/{v.LastTerm}",
            VoteReply v => $"VoteReply t{v.Term} {v.Granted}",
            PreVote v => $"PreVote t{v.NextTerm} last {v.LastIndex}/{v.LastTerm}",
            PreVoteReply v => $"PreVoteReply t{v.Term} {v.Granted}",
            InstallSnapshot s => $"InstallSnapshot t{s.Term} at {s.Body.Snapshot.Index}",
            _ => message.GetType().Name,
        };
}
