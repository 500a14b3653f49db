using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Computes the fingerprint of the canonical state and reports metrics.</summary>
internal sealed partial class PrimaryBackupCore : ICoreMetricsSource
{
    /// <summary>
    /// Adds the canonical state to a fingerprint (DESIGN §3). Deadlines count only by their order, tickets relative to the last durable
    /// one, and rounds relative to the confirmed one. Random state is omitted.
    /// </summary>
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
        ReadOnlySpan<long> deadlines = [S.ReportDeadline, S.RequestDeadline, S.HeartbeatDeadline, S.HandoverDeadline];
        foreach (long mine in deadlines)
        {
            int earlier = 0;
            foreach (long other in deadlines)
                if (other < mine) earlier++;
            print.Add(mine == Instant.Never ? -1L : earlier);
        }
        if (S.IsPrimary) AddPrimary(ref print);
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
        if (S.PendingRequest is { } asked) print.Add(asked.Encode().Span);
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

    public void CollectMetrics(CoreMetrics words)
    {
        words.Gauge("term", "the current term", (long)S.Term);
        words.Gauge("version", "the version of the latest view that this member knows", S.View.Version);
        words.Info("in.sync", "the replicas in the in-sync set", string.Join(' ', S.View.InSync));
        words.Info("eligible", "out-of-sync replicas that still hold every committed entry", string.Join(' ', S.View.Eligible));
        words.Gauge("log.begin", "the index just before the first log entry", S.Log.BeginIndex);
        words.Gauge("log.last", "the last index of the log", S.Log.Last);
        words.Gauge("log.durable", "the last index that is durable on this member", S.DurableIndex);
        words.Counter("lost", "entries that this member delivered and the group then lost", S.Lost);
        if (!S.IsPrimary) return;
        words.Gauge("lease", "1 if the primary holds a read lease, otherwise 0", HoldsLease ? 1 : 0);
        foreach (var p in S.Peers) words.Gauge($"match.{p.Id.Value}", "the last index that this peer has acknowledged", p.Match);
    }
}
