using System.Buffers.Binary;
using System.Numerics;
using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Keeps the changes that a <see cref="ChangeHistory"/> records, in log order, and drops the oldest ones at its limit (watches.md §3).
/// Each change is stored as its Event frame, so it is encoded once for all followers. A position consists of a segment number and an
/// offset, and positions only grow.
/// </summary>
internal sealed class RecentChanges(long maxBytes = RecentChanges.MaxBytes, int segmentBytes = 1024 * 1024)
{
    public const long MaxBytes = 64 * 1024 * 1024;

    // The offsets in a frame of the follow's ID and of the flag that marks the last change of a version. While a frame is stored, the
    // place of its ID holds the position of the previous change whose row has the same slot in the table.
    public const int IdAt = 5;
    public const int LastAt = VersionAt + 8;
    private const int VersionAt = IdAt + 8;
    private const int KeyAt = LastAt + 1;

    /// <summary>The size of the header of an entry: its total length, and the length of the kind and name that precede the frame.</summary>
    private const int HeaderBytes = 8;
    private const int OffsetBits = 32;

    /// <summary>The maximum size of the table that maps the hash of a row to the position of its last change.</summary>
    private const int MaxTableSize = 64 * 1024;

    /// <summary>The minimum segment size under a limit. A segment takes a quarter of the limit, and the table an eighth.</summary>
    private const int MinSegmentBytes = 16 * 1024;

    /// <summary>The number of changes that a search passes before it uses an index.</summary>
    private const int MaxPassed = 32;

    private readonly Queue<Segment> _free = new();
    private Segment[] _segments = [];
    private long[] _lastPositions = [];
    private long _first;
    private long _next;
    private long _bytes;
    private long _limit = long.MaxValue;
    private long _newestVersion;

    /// <summary>The version after which the table has recorded every change.</summary>
    private long _recordedAfter;

    /// <summary>A buffer of consecutive changes, which are dropped together.</summary>
    private sealed class Segment(int capacity)
    {
        public readonly ByteWriter Bytes = new(capacity);
        public long FirstVersion;

        /// <summary>The <see cref="AddedBytes"/> before its first change.</summary>
        public long BytesBefore;
        public int Changes;

        /// <summary>The offsets of every <see cref="MaxPassed"/>th change.</summary>
        public readonly List<int> Marks = [];

        /// <summary>Its changes up to a version by their checksums. Only the search of a large version creates it.</summary>
        public (HashedOffsets? Index, long Version) Checksums;

        /// <summary>Whether a snapshot may still read it, so that it must not be reused.</summary>
        public bool IsShared;
    }

    /// <summary>Gets the callback that receives the primitive's id and the version of each change that is dropped.</summary>
    public Action<ulong, long>? OnDropped { get; init; }

    public TurnMeter Meter { get; set; } = new();

    /// <summary>Gets the size of all changes that were ever added.</summary>
    public long AddedBytes { get; private set; }

    /// <summary>Gets the size of the changes that are kept.</summary>
    public long UsedBytes { get; private set; }

    public long Capacity => Math.Min(maxBytes, _limit);

    /// <summary>Gets the position after the last change.</summary>
    public long End => _next == _first ? _next << OffsetBits : ((_next - 1) << OffsetBits) + Newest.Bytes.Length;

    public long Bytes => _bytes + _lastPositions.Length * sizeof(long);

    private int SegmentBytes => (int)Math.Min(segmentBytes, Math.Max(MinSegmentBytes, _limit / 4));

    private Segment Newest => Of(_next - 1);

    private void ResizeTable()
    {
        int size = 1 << BitOperations.Log2((ulong)Math.Clamp(_limit / 8 / sizeof(long), 1_024, MaxTableSize));
        if (size == _lastPositions.Length)
            return;
        _lastPositions = new long[size];
        Array.Fill(_lastPositions, -1);
        _recordedAfter = _newestVersion;
    }

    /// <summary>Discards all changes without reporting them, and releases the memory.</summary>
    public void Clear()
    {
        _first = _next;
        _bytes = UsedBytes = _newestVersion = 0;
        _segments = [];
        _lastPositions = [];
        _free.Clear();
    }

    /// <summary>Keeps at most the specified number of bytes from now on, but always one segment of the usual size.</summary>
    public void Limit(long bytes)
    {
        if (bytes != _limit)
        {
            _limit = bytes;
            _free.Clear();
            if (_lastPositions.Length > 0)
                ResizeTable();
        }
        if (_bytes <= bytes)
            return;
        while (_bytes > Math.Max(bytes, SegmentBytes))
            Drop();
        _free.Clear();
    }

