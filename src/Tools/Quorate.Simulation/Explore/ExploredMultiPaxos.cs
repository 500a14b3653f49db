using Quorate.Protocols.MultiPaxos;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts Multi-Paxos to the explorer. Randomness and clocks are removed as in <see cref="ExploredRaft"/>. Ballots break ties by member id,
/// so members are not interchangeable.
/// </summary>
internal sealed partial class ExploredMultiPaxos(ExploreBounds bounds) : ExploredLeader(bounds)
{
    private readonly MultiPaxosOptions _options = new()
    {
        ElectionSpreadMicros = 0,
        HintStaggerMicros = 0,
        BackoffMinMicros = 0,
        MaxCountedGapMicros = 1_000_000_000_000,
        TrailingBytes = 0,
    };

    public override IProtocolCodec Codec { get; } = new MultiPaxosCodec();
    public override long FirstNow => _options.ElectionTimeoutMicros;
    public override bool EntriesAreVotes => true;

    public override IProtocolCore CreateCore() => new MultiPaxosCore(_options);

    public override ulong TermOf(ExploredNode node) => StateOf(node).Promised.Term;

    /// <summary>Promises only increase, and these messages count only for their own ballot.</summary>
    public override bool IsDead(ProtocolMessage message, in Promise durable) =>
        message switch
        {
            Promised m => m.Ballot.Term < durable.Term,
            Accepted m => m.Ballot.Term < durable.Term,
            HandOver m => m.Ballot.Term < durable.Term,
            _ => false,
        };

    private static MultiPaxosState StateOf(ExploredNode node) => ((MultiPaxosCore)node.Core).State;

    protected override LeaderView ViewOf(ExploredNode node)
    {
        var s = StateOf(node);
        bool leads = s.Role == Role.Leader;
        return new LeaderView(
            leads,
            s.Configuration,
            s.LastNow,
            s.CountedNow,
            leads ? s.HeartbeatDeadline : Instant.Never,
            s.QuorumDeadline,
            s.TransferDeadline,
            s.ElectionDeadline,
            Math.Max(s.ElectionDeadline, s.LeaderContactAt + _options.ElectionTimeoutMicros)
        );
    }

    protected override byte[] CommandOf(ExploredNode node) =>
        [(byte)StateOf(node).Promised.Round, StateOf(node).Promised.Owner.Value, (byte)node.Memory.Last];

    protected override string DescribeTerm(ExploredNode node) => $"ballot {StateOf(node).Promised}";

    public override string Describe(ProtocolMessage message) => Core.MultiPaxosMessageClassifier.Format(message);
}
