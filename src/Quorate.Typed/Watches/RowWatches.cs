using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>A client's watch on one row.</summary>
internal sealed class RowWatch(ConnectionWatches client, long id, PrimitiveKind kind, byte[] key, int nameLength)
{
    public readonly ConnectionWatches Client = client;
    public readonly long Id = id;
    public readonly PrimitiveKind Kind = kind;

    /// <summary>The key in <see cref="RowWatches"/>: the kind, the name and the key within the primitive.</summary>
    public readonly byte[] FullKey = key;

    // Links to the other watches on the same row.
    public RowWatch? Next;
    public RowWatch? Previous;

    /// <summary>Whether a change was skipped because the client reads slowly. It later receives only the current state.</summary>
    public bool IsLate;

    public bool IsRemoved;

    public ReadOnlySpan<byte> Name => FullKey.AsSpan(RowWatches.HeaderBytes, nameLength);
    public ReadOnlySpan<byte> Key => FullKey.AsSpan(RowWatches.HeaderBytes + nameLength);
}

/// <summary>Indexes the watches of one partition by row.</summary>
internal sealed class RowWatches
{
    /// <summary>The size of the kind and of the length of the name.</summary>
    public const int HeaderBytes = 1 + 4;

    private readonly Dictionary<byte[], RowWatch> _first = new(ByteKeyComparer.Instance);
    private readonly Dictionary<byte[], RowWatch>.AlternateLookup<ReadOnlySpan<byte>> _find;
    private readonly ByteWriter _keyBuffer = new(256);

    public RowWatches() => _find = _first.GetAlternateLookup<ReadOnlySpan<byte>>();

    public int Count { get; private set; }

    public RowWatch Add(ConnectionWatches client, long id, PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        var whole = FullKeyOf(kind, name, key);
        _find.TryGetValue(whole, out var first);
        var watch = new RowWatch(client, id, kind, first?.FullKey ?? whole.ToArray(), name.Length) { Next = first };
        if (first is not null)
            first.Previous = watch;
        _first[watch.FullKey] = watch;
        Count++;
        return watch;
    }

    public void Remove(RowWatch watch)
    {
        if (watch.IsRemoved)
            return;
        watch.IsRemoved = true;
        Count--;
        if (watch.Next is { } next)
            next.Previous = watch.Previous;
        if (watch.Previous is { } previous)
            previous.Next = watch.Next;
        else if (watch.Next is { } first)
            _first[watch.FullKey] = first;
        else
            _first.Remove(watch.FullKey);
    }

    /// <summary>Returns the first watch on a row. The others are linked to it.</summary>
    public RowWatch? Find(PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Count > 0 && _find.TryGetValue(FullKeyOf(kind, name, key), out var first) ? first : null;

    private ReadOnlySpan<byte> FullKeyOf(PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        _keyBuffer.Clear();
        _keyBuffer.Byte((byte)kind);
        _keyBuffer.Sized(name);
        _keyBuffer.Bytes(key);
        return _keyBuffer.Written;
    }
}
