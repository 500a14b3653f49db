namespace Quorate.Primitives.Convergent;

/// <summary>A position within a leaf, whose entries are ordered by key.</summary>
/// <param name="Key">The first entry that is not complete yet.</param>
/// <param name="After">The last sibling of that entry that was sent, if any was.</param>
internal readonly record struct PagePosition(byte[] Key, Dot? After)
{
    public static PagePosition Start => new([], null);

    /// <summary>Returns whether a sibling lies within the part of the entry that was sent.</summary>
    public bool HasPassed(ReadOnlySpan<byte> key, Dot dot) => After is { } after && dot.CompareTo(after) <= 0 && key.SequenceEqual(Key);

    public void Write(ByteWriter into)
    {
        into.Sized(Key);
        into.Bool(After is not null);
        After?.Write(into);
    }

    public static PagePosition Read(scoped ref ByteReader r) => new(r.Sized().ToArray(), r.Bool() ? Dot.Read(ref r) : null);
}

/// <summary>
/// Asks a peer for the differences in some leaves, naming the dots that the asking replica holds there. The answer has the siblings that
/// were not named, and marks the named dots that the peer has removed. Both can end within a leaf, and the answer within an entry, so no
/// leaf and no entry is too large.
/// <code>
/// request: position in the first leaf; Sized the key before which the last leaf ends (empty: its end); Int32 a count, and UInt16 for
///          each leaf; Int32 a count, and the dots
/// answer:  Sized changes; Int32 the complete leaves; position in the next leaf; Sized a Bool for each named dot: it was removed
/// </code>
/// </summary>
internal sealed class PageRequest(PagePosition from)
{
    private const int MaxLeaves = 1_024;

    /// <summary>What is named beyond the end of the answer must be named again, so a request is smaller than a page.</summary>
    private const int RequestsPerPage = 4;

    private readonly List<int> _leaves = [];
    private List<Dot> _held = [];
    private byte[] _until = [];

    /// <summary>The work that the named entries, or the siblings of the answer so far, can cause at the replica that asks.</summary>
    private long _work;

    public bool IsFull => _until.Length > 0 || _leaves.Count == MaxLeaves;

    /// <summary>Adds a leaf, or as much of it as fits.</summary>
    public void AddLeaf(ConvergentState state, int leaf, GossipLimits limits)
    {
        _leaves.Add(leaf);
        for (var entries = EntriesOf(state, _leaves.Count - 1); entries.MoveNext(); )
        {
            if (_held.Count * Dot.Bytes >= limits.PageBytes / RequestsPerPage || _work >= limits.PageWork)
            {
                _until = entries.Key.ToArray();
                return;
            }
            _held.AddRange(Sibling.DotsOf(entries.Siblings));
            _work += ConvergentState.WorkOfChange(entries.Siblings);
        }
    }

    public void Write(ByteWriter into)
    {
        from.Write(into);
        into.Sized(_until);
        into.Int32(_leaves.Count);
        foreach (int leaf in _leaves)
            into.UInt16((ushort)leaf);
        Dot.WriteList(into, _held);
    }

    /// <summary>Returns null if the request is malformed.</summary>
    public static PageRequest? Read(scoped ref ByteReader r)
    {
        var request = new PageRequest(PagePosition.Read(ref r)) { _until = r.Sized().ToArray() };
        for (int left = r.Count(sizeof(ushort)); left > 0; left--)
            request._leaves.Add(r.UInt16());
        request._held = Dot.ReadList(ref r);
        return
            r.Ok
            && request._leaves.Count is > 0 and <= MaxLeaves
            && request._leaves.Max() < HashTree.Leaves
            && request._until.Length <= ConvergentState.MaxKeyBytes
            ? request
            : null;
    }

    /// <summary>Writes the answer from the state of the replica that was asked.</summary>
    public void Answer(ConvergentState state, GossipLimits limits, ByteWriter into)
    {
        var unmatched = new HashSet<Dot>(_held);
        int start = into.Length;
        into.Int32(0);
        var (leavesDone, next) = WriteChanges(state, unmatched, into, limits);
        into.PatchInt32(start, into.Length - start - sizeof(int));
        into.Int32(leavesDone);
        next.Write(into);
        into.Int32(_held.Count);
        foreach (var dot in _held)
            into.Bool(unmatched.Contains(dot) && ConvergentState.IsRemoved(dot, state.Seen));
    }

