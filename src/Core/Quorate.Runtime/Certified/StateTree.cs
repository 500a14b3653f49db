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

    /// <summary>The work of encoding and hashing a byte of a bucket.</summary>
    private const int WorkPerByte = 4;

    private readonly IBucketedMachine _machine;
    private readonly TurnMeter _meter;
    private readonly int _bucketsOfPart;
    private readonly Digest[] _buckets;
    private readonly Digest[] _parts = new Digest[Parts];
    private readonly bool[] _isChanged;
    private readonly Stack<int> _changed = [];
    private readonly SortedSet<int> _changedParts = [];
    private readonly SortedDictionary<int, byte[]> _early = [];
    private readonly ByteWriter _rows = new(4096);
    private readonly ByteWriter _frozenPart = new(4096);
    private int _frozenCount;
    private int _unwritten = int.MaxValue; // the first bucket that the frozen view still needs

    public StateTree(IBucketedMachine machine, TurnMeter meter)
    {
        (_machine, _meter) = (machine, meter);
        _bucketsOfPart = machine.Buckets / Parts;
        _buckets = new Digest[machine.Buckets];
        _isChanged = new bool[machine.Buckets];
        _parts.AsSpan().Fill(DigestOf(_buckets.AsSpan(0, _bucketsOfPart)));
        machine.Watch(this);
    }

    public void Changing(int bucket)
    {
        if (bucket >= _unwritten && !_early.ContainsKey(bucket))
            _early.Add(bucket, Rows(bucket).ToArray());
        if (_isChanged[bucket])
            return;
        _isChanged[bucket] = true;
        _changed.Push(bucket);
    }

    /// <summary>Updates the digest of one bucket or part. Returns false if all were current.</summary>
    public bool HashSome()
    {
        if (_changed.TryPop(out int bucket))
        {
            _isChanged[bucket] = false;
            var rows = Rows(bucket);
            _buckets[bucket] = rows.IsEmpty ? default : Digest.Of(rows);
            _changedParts.Add(bucket / _bucketsOfPart);
            return true;
        }
        if (_changedParts.Count == 0)
            return false;
        int part = _changedParts.Min;
        _changedParts.Remove(part);
        _parts[part] = DigestOf(_buckets.AsSpan(part * _bucketsOfPart, _bucketsOfPart));
        _meter.Spend(_bucketsOfPart * Digest.Bytes);
        return true;
    }

    /// <summary>Returns the current digests of all parts.</summary>
    public ReadOnlySpan<Digest> Update()
    {
        while (HashSome()) { }
        return _parts;
    }

    /// <summary>Fixes the view that <see cref="WriteSome"/> writes.</summary>
    public void Freeze()
    {
        _early.Clear();
        _unwritten = 0;
    }

    public void Unfreeze()
    {
        _early.Clear();
        _unwritten = int.MaxValue;
    }

    /// <summary>Encodes a slice of the frozen view's next part. Returns the part once it is complete, and nothing before.</summary>
    public ReadOnlySpan<byte> WriteSome()
    {
        if (_unwritten % _bucketsOfPart == 0)
        {
            _frozenPart.Clear();
            Begin(_frozenPart);
            _frozenCount = 0;
        }
        for (long began = _meter.Total; _meter.Total - began <= _meter.Slice; )
        {
            int bucket = _unwritten++;
            _frozenCount += Write(bucket % _bucketsOfPart, _early.Remove(bucket, out byte[]? rows) ? rows : Rows(bucket), _frozenPart);
            if (_unwritten % _bucketsOfPart != 0)
                continue;
            _frozenPart.PatchInt32(0, _frozenCount);
            return _frozenPart.Written;
        }
        return [];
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

    /// <summary>Restores the bucket that follows the bytes of a part that were taken. Returns false if it is malformed.</summary>
    public bool RestoreSome(ReadOnlySpan<byte> part, ref int taken)
    {
        var r = new ByteReader(part);
        r.Bytes(Math.Max(taken, sizeof(int)));
        if (!r.AtEnd)
        {
            r.UInt16();
            _machine.RestoreBucket(r.Sized());
        }
        taken = r.Position;
        return r.Ok;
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
        _meter.Spend(WorkPerByte * (long)_rows.Length);
        return _rows.Written;
    }

    private static Digest DigestOf(ReadOnlySpan<Digest> buckets)
    {
        var w = new ByteWriter(buckets.Length * Digest.Bytes);
        foreach (ref readonly var b in buckets)
            b.Write(w);
        return Digest.Of(w.Written);
    }
}
