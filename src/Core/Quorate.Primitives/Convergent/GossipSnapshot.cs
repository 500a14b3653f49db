namespace Quorate.Primitives.Convergent;

/// <summary>
/// Pages a live replica into chunks, and merges the chunks of any replicas back into one state (backup-format.md §2). A chunk describes
/// one range of keys at one moment. A sibling survives if some chunk holds it, and no chunk of its range has seen it without holding it.
/// <code>
/// chunk: Sized first key; the causal context; for each entry Sized key, Sized siblings; Int32 0; Sized end key, empty in the last chunk
/// </code>
/// </summary>
/// <param name="state">The empty state to merge into. Nothing else may change it before <see cref="Complete"/>.</param>
internal sealed class GossipSnapshot(ConvergentState state)
{
    private readonly List<KeyRange> _merged = [];
    private readonly ByteWriter _surviving = new(256);

    private sealed record KeyRange(byte[] From, byte[] End, CausalContext Seen)
    {
        public bool Contains(ReadOnlySpan<byte> key) =>
            key.SequenceCompareTo(From) >= 0 && (End.Length == 0 || key.SequenceCompareTo(End) < 0);
    }

    /// <summary>
    /// Appends the next chunk. The state may change between calls, and another replica may continue from the cursor. An entry is never
    /// split, because a write between its parts could be missed. A chunk with one entry can therefore exceed the limit, and a frame.
    /// </summary>
    /// <param name="cursor">Empty for the first chunk; otherwise the result of the previous call.</param>
    /// <param name="maxBytes">The limit for the entries. Two keys and up to <see cref="GossipLimits.ContextBytes"/> are added.</param>
    /// <returns>The next cursor, or <see langword="null"/> after the last chunk.</returns>
    public static byte[]? WriteChunk(ConvergentState source, ReadOnlySpan<byte> cursor, int maxBytes, ByteWriter into)
    {
        into.Sized(cursor);
        source.Seen.WriteRanges(into, GossipLimits.Default.ContextBytes);
        int start = into.Length;
        byte[]? next = null;
        var after = new ByteWriter(256);
        for (after.Bytes(cursor); source.TryGetFrom(after.Written, out var key, out var siblings); )
        {
            if (into.Length > start && into.Length - start + 2L * sizeof(int) + key.Length + siblings.Length > maxBytes)
            {
                next = key.ToArray();
                break;
            }
            into.Sized(key);
            into.Sized(siblings);
            MovePast(after, key);
        }
        into.Int32(0);
        into.Sized(next);
        return next;
    }

    /// <summary>Merges a chunk. The order of chunks does not matter. Returns false if it is malformed.</summary>
    public bool Merge(ReadOnlySpan<byte> chunk)
    {
        if (Parse(chunk, out var entries) is not { } range)
            return false;
        var earlier = _merged.FindAll(other => other.Contains(range.From) || range.Contains(other.From));
        var after = new ByteWriter(256);
        after.Bytes(range.From);
        for (var key = entries.Sized(); !key.IsEmpty; key = entries.Sized())
        {
            if (!range.Contains(key) || key.SequenceCompareTo(after.Written) < 0)
                return false;
            if (earlier.Count > 0)
                MergeAbsent(after, key, range.Seen);
            state.Merge(key, WithoutRemoved(key, entries.Sized(), earlier), range.Seen);
            MovePast(after, key);
        }
        MergeAbsent(after, range.End, range.Seen);
        _merged.Add(range);
        return true;
    }

    /// <summary>Ends the merge. Returns false if the chunks do not cover all keys.</summary>
    public bool Complete()
    {
        foreach (var range in _merged)
            state.Seen.TakeOver(range.Seen);
        _merged.Sort(static (a, b) => a.From.AsSpan().SequenceCompareTo(b.From));
        byte[] covered = [];
        foreach (var range in _merged)
        {
            if (!range.Contains(covered))
                continue;
            if (range.End.Length == 0)
                return true;
            covered = range.End;
        }
        return false;
    }

    private static KeyRange? Parse(ReadOnlySpan<byte> chunk, out ByteReader entries)
    {
        var r = new ByteReader(chunk);
        byte[] from = r.Sized().ToArray();
        var seen = CausalContext.ReadRanges(ref r);
        entries = r;
        for (var key = r.Sized(); !key.IsEmpty; key = r.Sized())
            if (key.Length > ConvergentState.MaxKeyBytes || !Sibling.AreWellFormed(r.Sized()))
                return null;
        byte[] end = r.Sized().ToArray();
        return r.Ok && r.AtEnd ? new KeyRange(from, end, seen) : null;
    }

    /// <summary>Merges the fact that a replica had no entry from a key up to another one, or to the end if that is empty.</summary>
    private void MergeAbsent(ByteWriter from, ReadOnlySpan<byte> end, CausalContext seen)
    {
        while (state.TryGetFrom(from.Written, out var key, out _) && (end.IsEmpty || key.SequenceCompareTo(end) < 0))
        {
            MovePast(from, key);
            state.Merge(from.Written[..^1], [], seen);
        }
    }

    private ReadOnlySpan<byte> WithoutRemoved(ReadOnlySpan<byte> key, ReadOnlySpan<byte> siblings, List<KeyRange> earlier)
    {
        _surviving.Clear();
        for (var r = new ByteReader(siblings); !r.AtEnd; )
        {
            var sibling = Sibling.Read(ref r);
            bool wasSeen = false;
            foreach (var range in earlier)
                wasSeen |= range.Contains(key) && range.Seen.Has(sibling.Dot);
            // The state has seen exactly the siblings that earlier chunks added, and never adds one of them again.
            if (!wasSeen || state.Seen.Has(sibling.Dot))
                sibling.Write(_surviving);
        }
        return _surviving.Written;
    }

    private static void MovePast(ByteWriter cursor, ReadOnlySpan<byte> key)
    {
        cursor.Clear();
        cursor.Bytes(key);
        cursor.Byte(0);
    }
}
