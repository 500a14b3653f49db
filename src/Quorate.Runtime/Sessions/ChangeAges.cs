namespace Quorate.Runtime.Sessions;

/// <summary>
/// Records when this replica had applied which zxid, by its monotonic clock (zookeeper.md §2.3). The age that it reports for a change is
/// never too high, and too low by at most <see cref="MarkMillis"/>, a turn and 1/256 of that age. It is not replicated.
/// </summary>
internal sealed class ChangeAges
{
    private const long MarkMillis = 20;
    private const int Precision = 256;
    private const int MinThinned = 1_024;
    private const int MarkBytes = 2 * sizeof(long);

    /// <summary>Each mark says that all changes up to its zxid were applied by its time. Both numbers ascend.</summary>
    private readonly List<(long Zxid, long Millis)> _marks = [];

    private int _thinAt = MinThinned;
    private long _nowMillis;

    public int Count => _marks.Count;

    /// <summary>Restores what <see cref="Encode"/> returned, unless it is damaged or belongs to another data directory.</summary>
    public static ChangeAges Decode(ReadOnlySpan<byte> saved, ulong directory)
    {
        var ages = new ChangeAges();
        var r = new ByteReader(saved);
        if (r.UInt32() != Crc32C.Of(saved[Math.Min(saved.Length, sizeof(uint))..]) || r.UInt64() != directory)
            return ages;
        while (r.Remaining >= MarkBytes)
            ages._marks.Add((r.Int64(), -r.Int64()));
        return ages;
    }

    /// <summary>Encodes the marks with their ages. The time until they are decoded does not count.</summary>
    public byte[] Encode(ulong directory)
    {
        var w = new ByteWriter();
        w.UInt32(0);
        w.UInt64(directory);
        foreach (var (zxid, millis) in _marks)
        {
            w.Int64(zxid);
            w.Int64(_nowMillis - millis);
        }
        w.PatchInt32(0, (int)Crc32C.Of(w.Written[sizeof(uint)..]));
        return w.Written.ToArray();
    }

    /// <summary>Advances the clock, and notes the applied zxid if it has changed.</summary>
    public void Observe(long zxid, long clockMillis)
    {
        _nowMillis = clockMillis;
        if (_marks is [.., var last] && (zxid <= last.Zxid || clockMillis - last.Millis < MarkMillis))
            return;
        _marks.Add((zxid, clockMillis));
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
