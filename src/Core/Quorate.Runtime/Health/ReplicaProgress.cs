namespace Quorate.Runtime.Health;

/// <summary>
/// Measures the lag of every replica in the cluster, including those of partitions that this member does not hold (partitions.md §9.4).
/// Its clock is <see cref="Sample"/>, which runs about once per second.
/// </summary>
internal sealed class ReplicaProgress
{
    /// <summary>Keeps sums of lags exact in JSON, whatever a faulty peer reports.</summary>
    public const long MaxLag = 1L << 40;

    private const int KeptSamples = 3;
    private readonly Queue<Dictionary<int, long>> _newest = new(); // by partition, at the last samples
    private readonly SortedList<byte, Report> _reports = [];
    private long _samples;

    private readonly record struct Report(long Root, SortedList<int, (long Applied, long Bytes)> Held, long Sample);

    /// <summary>Records a peer's applied positions. They are kept when its link goes down.</summary>
    public void OnReport(ReplicaId peer, long root, SortedList<int, (long Applied, long Bytes)> held) =>
        _reports[peer.Value] = new Report(root, held, _samples);

    /// <summary>Records the newest position of each partition among this member and the peers that still report.</summary>
    public void Sample(SortedList<int, long> own)
    {
        var newest = _newest.Count == KeptSamples ? _newest.Dequeue() : [];
        newest.Clear();
        _samples++;
        foreach (var (partition, applied) in own)
            newest[partition] = applied;
        foreach (var report in _reports.Values)
        {
            if (IsOld(report))
                continue;
            newest[0] = Math.Max(newest.GetValueOrDefault(0), report.Root);
            foreach (var (partition, held) in report.Held)
                newest[partition] = Math.Max(newest.GetValueOrDefault(partition), held.Applied);
        }
        _newest.Enqueue(newest);
    }

    /// <summary>Determines whether a peer has stopped reporting. A paused member's link stays up for some seconds longer.</summary>
    public bool IsSilent(ReplicaId peer) => _reports.TryGetValue(peer.Value, out var report) && IsOld(report);

    /// <summary>Gets the position that a peer last reported as applied, or <see langword="null"/> if it has reported none.</summary>
    public long? AppliedBy(ReplicaId peer, int partition) =>
        !_reports.TryGetValue(peer.Value, out var report) ? null
        : partition == 0 ? report.Root
        : report.Held.TryGetValue(partition, out var held) ? held.Applied
        : null;

    /// <summary>Counts the entries after a position that some replica had applied two samples ago.</summary>
    /// <returns>The count, or <see langword="null"/> if it is unknown.</returns>
    public long? LagOf(int partition, long? applied) =>
        applied >= 0 && _newest.Count == KeptSamples && _newest.Peek().TryGetValue(partition, out long newest)
            ? Math.Clamp(newest - applied.Value, 0, MaxLag)
            : null;

    private bool IsOld(in Report report) => _samples - report.Sample >= KeptSamples;
}
