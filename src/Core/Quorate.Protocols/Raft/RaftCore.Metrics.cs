namespace Quorate.Protocols.Raft;

/// <summary>Reports Raft's metrics.</summary>
internal sealed partial class RaftCore : ICoreMetricsSource
{
    public void CollectMetrics(CoreMetrics metrics)
    {
        metrics.Gauge("term", "the current term", (long)S.Term);
        metrics.Gauge(
            "voted.for",
            "the member that this one voted for in the current term, or 0",
            S.VotedFor == RaftState.NoCandidate ? 0 : S.VotedFor.Value
        );
        S.CollectLogMetrics(metrics, S.DurableIndex);
        if (S.Role != Role.Leader)
            return;
        metrics.Gauge("round", "the latest heartbeat round that the leader started", S.Round);
        metrics.Gauge("round.confirmed", "the latest round that a quorum acknowledged", S.Reads.Confirmed);
        foreach (var p in S.Peers)
            metrics.Gauge($"match.{p.Id.Value}", "the last index that this peer has acknowledged", p.Match);
    }
}
