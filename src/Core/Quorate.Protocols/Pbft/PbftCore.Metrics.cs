namespace Quorate.Protocols.Pbft;

/// <summary>Reports protocol state to operators, using the terms of the paper.</summary>
internal sealed partial class PbftCore : ICoreMetricsSource
{
    public void CollectMetrics(CoreMetrics metrics)
    {
        if (S.InactiveReason is { } aside)
            metrics.Info("aside", "why this member is inactive; it counts as faulty until it is replaced", aside);
        metrics.Gauge("view", "the view number within the electorate", (long)S.View.Number);
        metrics.Info("view.phase", "active, or pending during a view change", S.Active ? "active" : "pending");
        metrics.Gauge("primary", "the primary of this view", S.Primary.Id.Value);
        if (S.TurnEnds != long.MaxValue)
            metrics.Gauge("turn.end", "the slot at which the primary's turn ends", S.TurnEnds);
        metrics.Gauge("electorate", "the number of the configuration that votes", (long)S.Electorate.Number);
        metrics.Info("complaining", "members that want a view change, which starts when f + 1 do", Complaining());
        metrics.Info(
            "caught",
            "protocol violations detected since startup, by member",
            string.Join(", ", S.ViolationCounts.Select(static c => $"{c.Key} ({c.Value})")) is { Length: > 0 } violators
                ? violators
                : "none"
        );
        metrics.Gauge("stable", "the slot of the newest stable checkpoint, after which the window starts", S.Low);
        metrics.Gauge("window.end", "the last slot that may be voted on", High);
        metrics.Gauge("decided", "the slot up to which everything is decided here", S.Log.Last);
        metrics.Gauge("waiting", "envelopes received but not yet executed", S.Queues.Count);
        metrics.Gauge("timeout.ms", "the request timeout, which doubles with each failed view", S.Timeout / Instant.MicrosPerMilli);
        metrics.Gauge("log.begin", "the slot after which the log starts", S.Log.BeginIndex);
        metrics.Gauge("snapshot", "the slot of the certified snapshot offered to peers, or 0", S.Offered?.State.SnapshotSlot ?? 0);
    }

    private string Complaining()
    {
        var who = new List<byte>();
        if (S.Complains)
            who.Add(S.Self.Id.Value);
        foreach (var p in S.Peers)
            if (p.LastStatus is { Complains: true })
                who.Add(p.Signer.Id.Value);
        who.Sort();
        return who.Count == 0 ? "none" : string.Join(", ", who);
    }
}
