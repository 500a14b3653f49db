using System.Buffers.Binary;
using System.Numerics;
using Quorate.Primitives;
using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// What changed lately, in all primitives: one run without a gap that ends at the applied position (primitives.md §6). Each change is kept
/// as the frame that tells it, so that it is encoded once however many follow it. A place is a change's segment and its offset there;
/// places only grow.
/// </summary>
internal sealed class RecentChanges(long mostBytes = RecentChanges.MostBytes, int segmentBytes = 1024 * 1024)
{
    public const long MostBytes = 64 * 1024 * 1024;

    /// <summary>In a change's frame: where the id of whoever follows belongs, and whether it is the last of its version.</summary>
    public const int IdAt = 5, LastAt = VersionAt + 8;
    private const int VersionAt = IdAt + 8, KeyAt = LastAt + 1;

    /// <summary>In front of the frame: the length of both, and that of the primitive's kind and name, which follow.</summary>
    private const int HeaderBytes = 8;
    private const int OffsetBits = 32;

    /// <summary>By the hash of a primitive, or of a row: behind which place nothing of it was changed.</summary>
    private const int LastPlaces = 64 * 1024;

    /// <summary>The smallest segment that a limit leads to. A segment takes a quarter of a limit, the last places an eighth.</summary>
    private const int LeastSegmentBytes = 16 * 1024;

    private readonly Queue<Segment> _free = new();
    private Segment[] _segments = [];
    private long[] _lastPlaces = [];
    private long _first, _next, _bytes, _limit = long.MaxValue, _newestPlace = -1;

    private sealed class Segment(int capacity)
    {
        public readonly ByteWriter Bytes = new(capacity);
        public long FirstVersion, LastVersion;
    }

    /// <summary>Somebody follows, or did: until then nothing is kept.</summary>
    public bool IsOn { get; private set; }

    /// <summary>Every change behind this version is here.</summary>
    public long Since { get; private set; }

    /// <summary>Behind the last change.</summary>
    public long End => _next == _first ? _next << OffsetBits : ((_next - 1) << OffsetBits) + Newest.Bytes.Length;

    /// <summary>Gets the bytes that it holds.</summary>
    public long Bytes => _bytes + _lastPlaces.Length * sizeof(long);

    private int SegmentBytes => (int)Math.Min(segmentBytes, Math.Max(LeastSegmentBytes, _limit / 4));

    private Segment Newest => Of(_next - 1);

    /// <summary>From now on changes are kept.</summary>
    public void Begin(long version)
    {
        if (IsOn) return;
        (IsOn, Since) = (true, version);
        if (_segments.Length > 0) return;
        _segments = new Segment[(int)BitOperations.RoundUpToPowerOf2((uint)(mostBytes / segmentBytes) + 1)];
        SizeLastPlaces();
    }

    /// <summary>A new table assumes that the newest change may have touched any row.</summary>
    private void SizeLastPlaces()
    {
        int places = 1 << BitOperations.Log2((ulong)Math.Clamp(_limit / 8 / sizeof(long), 1_024, LastPlaces));
        if (places == _lastPlaces.Length) return;
        _lastPlaces = new long[places];
        Array.Fill(_lastPlaces, _newestPlace);
    }

    /// <summary>The state will be another one: what is here does not lead to it.</summary>
    public void Forget()
    {
        while (_first < _next) Drop();
        IsOn = false;
    }

    /// <summary>Keeps at most the specified number of bytes from now on, but always one segment of the usual size.</summary>
    public void Limit(long bytes)
    {
        if (bytes != _limit)
        {
            _limit = bytes;
            _free.Clear();
            if (_lastPlaces.Length > 0) SizeLastPlaces();
        }
        if (_bytes <= bytes) return;
        while (_bytes > Math.Max(bytes, SegmentBytes)) Drop();
        _free.Clear();
    }

    public long Add(in RowChange change)
    {
        int length = HeaderBytes + 1 + change.Name.Length + KeyAt + 4 + change.Key.Length + 1 + 4 + change.Value.Length;
        if (_next == _first || Newest.Bytes.Length + length > Newest.Bytes.Capacity) AddSegment(length, change.Version);
        var segment = Newest;
        segment.LastVersion = change.Version;
        var w = segment.Bytes;
        long place = End;
        w.Int32(length);
        w.Int32(1 + change.Name.Length);
        int scope = w.Length;
        w.Byte((byte)change.Kind);
        w.Bytes(change.Name);
        ulong hash = Hash64.Of(w.Written[scope..], 0);
        int frame = TypedFrames.Begin(w, (byte)MemberFrame.Event);
        w.Int64(0);
        w.Int64(change.Version);
        w.Bool(false);
        w.Sized(change.Key);
        w.Bool(change.IsThere);
        w.Sized(change.Value);
        TypedFrames.End(w, frame);
        LastOf(hash) = LastOf(Hash64.Of(change.Key, hash)) = _newestPlace = place;
        return place;
    }

