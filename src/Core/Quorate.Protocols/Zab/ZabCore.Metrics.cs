namespace Quorate.Protocols.Zab;

/// <summary>Reports ZAB's metrics.</summary>
internal sealed partial class ZabCore : ICoreMetricsSource
{
    public void CollectMetrics(CoreMetrics metrics)
    {
        metrics.Info("phase", "the protocol phase: looking, discovery, synchronisation or broadcast", PhaseText());
        metrics.Info("election", "the leader election algorithm", _options.Election.ToString().ToLowerInvariant());
        metrics.Gauge("accepted.epoch", "the lowest epoch whose leader this member may follow", (long)S.Accepted);
        metrics.Gauge("current.epoch", "the epoch whose history this log holds", (long)S.Log.LastTerm);
        S.CollectLogMetrics(metrics, S.DurableIndex);
        metrics.Gauge("configuration", "the index of the active configuration, or 0 for the initial one", S.Latest.Index);
        if (S.Role != Role.Leader)
            return;
        metrics.Gauge("round", "the latest heartbeat round that the leader started", S.Round);
        metrics.Gauge("round.confirmed", "the latest round that a quorum acknowledged", S.Reads.Confirmed);
        foreach (var p in S.Learners)
            metrics.Gauge($"acknowledged.{p.Id.Value}", "the last index that this learner has acknowledged", p.Match);
    }

    private string PhaseText() =>
        S.Phase switch
        {
            ZabPhase.Discovery => "discovery",
            ZabPhase.Synchronisation => "synchronisation",
            ZabPhase.Broadcast => "broadcast",
            _ => "looking",
        };
}
