using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Maintains the digests of a state machine's buckets, and of its parts, which are ranges of buckets (pbft.md §17 H5). Only changed buckets
/// are hashed again. It also provides a frozen view for snapshots, by copying a bucket that changes before its part is written.
/// </summary>
internal sealed class StateTree : IBucketWatcher
{
    /// <summary>The number of parts. A part is the unit in which state is requested and transferred.</summary>
    public const int Parts = 128;

    private readonly IBucketedMachine _machine;
    private readonly int _bucketsOfPart;
    private readonly Digest[] _buckets;
    private readonly Digest[] _parts = new Digest[Parts];
    private readonly bool[] _isChanged;
    private readonly List<int> _changed = [];
    private readonly SortedDictionary<int, byte[]> _early = [];
    private readonly ByteWriter _rows = new(4096);
    private int _unwritten = Parts; // the first part that the frozen view still needs

    public StateTree(IBucketedMachine machine)
    {
        _machine = machine;
        _bucketsOfPart = machine.Buckets / Parts;
        _buckets = new Digest[machine.Buckets];
        _isChanged = new bool[machine.Buckets];
        _parts.AsSpan().Fill(DigestOf(_buckets.AsSpan(0, _bucketsOfPart)));
        machine.Watch(this);
    }

    public void Changing(int bucket)
    {
        if (bucket / _bucketsOfPart >= _unwritten && !_early.ContainsKey(bucket))
            _early.Add(bucket, Rows(bucket).ToArray());
        if (_isChanged[bucket])
            return;
        _isChanged[bucket] = true;
        _changed.Add(bucket);
    }

    /// <summary>Returns the current digests of all parts.</summary>
    public ReadOnlySpan<Digest> Update()
    {
        if (_changed.Count == 0)
            return _parts;
        _changed.Sort();
        int last = -1;
        foreach (int bucket in _changed)
        {
            _isChanged[bucket] = false;
            var rows = Rows(bucket);
            _buckets[bucket] = rows.IsEmpty ? default : Digest.Of(rows);
            int part = bucket / _bucketsOfPart;
            if (last >= 0 && part != last)
                Sum(last);
            last = part;
        }
        Sum(last);
        _changed.Clear();
        return _parts;
    }

    /// <summary>Fixes the view that <see cref="WriteNext"/> writes.</summary>
    public void Freeze()
    {
        _early.Clear();
        _unwritten = 0;
    }

    public void Unfreeze()
    {
        _early.Clear();
        _unwritten = Parts;
    }

    /// <summary>Appends the frozen view's next part.</summary>
    public void WriteNext(ByteWriter into)
    {
        int part = _unwritten++;
        int countAt = Begin(into);
        int count = 0;
        for (int i = 0; i < _bucketsOfPart; i++)
        {
            int bucket = part * _bucketsOfPart + i;
            count += _early.Remove(bucket, out byte[]? rows) ? Write(i, rows, into) : Write(i, Rows(bucket), into);
        }
        into.PatchInt32(countAt, count);
    }

    /// <summary>Appends a part of the current state.</summary>
    public void Write(int part, ByteWriter into)
    {
        int countAt = Begin(into);
        int count = 0;
        for (int i = 0; i < _bucketsOfPart; i++)
            count += Write(i, Rows(part * _bucketsOfPart + i), into);
        into.PatchInt32(countAt, count);
    }

    /// <summary>Reserves the count of nonempty buckets that starts a part.</summary>
    private static int Begin(ByteWriter into)
    {
        into.Int32(0);
        return into.Length - 4;
    }

    /// <summary>Computes the digest of an encoded part. Malformed bytes yield a digest that matches no part.</summary>
    public Digest DigestOf(ReadOnlySpan<byte> part)
    {
        Span<Digest> buckets = new Digest[_bucketsOfPart];
        var r = new ByteReader(part);
        int count = r.Int32();
        for (int last = -1; !r.AtEnd || count != 0 || r.Failed; count--)
        {
            int bucket = r.UInt16();
            var rows = r.Sized();
            if (r.Failed || bucket <= last || bucket >= _bucketsOfPart || rows.IsEmpty)
                return Digest.Of(part);
            buckets[last = bucket] = Digest.Of(rows);
        }
        return DigestOf(buckets);
    }

    /// <summary>Restores a part. Call it between the machine's BeginRestore and EndRestore.</summary>
    public void Restore(ReadOnlySpan<byte> part)
    {
        var r = new ByteReader(part);
        for (int left = r.Count(6); left > 0; left--)
        {
            r.UInt16();
            _machine.RestoreBucket(r.Sized());
        }
    }

    private static int Write(int bucket, ReadOnlySpan<byte> rows, ByteWriter into)
    {
        if (rows.IsEmpty)
            return 0;
        into.UInt16((ushort)bucket);
        into.Sized(rows);
        return 1;
    }

    private ReadOnlySpan<byte> Rows(int bucket)
    {
        _rows.Clear();
        _machine.WriteBucket(bucket, _rows);
        return _rows.Written;
    }

    private void Sum(int part) => _parts[part] = DigestOf(_buckets.AsSpan(part * _bucketsOfPart, _bucketsOfPart));

    private static Digest DigestOf(ReadOnlySpan<Digest> buckets)
    {
        var w = new ByteWriter(buckets.Length * Digest.Bytes);
        foreach (ref readonly var b in buckets)
            b.Write(w);
        return Digest.Of(w.Written);
    }
}
