using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts Raft to the explorer and removes randomness and clocks: timeouts have no jitter, pauses count in full, and every member reports
/// time 0 (<see cref="Answered"/>), so messages carry no timestamps.
/// </summary>
internal sealed partial class ExploredRaft(ExploreBounds bounds) : ExploredLeader(bounds), IRaftWitness
{
    private readonly RaftOptions _options = new()
    {
        ElectionSpreadMicros = 0,
        MaxCountedGapMicros = 1_000_000_000_000,
        TrailingBytes = 0,
    };

    public override IProtocolCodec Codec { get; } = new RaftCodec();
    public override long FirstNow => _options.ElectionTimeoutMicros;

    /// <summary>Configuration entries contain member names and are hashed as bytes.</summary>
    public override bool Interchangeable => !Changes;

    public override IProtocolCore CreateCore() => new RaftCore(_options);

    public override ulong TermOf(ExploredNode node) => StateOf(node).Term;

    /// <summary>Terms only increase, and the receiver of these messages checks the term first.</summary>
    public override bool IsDead(ProtocolMessage message, in Promise durable) =>
        message switch
        {
            PreVoteReply { Granted: true } m => m.Term <= durable.Term,
            VoteReply m => m.Term < durable.Term,
            AppendReply m => m.Term < durable.Term,
            InstallReply m => m.Term < durable.Term,
            TimeoutNow m => m.Term < durable.Term,
            _ => false,
        };

    private static RaftState StateOf(ExploredNode node) => ((RaftCore)node.Core).State;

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

    protected override byte[] CommandOf(ExploredNode node) => [(byte)StateOf(node).Term, (byte)node.Memory.Last];

    protected override string DescribeTerm(ExploredNode node) => $"term {StateOf(node).Term}";

    public override string Describe(ProtocolMessage message) =>
        message switch
        {
            PreVote m => $"PreVote term {m.NextTerm}, log ({m.LastIndex}, {m.LastTerm})",
            PreVoteReply m => $"PreVoteReply term {m.Term} {(m.Granted ? "granted" : "refused")}",
            RequestVote m => $"RequestVote term {m.Term}, log ({m.LastIndex}, {m.LastTerm}){(m.Transfer ? ", by transfer" : "")}",
            VoteReply m => $"VoteReply term {m.Term} {(m.Granted ? "granted" : "refused")}",
            Append m => $"Append term {m.Term}, behind ({m.PrevIndex}, {m.PrevTerm}) to {m.Last}, commit {m.Commit}, round {m.Round}",
            AppendReply m => m.Ok
                ? $"AppendReply term {m.Term}, match {m.Match}, round {m.Round}, run {m.Run}"
                : $"AppendReply term {m.Term}, rejects {m.RejectedPrev}, hint ({m.HintIndex}, {m.HintTerm}), round {m.Round}, run {m.Run}",
            InstallSnapshot m => $"InstallSnapshot term {m.Term}, at ({m.Body.Snapshot.Index}, {m.Body.Snapshot.Term})",
            InstallReply m => $"InstallReply term {m.Term}, match {m.Match}{(m.TooOld ? ", too old" : "")}, run {m.Run}",
            TimeoutNow m => $"TimeoutNow term {m.Term}",
            ReadIndex m => $"ReadIndex {m.Token}, run {m.Run}",
            ReadIndexReply m => $"ReadIndexReply {m.Token}, run {m.Run}: {(m.Granted ? $"at {m.Index}" : "refused")}",
            _ => message.ToString()!,
        };
}
