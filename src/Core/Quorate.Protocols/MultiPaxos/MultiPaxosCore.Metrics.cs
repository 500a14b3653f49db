namespace Quorate.Protocols.MultiPaxos;

/// <summary>Reports the metrics of Multi-Paxos.</summary>
internal sealed partial class MultiPaxosCore : ICoreMetricsSource
{
    public void CollectMetrics(CoreMetrics metrics)
    {
        metrics.Info("promised", "the promised ballot, as round and owner", S.Promised.ToString());
        metrics.Gauge("chosen", "the slot up to which all values are known to be chosen", S.Chosen);
        metrics.Gauge("accepted", "the slot up to which all values are chosen or accepted in the promised ballot", S.AcceptedUpTo);
        metrics.Gauge("configuration", "the slot of the active configuration, or 0 for the initial one", S.ActiveConfigSlot);
        metrics.Gauge("log.begin", "the slot just before the first log entry", S.Log.BeginIndex);
        metrics.Gauge("log.last", "the last slot of the log", S.Log.Last);
        metrics.Gauge("log.durable", "the last slot that is durable on this member", S.DurableIndex);
        if (S.Role != Role.Leader)
            return;
        metrics.Gauge("proposed", "the last slot that was proposed", S.LastProposed);
        metrics.Gauge("round", "the latest heartbeat round that the leader started", S.Round);
        metrics.Gauge("round.confirmed", "the latest round that a quorum acknowledged", S.Reads.Confirmed);
        foreach (var p in S.Peers)
            metrics.Gauge($"accepted.{p.Id.Value}", "the slot up to which that member has durably accepted everything", p.Match);
    }
}
