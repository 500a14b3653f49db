using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Computes the fingerprint of the canonical state and reports metrics.</summary>
internal sealed partial class PrimaryBackupCore : ICoreMetricsSource
{
    /// <summary>Adds the canonical state to a fingerprint, by the rules in Leading/README.md.</summary>
    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        AddIncarnation(ref print, S.Self);
        print.Add(S.Term);
        print.Add(S.View.Encode().Span);
        S.Log.AddTo(ref print);
        print.Add(S.Snapshot.Index);
        print.Add((ulong)S.Role);
        print.Add(S.Commit);
        print.Add(S.IsIntact);
        print.Add(S.NeedsState);
        print.Add(S.DamagedFrom);
        print.Add(S.PromisePending ? S.PromiseTicket.Value - durable.Value : 0);
        S.Spans.AddTo(ref print, durable);
        print.Add(S.GrantUntil > S.LastNow);
        print.Add(S.CountedNow - S.PrimaryContactAt < _options.SilenceMicros);
        print.Add(S.Reads.Forwarded.Count);
        ReplicaState.AddDeadlineOrder(ref print, [S.ReportDeadline, S.RequestDeadline, S.HeartbeatDeadline, S.HandoverDeadline]);
        if (S.IsPrimary)
            AddPrimary(ref print);
    }

    private static void AddIncarnation(ref Fingerprint print, in ReplicaIncarnation incarnation)
    {
        print.Add((ulong)incarnation.Id.Value);
        print.Add(incarnation.Directory);
        print.Add(incarnation.Run);
    }

    private void AddPrimary(ref Fingerprint print)
    {
        print.Add(S.TermStart);
        print.Add(IsLocalDiskStalled);
        print.Add(S.Round - S.Reads.Confirmed);
        print.Add((ulong)S.HandoverTarget.Value);
        if (S.PendingRequest is { } asked)
            print.Add(asked.Encode().Span);
        S.Reads.AddPendingTo(ref print);
        foreach (var p in S.Peers)
        {
            AddIncarnation(ref print, p.Identity);
            print.Add((ulong)p.State);
            print.Add(p.GatesCommits);
            print.Add(p.Match);
            print.Add(p.Next);
            print.Add(p.Paused);
            print.Add(p.Delayed);
            print.Add(p.NeedsSnapshot);
            print.Add(p.Flights.Count);
            print.Add(p.AckedRound - S.Reads.Confirmed);
            print.Add(S.LastNow < p.LeaseFrom + _options.PrimaryLease);
        }
    }

    public void CollectMetrics(CoreMetrics metrics)
    {
        metrics.Gauge("term", "the current term", (long)S.Term);
        metrics.Gauge("version", "the version of the latest view that this member knows", S.View.Version);
        metrics.Info("in.sync", "the replicas in the in-sync set", string.Join(' ', S.View.InSync));
        metrics.Info("eligible", "out-of-sync replicas that still hold every committed entry", string.Join(' ', S.View.Eligible));
        S.CollectLogMetrics(metrics, S.DurableIndex);
        metrics.Counter("lost", "entries that this member delivered and the group then lost", S.Lost);
        if (!S.IsPrimary)
            return;
        metrics.Gauge("lease", "1 if the primary holds a read lease, otherwise 0", HoldsLease ? 1 : 0);
        foreach (var p in S.Peers)
            metrics.Gauge($"match.{p.Id.Value}", "the last index that this peer has acknowledged", p.Match);
    }
}
