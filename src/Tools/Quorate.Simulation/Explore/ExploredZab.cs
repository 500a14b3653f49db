using Quorate.Protocols.Zab;
using Quorate.Simulation.Core;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts ZAB to the explorer. To cover every election algorithm, a timeout lets a leaderless member choose any member, including itself.
/// Clocks are removed: pauses count in full, and every member reports time 0. Ties are broken by id, so members are not interchangeable.
/// </summary>
internal sealed partial class ExploredZab(ExploreBounds bounds) : ExploredLeader(bounds), IZabWitness
{
    private const short TimeoutWithATransfer = 255;

    private readonly ZabOptions _options = new() { MaxCountedGapMicros = 1_000_000_000_000, TrailingBytes = 0 };

    public override IProtocolCodec Codec { get; } = new ZabCodec();

    public override IProtocolCore CreateCore() => new ZabCore(_options, new AnyElection());

    public override ulong TermOf(ExploredNode node) => StateOf(node).Accepted;

    /// <summary>
    /// Accepted epochs only increase, and the receiver checks the epoch first. An old PING or NEWEPOCH still gets a response.
    /// </summary>
    public override bool IsDead(ProtocolMessage message, in Promise durable) =>
        message switch
        {
            AckEpoch m => m.Epoch < durable.Term,
            Ack m => m.Epoch < durable.Term,
            Propose m => m.Epoch < durable.Term,
            HandOver m => m.Epoch > 0 && m.Epoch < durable.Term,
            _ => false,
        };

    private static ZabState StateOf(ExploredNode node) => ((ZabCore)node.Core).State;

    protected override LeaderView ViewOf(ExploredNode node)
    {
        var s = StateOf(node);
        return new LeaderView(
            s.Role == Role.Leader,
            s.Configuration,
            s.LastNow,
            s.CountedNow,
            s.HeartbeatDeadline,
            s.QuorumDeadline,
            s.TransferDeadline,
            Election: Instant.Never,
            s.SilenceDeadline
        );
    }

    protected override byte[] CommandOf(ExploredNode node) => [(byte)StateOf(node).Accepted, (byte)node.Memory.Last];

    protected override string DescribeTerm(ExploredNode node) => $"epoch {StateOf(node).Accepted}";

    protected override void AddTimeouts(ExploredNode node, in LeaderView v, List<ExplorerAction> acts)
    {
        var s = StateOf(node);
        byte id = node.Id.Value;
        if (v.Leads)
        {
            if (v.Quorum != Instant.Never)
                acts.Add(new ExplorerAction(StepKind.Timeout, id, 0));
            if (v.Transfer != Instant.Never)
                acts.Add(new ExplorerAction(StepKind.Timeout, id, TimeoutWithATransfer));
        }
        else if (s.Phase >= ZabPhase.Synchronisation)
            acts.Add(new ExplorerAction(StepKind.Timeout, id, 0));
        else if (s.SelfVotes)
            for (byte named = 0; named <= Members; named++)
                if (named != id)
                    acts.Add(new ExplorerAction(StepKind.Timeout, id, named)); // 0: itself
    }

    protected override void TimeOut(ExploredNode node, in LeaderView v, ExplorerAction action, ExploredStep host)
    {
        var s = StateOf(node);
        var of = new ReplicaId((byte)action.Of);
        if (!v.Leads && s.Phase < ZabPhase.Synchronisation)
        {
            host.Receive(node, new Sender(node.Id, node.Id.Value), new Named(new Vote(of.IsNone ? node.Id : of, s.End)));
            return;
        }
        Reach(
            node,
            v,
            !v.Leads ? v.Silence
                : action.Of == 0 ? v.Quorum
                : v.Transfer
        );
        host.Wake(node);
    }

    protected override string DescribeTimeout(ExploredNode node, ExplorerAction action)
    {
        var s = StateOf(node);
        if (s.Role == Role.Leader)
            return action.Of == 0
                ? $"timeout {node.Id}: it hears no quorum (epoch {s.Accepted})"
                : $"timeout {node.Id}: the transfer took too long";
        return s.Phase >= ZabPhase.Synchronisation
            ? $"timeout {node.Id}: its leader {s.Leader} is silent"
            : $"elect {node.Id}: its election names {(action.Of == 0 ? "itself" : new ReplicaId((byte)action.Of))}";
    }

    public override string Describe(ProtocolMessage message) => ZabUnderTest.Format(message);

    /// <summary>The result of an election.</summary>
    private sealed class Named(Vote vote) : ElectionMessage
    {
        public Vote Vote { get; } = vote;
    }

    /// <summary>An election that sends no messages and returns a given result. ZAB is safe with any leader oracle (DSN'11 §IV).</summary>
    private sealed class AnyElection : IElection
    {
        public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox) => Vote.None;

        public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox) =>
            message is Named named ? named.Vote : Vote.None;

        public Vote Wake(long now, Outbox outbox) => Vote.None;

        public Vote CurrentVote => Vote.None;
        public long NextWake => Instant.Never;

        public IElection Copy() => this;

        public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end) { }

        public void OnLinkUp(ReplicaId peer, Outbox outbox) { }

        public void AddTo(ref Fingerprint print) { }
    }
}
