using System.Numerics;

namespace Quorate.Runtime.History;

/// <summary>The result of comparing two histories.</summary>
/// <param name="ConflictAt">The lowest index up to which they are known to differ, or 0 if no difference is known.</param>
/// <param name="EqualThrough">The highest index up to which they are known to be equal from a common origin on.</param>
internal readonly record struct HistoryComparison(long ConflictAt, long EqualThrough);

/// <summary>
/// The sum of the hashes of a log's entries, kept at a few indexes (history.md §2). Snapshots store it and members exchange it, so neither
/// the hash nor the encoding may change.
/// </summary>
/// <param name="origin">The index after which entries are added.</param>
/// <param name="term">The term of the entry at that index.</param>
internal sealed class LogHistory(long origin, ulong term)
{
    public const int MaxLandmarks = 128;

    private const int Levels = 62;
    private const int LandmarkBytes = 16;

    /// <summary>The sum at the last index with this many trailing zeros.</summary>
    private readonly ulong[] _levels = new ulong[Levels];
    private readonly List<(long Index, ulong Sum)> _landmarks = [];
    private ulong _sum;

    // The kind of the entry at an origin is unknown, and so is whether the next entry is a landmark.
    private bool _followsCommand = origin > 0;
    private long _hasAllLandmarksAfter = origin > 0 ? origin + 1 : 0;

    public long Origin { get; } = origin;

    /// <summary>Gets the index of the last entry.</summary>
    public long Index { get; private set; } = origin;

    /// <summary>Gets the term of the last entry. It is not part of the hash.</summary>
    public ulong Term { get; private set; } = term;

    /// <summary>Returns the part of an entry's content that is equal at all correct replicas of a crash-tolerant protocol.</summary>
    public static ulong ContentOf(in EntryView entry)
    {
        bool hasOwnTerm = entry.Kind == EntryKind.TermOpened && entry.Payload.Length <= 1;
        ulong rest = hasOwnTerm ? entry.Term : (ulong)entry.Payload.Length;
        Mutants.Swap(Mutant.HistoryHashesBallots, ref rest, entry.Term);
        return BitOperations.RotateLeft(rest, 32) ^ entry.Checksum;
    }

    /// <summary>Adds the next entry. Returns true if it is a landmark.</summary>
    public bool Add(ulong term, EntryKind kind, ulong content)
    {
        var hash = new Fingerprint();
        hash.Add(++Index, (long)kind, (long)content);
        _levels[BitOperations.TrailingZeroCount(Index)] = _sum += hash.Value;
        Term = term;
        bool isLandmark = kind == EntryKind.Command ? !_followsCommand : kind == EntryKind.TermOpened;
        _followsCommand = kind == EntryKind.Command;
        if (isLandmark)
            AddLandmark();
        return isLandmark;
    }

    /// <summary>Determines whether the entry at an index is known not to be a landmark.</summary>
    public bool LacksLandmarkAt(long index) => index > _hasAllLandmarksAfter && index <= Index && LandmarkAt(index) is null;

    public HistoryComparison CompareWith(LogHistory other)
    {
        long conflict = Math.Min(FirstLandmarkMissingIn(other), other.FirstLandmarkMissingIn(this));
        long equalThrough = 0;
        ulong? offset = null;
        foreach (long index in MarkedIndexes(stackalloc long[1 + Levels + MaxLandmarks]))
        {
            if (index >= conflict || other.SumAt(index) is not { } theirs)
                continue;
            ulong difference = SumAt(index)!.Value - theirs;
            if (difference == (offset ??= difference))
                equalThrough = index;
            else
                conflict = index;
        }
        return new HistoryComparison(conflict == long.MaxValue ? 0 : conflict, Origin == other.Origin ? equalThrough : 0);
    }

    public void Write(ByteWriter w, bool withLandmarks = true)
    {
        w.Int64(Origin);
        w.Int64(Index);
        w.UInt64(Term);
        w.Bool(_followsCommand);
        w.Int64(withLandmarks ? _hasAllLandmarksAfter : Index);
        for (int level = 0; level < Levels; level++)
            if (IndexAt(level) > Origin)
                w.UInt64(_levels[level]);
        int count = withLandmarks ? _landmarks.Count : 0;
        w.Int32(count);
        for (int i = 0; i < count; i++)
        {
            w.Int64(_landmarks[i].Index);
            w.UInt64(_landmarks[i].Sum);
        }
    }

    /// <summary>Reads a history, or returns <see langword="null"/> if the bytes are malformed.</summary>
    public static LogHistory? Read(ref ByteReader r)
    {
        long origin = r.Int64();
        long index = r.Int64();
        if (origin < 0 || index < origin || index >= 1L << Levels)
            return null;
        var history = new LogHistory(origin, r.UInt64())
        {
            Index = index,
            _followsCommand = r.Bool(),
            _hasAllLandmarksAfter = r.Int64(),
        };
        for (int level = 0; level < Levels; level++)
            if (history.IndexAt(level) > origin)
                history._levels[level] = r.UInt64();
        history._sum = history.SumAt(index)!.Value;
        return history.ReadLandmarks(ref r) && r.Ok ? history : null;
    }

    private bool ReadLandmarks(ref ByteReader r)
    {
        int count = r.Count(LandmarkBytes);
        for (long previous = Origin; _landmarks.Count < count; previous = _landmarks[^1].Index)
        {
            long index = r.Int64();
            if (count > MaxLandmarks || index <= previous || index > Index)
                return false;
            _landmarks.Add((index, r.UInt64()));
        }
        return true;
    }

    private void AddLandmark()
    {
        if (_landmarks.Count == MaxLandmarks)
        {
            _hasAllLandmarksAfter = _landmarks[0].Index;
            _landmarks.RemoveAt(0);
        }
        _landmarks.Add((Index, _sum));
    }

    /// <summary>Returns the last index with this many trailing zeros. The result is negative if there is none.</summary>
    private long IndexAt(int level)
    {
        long step = 1L << level;
        return ((Index - step) & ~(step + (step - 1))) + step;
    }

    private ulong? SumAt(long index)
    {
        if (index <= Origin || index > Index)
            return index == Origin ? 0 : null;
        int level = BitOperations.TrailingZeroCount(index);
        return IndexAt(level) == index ? _levels[level] : LandmarkAt(index);
    }

    private ulong? LandmarkAt(long index)
    {
        int at = _landmarks.BinarySearch((index, 0));
        at = at < 0 ? ~at : at;
        return at < _landmarks.Count && _landmarks[at].Index == index ? _landmarks[at].Sum : null;
    }

    private Span<long> MarkedIndexes(Span<long> indexes)
    {
        int count = 0;
        indexes[count++] = Origin;
        for (int level = 0; level < Levels; level++)
            if (IndexAt(level) > Origin)
                indexes[count++] = IndexAt(level);
        foreach (var (index, _) in _landmarks)
            indexes[count++] = index;
        indexes[..count].Sort();
        return indexes[..count];
    }

    private long FirstLandmarkMissingIn(LogHistory other)
    {
        foreach (var (index, _) in _landmarks)
            if (other.LacksLandmarkAt(index))
                return index;
        return long.MaxValue;
    }
}