    public long Add(in RowChange change)
    {
        int length = HeaderBytes + 1 + change.Name.Length + KeyAt + 4 + change.Key.Length + 1 + 4 + change.Value.Length;
        if (_next == _first || Newest.Bytes.Length + length > Newest.Bytes.Capacity)
            AddSegment(length, change.Version);
        var w = Newest.Bytes;
        AddedBytes += length;
        UsedBytes += length;
        Meter.Spend(Work.Lookup + length);
        long position = End;
        if (Newest.Changes++ % MaxPassed == 0)
            Newest.Marks.Add(w.Length);
        w.Int32(length);
        w.Int32(1 + change.Name.Length);
        w.Byte((byte)change.Kind);
        w.Bytes(change.Name);
        ref long last = ref LastOf(Hash64.Of(change.Key, PrimitiveHistory.IdOf(change.Kind, change.Name)));
        int frame = TypedFrames.Begin(w, (byte)MemberFrame.Event);
        w.Int64(last);
        w.Int64(change.Version);
        w.Bool(false);
        w.Sized(change.Key);
        w.Bool(change.Exists);
        w.Sized(change.Value);
        TypedFrames.End(w, frame);
        _newestVersion = change.Version;
        return last = position;
    }

    private void AddSegment(int length, long version)
    {
        if (_segments.Length == 0)
        {
            _segments = new Segment[(int)BitOperations.RoundUpToPowerOf2((uint)(maxBytes / segmentBytes) + 1)];
            ResizeTable();
        }
        int bytes = Math.Max(length, SegmentBytes);
        while (_first < _next && (_bytes + bytes > Capacity || _next - _first == _segments.Length))
            Drop();
        if (bytes > SegmentBytes || !_free.TryDequeue(out var segment))
            segment = new Segment(bytes);
        (segment.FirstVersion, segment.BytesBefore, segment.Changes, segment.Checksums) = (version, AddedBytes, 0, default);
        segment.Marks.Clear();
        _bytes += segment.Bytes.Capacity;
        _segments[_next++ & (_segments.Length - 1)] = segment;
    }

    private void Drop()
    {
        var segment = Of(_first);
        _segments[_first++ & (_segments.Length - 1)] = null!;
        _bytes -= segment.Bytes.Capacity;
        UsedBytes -= segment.Bytes.Length;
        Meter.Spend((long)Work.Lookup * segment.Changes);
        for (var r = new ByteReader(segment.Bytes.Written); !r.AtEnd; )
        {
            var change = ReadChange(ref r);
            OnDropped?.Invoke(PrimitiveHistory.IdOf(change.Kind, change.Name), change.Version);
        }
        if (segment.IsShared || segment.Bytes.Capacity != SegmentBytes || _free.Count > 0)
            return;
        segment.Bytes.Clear();
        _free.Enqueue(segment);
    }

    /// <summary>Returns the present entries, for <see cref="ReadChange"/>. Their bytes never change afterward.</summary>
    public Queue<ReadOnlyMemory<byte>> Freeze()
    {
        var entries = new Queue<ReadOnlyMemory<byte>>();
        for (long number = _first; number < _next; number++)
        {
            var segment = Of(number);
            segment.IsShared = true;
            entries.Enqueue(segment.Bytes.Array.AsMemory(0, segment.Bytes.Length));
        }
        return entries;
    }

    /// <summary>Decodes the next entry of a segment.</summary>
    public static RowChange ReadChange(scoped ref ByteReader r)
    {
        r.Int32();
        var scope = r.Sized();
        r.Bytes(VersionAt);
        long version = r.Int64();
        r.Bool();
        return new RowChange
        {
            Kind = (PrimitiveKind)scope[0],
            Name = scope[1..],
            Version = version,
            Key = r.Sized(),
            Exists = r.Bool(),
            Value = r.Sized(),
        };
    }

    // ---- Reading

    public bool Has(long position) => position >> OffsetBits >= _first;

    /// <summary>Returns the frame of the change at a position.</summary>
    public ReadOnlySpan<byte> FrameAt(long position)
    {
        var entry = EntryAt(position);
        return entry[(HeaderBytes + ScopeLength(entry))..];
    }