    /// <summary>Merges the answer into the state of the replica that asked. Returns false if it is malformed.</summary>
    public bool Apply(ConvergentState state, GossipLimits limits, scoped ref ByteReader r, out int leavesDone, out PagePosition next)
    {
        var changes = new ByteReader(r.Sized());
        leavesDone = r.Int32();
        next = PagePosition.Read(ref r);
        var marks = r.Sized();
        if (
            r.Failed
            || (uint)leavesDone > _leaves.Count
            || marks.Length != _held.Count
            || next.Key.Length > ConvergentState.MaxKeyBytes
            || !state.MergeSome(ref changes, limits.MessageWork)
        )
            return false;
        if (!changes.AtEnd)
        {
            (leavesDone, next) = (0, from); // the next request names what was merged, and gets the rest
            return true;
        }
        var removed = new HashSet<Dot>();
        for (int i = 0; i < marks.Length; i++)
            if (marks[i] != 0)
                removed.Add(_held[i]);
        int covered = leavesDone;
        Mutants.Swap(Mutant.CutOffIsAbsent, ref covered, _leaves.Count);
        if (removed.Count > 0)
            Remove(state, removed, covered, next.Key);
        return true;
    }

    /// <summary>The peer has not looked for the dots beyond the end of its answer, so their marks mean nothing.</summary>
    private void Remove(ConvergentState state, HashSet<Dot> removed, int leavesDone, byte[] nextKey)
    {
        var keys = new List<byte[]>();
        for (int i = 0; i <= leavesDone && i < _leaves.Count; i++)
        for (var entries = EntriesOf(state, i); entries.MoveNext(); )
        {
            if (i == leavesDone && entries.Key.SequenceCompareTo(nextKey) >= 0)
                break;
            if (Sibling.DotsOf(entries.Siblings).Exists(removed.Contains))
                keys.Add(entries.Key.ToArray());
        }
        foreach (byte[] key in keys)
            state.Drop(key, removed);
    }

    /// <summary>Writes at least one sibling if any is missing, and none that would exceed the limits after that.</summary>
    private (int LeavesDone, PagePosition Next) WriteChanges(
        ConvergentState state,
        HashSet<Dot> unmatched,
        ByteWriter into,
        GossipLimits limits
    )
    {
        int start = into.Length;
        int end = start + limits.PageBytes;
        for (int i = 0; i < _leaves.Count; i++)
        for (var entries = EntriesOf(state, i); entries.MoveNext(); )
        {
            var key = entries.Key;
            if (i == _leaves.Count - 1 && _until.Length > 0 && key.SequenceCompareTo(_until) >= 0)
                break;
            state.Meter.Spend(Work.Change);
            int before = into.Length;
            Dot? last = null;
            for (var r = new ByteReader(entries.Siblings); !r.AtEnd; )
            {
                var sibling = Sibling.Read(ref r);
                if (unmatched.Remove(sibling.Dot) || from.HasPassed(key, sibling.Dot))
                    continue;
                _work += ConvergentState.WorkOfChange(entries.Siblings);
                if (into.Length > start && (into.Length + key.Length + sibling.Value.Length > end || _work > limits.PageWork))
                {
                    if (before == start)
                        return (i, new PagePosition(key.ToArray(), last));
                    into.Length = before; // an entry is split only if it fills a page alone
                    return (i, new PagePosition(key.ToArray(), null));
                }
                ConvergentState.WriteAddition(into, key, sibling);
                last = sibling.Dot;
            }
        }
        return _until.Length > 0 ? (_leaves.Count - 1, new PagePosition(_until, null)) : (_leaves.Count, PagePosition.Start);
    }

    private LeafEntries EntriesOf(ConvergentState state, int index) => state.EntriesOf(_leaves[index], index == 0 ? from.Key : []);
}
