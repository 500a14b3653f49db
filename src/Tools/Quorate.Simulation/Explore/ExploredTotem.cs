using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts Totem's durable log to the explorer. There is no leader: any member of a ring that can decide accepts commands. A timeout is a
/// token loss, or the end of a round for a member that is forming a ring. A heartbeat triggers whatever a core resends or releases on its
/// own. Clocks are removed: pauses count in full, and contact with a peer never expires. The member with the lowest id forms the ring, so
/// members are not interchangeable.
/// </summary>
internal sealed partial class ExploredTotem(ExploreBounds bounds) : ExploredLeader(bounds), ITotemWitness
{
    private const long Long = 100_000_000; // longer than all timeouts of a search together

    private readonly TotemOptions _options = new()
    {
        MaxCountedGapMicros = 1_000_000_000_000,
        HeardMicros = 6 * Long,
        ProbeMicros = 2 * Long,
        FailToReceiveMicros = Long,
        LongestRestMicros = new TotemOptions().RestMicros,
        AcceleratedMessages = 0,
        TrailingBytes = 0,
    };
    private readonly TotemCodec _codec = new();

    public override IProtocolCodec Codec => _codec;
    public override int Callers => Members - (Changes ? 1 : 0); // the standby member does not vote

    public override IProtocolCore CreateCore() => new TotemCore(_options);

    public override ulong TermOf(ExploredNode node) => StateOf(node).Epoch;

    /// <summary>A member that has durably entered a ring never returns to an older one.</summary>
    public override bool IsDead(ProtocolMessage message, in Promise durable) =>
        message switch
        {
            Token m => m.Ring.Number < durable.Term,
            Protocols.Totem.Held m => m.Ring.Number < durable.Term,
            Wanted m => m.Ring.Number < durable.Term,
            CommitToken m => m.Ring.Number < durable.Term,
            _ => false,
        };

    /// <summary>Greetings, tokens and marks count only if newer than the last one, and a ring is never reentered.</summary>
    public override bool IsPast(ProtocolMessage message, ReplicaId from, ExploredNode receiver)
    {
        var s = RingOf(receiver);
        bool turns = s.Phase == RingPhase.Operational;
        return message switch
        {
            Greeting m => s.Peer(from) is { } peer && peer.Run == m.Run && peer.GreetingNumber >= m.Number,
            Token m => m.Ring.Number <= s.Entered
                && (s.ActiveRing is not { } ring ? s.Phase == RingPhase.Gather : ring.Id != m.Ring || ring.TokenNumber >= m.Number),
            CommitToken m => m.Ring.Number <= s.Entered
                && (s.Phase == RingPhase.Gather || (s.Forming ?? s.Settled).Id != m.Ring || (s.Committed is { } last && last.Hop >= m.Hop)),
            Protocols.Totem.Held m => m.Ring.Number <= s.Settled.Id.Number
                && (
                    !turns
                    || s.Settled.Id != m.Ring
                    || (s.Settled.Marks[s.Settled.IndexOf(from)] >= m.Mark && s.Settled.Decided >= m.Decided)
                ),
            Wanted m => m.Ring.Number <= s.Settled.Id.Number && (!turns || s.Settled.Id != m.Ring),
            Regular m => m.Ring.Number < s.Settled.Id.Number
                || (s.Settled.Id == m.Ring && (m.Seq <= s.Settled.Discarded || s.Settled[m.Seq] is not null)),
            _ => false,
        };
    }

    public override bool CountsOnce(ProtocolMessage message) => message is not Wanted;

    private static TotemState StateOf(ExploredNode node) => ((TotemCore)node.Core).State;

    private static RingState RingOf(ExploredNode node) => ((TotemCore)node.Core).Ring.State;

    /// <summary>Every member of a ring that can decide accepts the requests that a leader would.</summary>
    protected override LeaderView ViewOf(ExploredNode node)
    {
        var (s, ring) = (StateOf(node), RingOf(node));
        long lost = Math.Min(ring.LossDeadline, ring.ConsensusDeadline);
        long heartbeat = Math.Min(Math.Min(ring.RetransmitDeadline, ring.RestDeadline), Math.Min(ring.JoinDeadline, s.FeedDeadline));
        return new LeaderView(
            ((TotemCore)node.Core).IsOpen,
            s.Configuration,
            ring.LastNow,
            ring.CountedNow,
            Heartbeat: heartbeat < lost ? heartbeat : Instant.Never,
            Quorum: lost,
            Transfer: s.FetchDeadline,
            Election: Instant.Never,
            Silence: Instant.Never
        );
    }

    protected override void AddTimeouts(ExploredNode node, in LeaderView v, List<ExplorerAction> acts)
    {
        if (v.Quorum != Instant.Never)
            acts.Add(new ExplorerAction(StepKind.Timeout, node.Id.Value, 0));
        if (v.Transfer != Instant.Never)
            acts.Add(new ExplorerAction(StepKind.Timeout, node.Id.Value, 1));
    }

    protected override void TimeOut(ExploredNode node, in LeaderView v, ExplorerAction action, ExploredStep host)
    {
        Reach(node, v, action.Of == 1 ? v.Transfer : v.Quorum);
        host.Wake(node);
    }

    protected override byte[] CommandOf(ExploredNode node) =>
        [(byte)StateOf(node).Epoch, node.Id.Value, (byte)node.Memory.Last, (byte)RingOf(node).Settled.High];

    protected override string DescribeTerm(ExploredNode node) => $"epoch {StateOf(node).Epoch}";

    protected override string DescribeTimeout(ExploredNode node, ExplorerAction action) =>
        action.Of == 1 ? $"timeout {node.Id}: nobody answers what it fetches"
        : RingOf(node).Phase == RingPhase.Gather ? $"timeout {node.Id}: its round ends without an agreement"
        : $"timeout {node.Id}: the token of {(RingOf(node).Forming ?? RingOf(node).Settled).Id} is lost";

    public override string Describe(ProtocolMessage message) => Core.TotemUnderTest.Format(message);
}
