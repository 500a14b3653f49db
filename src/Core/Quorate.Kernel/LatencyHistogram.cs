namespace Quorate.Kernel;

/// <summary>The operations whose latency the event loop measures.</summary>
internal enum TimedOperation : byte
{
    TypedRead,
    TypedWrite,
    ZooKeeperRead,
    ZooKeeperWrite,
    Commit,
}

/// <summary>
/// Counts durations in fixed buckets. It has one writer at a time. Other threads may take a <see cref="Copy"/>, whose sum and buckets can
/// differ by the samples that were added meanwhile.
/// </summary>
internal sealed class LatencyHistogram
{
    private readonly long[] _counts = new long[BoundsMicros.Length + 1];

    /// <summary>Gets the inclusive upper bounds of the buckets. One more bucket holds all longer durations.</summary>
    public static ReadOnlySpan<int> BoundsMicros =>
        [
            100,
            250,
            500,
            1_000,
            2_500,
            5_000,
            10_000,
            25_000,
            50_000,
            100_000,
            250_000,
            500_000,
            1_000_000,
            2_500_000,
            5_000_000,
            10_000_000,
        ];

    public long SumMicros { get; private set; }

    /// <summary>Gets the number of samples in each bucket.</summary>
    public ReadOnlySpan<long> Counts => _counts;

    public long Count => _counts.Sum();

    /// <summary>Adds a number of samples of the same duration.</summary>
    public void Add(long micros, int count = 1)
    {
        int bucket = 0;
        while (bucket < BoundsMicros.Length && micros > BoundsMicros[bucket])
            bucket++;
        _counts[bucket] += count;
        SumMicros += Math.Max(0, micros) * count;
    }

    /// <summary>Returns the number of samples up to one of the <see cref="BoundsMicros"/>.</summary>
    public long CountUpTo(int boundMicros)
    {
        long count = 0;
        for (int i = 0; i < BoundsMicros.Length && BoundsMicros[i] <= boundMicros; i++)
            count += _counts[i];
        return count;
    }

    public LatencyHistogram Copy()
    {
        var copy = new LatencyHistogram { SumMicros = SumMicros };
        for (int i = 0; i < _counts.Length; i++)
            copy._counts[i] = _counts[i];
        return copy;
    }
}
