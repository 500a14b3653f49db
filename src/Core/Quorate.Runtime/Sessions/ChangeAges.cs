namespace Quorate.Runtime.Sessions;

/// <summary>
/// Records when this replica had applied which zxid, by its monotonic clock (zookeeper.md §2.3). The age that it reports for a change is
/// never too high, and too low by at most <see cref="MarkMillis"/>, a turn and 1/256 of that age. It is not replicated, but a
/// member that starts takes over those of its peers (<see cref="AgeExchange"/>).
/// </summary>
internal sealed class ChangeAges
{
    private const long MarkMillis = 20;
    private const int Precision = 256;
    private const int MinThinned = 1_024;
    private const int MarkBytes = 2 * sizeof(long);

    /// <summary>An age above the longest TTL. It keeps a faulty peer from causing an overflow.</summary>
    private const long MaxAgeMillis = 1L << 41;

    /// <summary>
    /// What a peer's age is reduced by. The peer may have measured it after this turn began, and that time would count twice.
    /// </summary>
    private const long MarginMillis = Limits.MaxCountedGapMicros / Instant.MicrosPerMilli + MarkMillis;

    /// <summary>Each mark says that all changes up to its zxid were applied by its time. Both numbers ascend.</summary>
    private readonly List<(long Zxid, long Millis)> _marks = [];

    private int _thinAt = MinThinned;
    private long _nowMillis;

    public int Count => _marks.Count;

    /// <summary>Restores what <see cref="Encode"/> returned, unless it is damaged or has another owner.</summary>
    public static ChangeAges Decode(ReadOnlySpan<byte> saved, ulong owner)
    {
        var ages = new ChangeAges();
        var r = new ByteReader(saved);
        if (r.UInt32() != Crc32C.Of(saved[Math.Min(saved.Length, sizeof(uint))..]) || r.UInt64() != owner)
            return ages;
        while (r.Remaining >= MarkBytes)
            ages._marks.Add((r.Int64(), -r.Int64()));
        return ages;
    }

    /// <summary>Encodes the marks with their ages. The time until they are decoded does not count.</summary>
    /// <param name="owner">The id of the data directory or cluster to which the zxids belong.</param>
    public byte[] Encode(ulong owner)
    {
        var w = new ByteWriter();
        w.UInt32(0);
        w.UInt64(owner);
        foreach (var (zxid, millis) in _marks)
        {
            w.Int64(zxid);
            w.Int64(_nowMillis - millis);
        }
        w.PatchInt32(0, (int)Crc32C.Of(w.Written[sizeof(uint)..]));
        return w.Written.ToArray();
    }

    /// <summary>Advances the clock, and notes the applied zxid if it has changed. Frequent sweeps get equally frequent marks.</summary>
    public void Observe(long zxid, long clockMillis, long sweepMillis = MarkMillis)
    {
        _nowMillis = clockMillis;
        if (_marks is [.., var last] && (zxid <= last.Zxid || clockMillis - last.Millis < Math.Min(sweepMillis, MarkMillis)))
            return;
        _marks.Add((zxid, clockMillis));
        if (_marks.Count >= _thinAt)
            Thin();
    }

    /// <summary>Raises the age of each change up to the applied zxid to the one in a peer's marks, which were just decoded.</summary>
    public void Merge(ChangeAges peer, long appliedZxid, long clockMillis)
    {
        _nowMillis = clockMillis;
        List<(long Zxid, long Millis)> all = [.. _marks];
        foreach (var (zxid, millis) in peer._marks)
            all.Add((Math.Min(zxid, appliedZxid), clockMillis + MarginMillis + Math.Clamp(millis, -MaxAgeMillis, -MarginMillis)));
        all.Sort();
        _marks.Clear();
        for (int i = all.Count - 1; i >= 0; i--)
            if (_marks.Count == 0 || all[i].Millis < _marks[^1].Millis)
                _marks.Add(all[i]);
        _marks.Reverse();
        if (_marks.Count >= _thinAt)
            Thin();
    }

    /// <summary>Gets the milliseconds that have certainly passed since a change was applied.</summary>
    public long AgeOf(long zxid)
    {
        int index = ~_marks.BinarySearch((zxid, long.MinValue));
        return index < _marks.Count ? _nowMillis - _marks[index].Millis : 0;
    }

    /// <summary>Drops each mark whose changes can count from the next one without much error.</summary>
    private void Thin()
    {
        int kept = 1;
        for (int i = 1; i < _marks.Count - 1; i++)
        {
            long next = _marks[i + 1].Millis;
            if (next - _marks[kept - 1].Millis > (_nowMillis - next) / Precision)
                _marks[kept++] = _marks[i];
        }
        _marks.RemoveRange(kept, _marks.Count - 1 - kept);
        _thinAt = _marks.Count + MinThinned;
    }
}
