namespace Quorate.Protocols.Totem;

/// <summary>Reports protocol state to operators, using Totem's terms.</summary>
internal sealed partial class TotemCore : ICoreMetricsSource
{
    public void CollectMetrics(CoreMetrics metrics)
    {
        var ring = Ring.State.Settled;
        metrics.Info(
            "phase",
            "operational, or gather, commit or recovery while a ring forms",
            Ring.State.Phase.ToString().ToLowerInvariant()
        );
        metrics.Info("members", "the members of the last installed ring", ring.Members.ToString());
        metrics.Gauge("ring", "the ring number", (long)ring.Id.Number);
        metrics.Gauge("token.visits", "token visits to this member on this ring", ring.Visits);
        metrics.Gauge("seq", "the highest known sequence number", Math.Max(ring.High, ring.Token.Seq));
        metrics.Gauge("aru", "all messages up to this sequence number were received", ring.Aru);
        metrics.Gauge("epoch", "the term of the current epoch, or 0 until it is planned", (long)S.Epoch);
        metrics.Gauge("log.begin", "the index after which the log starts", S.Log.BeginIndex);
        metrics.Gauge("log.last", "the last index of the log", S.Log.Last);
        metrics.Gauge("log.durable", "the last durable index", S.DurableIndex);
        if (!IsOpen)
            return;
        for (int i = 0; i < ring.MemberInfos.Length; i++)
            metrics.Gauge($"held.{ring.MemberInfos[i].Id.Value}", "the last durable index that the member reported", ring.Marks[i]);
    }
}