    public static long VersionOf(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadInt64LittleEndian(frame[VersionAt..]);

    /// <summary>Gets the position of the oldest change, or <see cref="End"/>.</summary>
    public long First => _first << OffsetBits;

    /// <summary>Returns the size of the changes from a position on.</summary>
    public long BytesFrom(long position) =>
        position >= End ? 0
        : Has(position) ? AddedBytes - Of(position >> OffsetBits).BytesBefore - (int)position
        : UsedBytes;

    public RowChange ChangeAt(long position)
    {
        var r = new ByteReader(EntryAt(position));
        return ReadChange(ref r) with { Position = position };
    }

    /// <summary>
    /// Returns a position that precedes all changes of a range after a version, and no change up to that version. For a key that has not
    /// changed, that is nearly always <see cref="End"/>.
    /// </summary>
    public long FirstAfter(long version, ChangeRange range)
    {
        if (_next == _first)
            return End;
        if (!range.IsKey || version < _recordedAfter)
            return FirstAfter(version);
        long first = End;
        long at = LastOf(range.Hash);
        for (int passed = 0; at >= 0 && Has(at) && VersionAtPosition(at) > version; passed++)
        {
            Meter.Spend(Work.Lookup);
            if (passed == MaxPassed)
                return FirstAfter(version);
            if (IsInRange(range, EntryAt(at)))
                first = at;
            at = BinaryPrimitives.ReadInt64LittleEndian(FrameAt(at)[IdAt..]);
        }
        return first;
    }

    /// <summary>Determines whether a range has a change with the specified version and <see cref="FollowOrigin.ChecksumOf"/>.</summary>
    public bool Contains(ChangeRange range, long version, uint checksum)
    {
        long at = _next == _first ? End : FirstAfter(version - 1);
        for (int passed = 0; passed < MaxPassed; passed++, at = After(at))
        {
            if (at == End || VersionAtPosition(at) != version)
                return false;
            if (Matches(range, at, version, checksum))
                return true;
        }
        for (long number = at >> OffsetBits; number < _next && Of(number).FirstVersion <= version; number++)
            foreach (ulong key in ChecksumsOf(number, version).Find(Hash64.Mix((ulong)version, checksum)))
                if (Matches(range, (number << OffsetBits) + HashedOffsets.OffsetOf(key), version, checksum))
                    return true;
        return false;
    }

    /// <summary>Releases the memory that searches have added.</summary>
    public void DropIndexes()
    {
        for (long number = _first; number < _next; number++)
            Of(number).Checksums = default;
    }

    private long FirstAfter(long version)
    {
        long number = _next - 1;
        while (number > _first && Of(number).FirstVersion > version)
            number--;
        var marks = Of(number).Marks;
        int low = 0;
        for (int high = marks.Count; high - low > 1; )
        {
            int middle = (low + high) / 2;
            (low, high) = VersionAtPosition((number << OffsetBits) + marks[middle]) <= version ? (middle, high) : (low, middle);
        }
        Meter.Spend(Work.Change);
        long position = (number << OffsetBits) + marks[low];
        while (position < End && VersionAtPosition(position) <= version)
            position = After(position);
        return position;
    }

    private HashedOffsets ChecksumsOf(long number, long version)
    {
        var segment = Of(number);
        if (segment.Checksums is { Index: { } known } && segment.Checksums.Version >= version)
            return known;
        Meter.Spend(segment.Bytes.Length + ((long)Work.Lookup * segment.Changes));
        var index = new HashedOffsets(segment.Changes);
        for (var r = new ByteReader(segment.Bytes.Written); !r.AtEnd; )
        {
            int offset = r.Position;
            var change = ReadChange(ref r);
            index.Add(Hash64.Mix((ulong)change.Version, FollowOrigin.ChecksumOf(change.Key, change.Value)), offset);
        }
        index.Sort();
        segment.Checksums = (index, _newestVersion);
        return index;
    }

    private long VersionAtPosition(long position) => VersionOf(FrameAt(position));

    private bool Matches(ChangeRange range, long position, long version, uint checksum)
    {
        var change = ChangeAt(position);
        if (change.Version != version || !IsInRange(range, EntryAt(position)))
            return false;
        Meter.Spend(change.Key.Length + change.Value.Length);
        return FollowOrigin.ChecksumOf(change.Key, change.Value) == checksum;
    }

    private static bool IsInRange(ChangeRange range, ReadOnlySpan<byte> entry)
    {
        int scope = ScopeLength(entry);
        if (!entry.Slice(HeaderBytes, scope).SequenceEqual(range.Scope))
            return false;
        var key = entry[(HeaderBytes + scope + KeyAt)..];
        return range.Contains(key.Slice(4, BinaryPrimitives.ReadInt32LittleEndian(key)));
    }

    public long After(long position)
    {
        Meter.Spend(Work.Visit);
        return Normalize(position + BinaryPrimitives.ReadInt32LittleEndian(EntryAt(position)));
    }

    /// <summary>Converts the end of a segment to the start of the next one, if there is one.</summary>
    public long Normalize(long position)
    {
        long segment = position >> OffsetBits;
        return segment < _next - 1 && (int)position == Of(segment).Bytes.Length ? (segment + 1) << OffsetBits : position;
    }

    private ReadOnlySpan<byte> EntryAt(long position)
    {
        var bytes = Of(position >> OffsetBits).Bytes.Written[(int)position..];
        return bytes[..BinaryPrimitives.ReadInt32LittleEndian(bytes)];
    }

    private static int ScopeLength(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32LittleEndian(entry[4..]);

    private Segment Of(long number) => _segments[number & (_segments.Length - 1)];

    private ref long LastOf(ulong hash) => ref _lastPositions[hash & (ulong)(_lastPositions.Length - 1)];
}