    private void AddSegment(int length, long version)
    {
        int bytes = Math.Max(length, SegmentBytes);
        while (_first < _next && (_bytes + bytes > Math.Min(mostBytes, _limit) || _next - _first == _segments.Length)) Drop();
        if (bytes > SegmentBytes || !_free.TryDequeue(out var segment)) segment = new Segment(bytes);
        segment.FirstVersion = version;
        _bytes += segment.Bytes.Capacity;
        _segments[_next++ & (_segments.Length - 1)] = segment;
    }

    private void Drop()
    {
        var segment = Of(_first);
        _segments[_first++ & (_segments.Length - 1)] = null!;
        _bytes -= segment.Bytes.Capacity;
        Since = segment.LastVersion; // of which there may be more in the next one, but no longer all
        segment.Bytes.Clear();
        if (segment.Bytes.Capacity == SegmentBytes && _free.Count == 0) _free.Enqueue(segment);
    }

    // ---- Reading

    public bool Has(long place) => place >> OffsetBits >= _first;

    /// <summary>The frame that tells the change at this place.</summary>
    public ReadOnlySpan<byte> FrameAt(long place)
    {
        var entry = EntryAt(place);
        return entry[(HeaderBytes + ScopeLength(entry))..];
    }

    public static long VersionOf(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadInt64LittleEndian(frame[VersionAt..]);

    /// <summary>Where the first change behind this version may be; <see cref="End"/> when none of these rows changed since.</summary>
    public long FirstBehind(long version, FollowedRange range)
    {
        long last = LastOf(range.Hash);
        if (last < 0 || !Has(last) || VersionOf(FrameAt(last)) <= version) return End;
        long segment = _next - 1;
        while (segment > _first && Of(segment).FirstVersion > version) segment--;
        long place = segment << OffsetBits;
        while (place < End && VersionOf(FrameAt(place)) <= version) place = After(place);
        return place;
    }

    /// <summary>The first change of these rows from this place on, as far as it looks; <see cref="End"/>: there is none.</summary>
    /// <param name="range">The rows.</param>
    /// <param name="place">Where it begins.</param>
    /// <param name="looks">So many changes it passes at most; what is left of that.</param>
    public long Find(FollowedRange range, long place, ref int looks)
    {
        for (place = Whole(place); place < End;)
        {
            long segment = place >> OffsetBits;
            var bytes = Of(segment).Bytes.Written;
            int at = (int)place;
            for (; at < bytes.Length; at += BinaryPrimitives.ReadInt32LittleEndian(bytes[at..]), looks--)
                if (looks == 0 || IsOf(range, bytes[at..])) return (segment << OffsetBits) + at;
            place = Whole((segment << OffsetBits) + at);
        }
        return place;
    }

    /// <summary>No other change of these rows follows in its version.</summary>
    public bool EndsVersion(FollowedRange range, long place)
    {
        long version = VersionOf(FrameAt(place));
        for (place = After(place); place < End && VersionOf(FrameAt(place)) == version; place = After(place))
            if (IsOf(range, EntryAt(place))) return false;
        return true;
    }

    private static bool IsOf(FollowedRange range, ReadOnlySpan<byte> entry)
    {
        int scope = ScopeLength(entry);
        if (!entry.Slice(HeaderBytes, scope).SequenceEqual(range.Scope)) return false;
        var key = entry[(HeaderBytes + scope + KeyAt)..];
        return range.Holds(key.Slice(4, BinaryPrimitives.ReadInt32LittleEndian(key)));
    }

    public long After(long place) => Whole(place + BinaryPrimitives.ReadInt32LittleEndian(EntryAt(place)));

    /// <summary>Behind the last change of a segment the next one's first follows.</summary>
    private long Whole(long place)
    {
        long segment = place >> OffsetBits;
        return segment < _next - 1 && (int)place == Of(segment).Bytes.Length ? (segment + 1) << OffsetBits : place;
    }

    private ReadOnlySpan<byte> EntryAt(long place)
    {
        var bytes = Of(place >> OffsetBits).Bytes.Written[(int)place..];
        return bytes[..BinaryPrimitives.ReadInt32LittleEndian(bytes)];
    }

    private static int ScopeLength(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32LittleEndian(entry[4..]);

    private Segment Of(long number) => _segments[number & (_segments.Length - 1)];

    private ref long LastOf(ulong hash) => ref _lastPlaces[hash & (ulong)(_lastPlaces.Length - 1)];
}
