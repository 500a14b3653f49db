using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>A client's watch on one row.</summary>
internal sealed class RowWatch(ConnectionWatches client, long id, PrimitiveKind kind, byte[] key, int nameLength)
{
    public readonly ConnectionWatches Client = client;
    public readonly long Id = id;
    public readonly PrimitiveKind Kind = kind;

    /// <summary>The key in <see cref="RowWatches"/>: the kind, the name and the key within the primitive.</summary>
    public readonly byte[] Whole = key;

    /// <summary>Links to the other watches on the same row.</summary>
    public RowWatch? Next, Previous;

    /// <summary>Whether a change was skipped because the client reads slowly. It later receives only the current state.</summary>
    public bool IsLate;

    public bool IsOver;

    public ReadOnlySpan<byte> Name => Whole.AsSpan(RowWatches.HeaderBytes, nameLength);
    public ReadOnlySpan<byte> Key => Whole.AsSpan(RowWatches.HeaderBytes + nameLength);
}

/// <summary>Indexes the watches of one partition by row.</summary>
internal sealed class RowWatches
{
    /// <summary>The size of the kind and of the length of the name.</summary>
    public const int HeaderBytes = 1 + 4;

    private readonly Dictionary<byte[], RowWatch> _first = new(KeyBytes.Instance);
    private readonly Dictionary<byte[], RowWatch>.AlternateLookup<ReadOnlySpan<byte>> _find;
    private readonly ByteWriter _whole = new(256);

    public RowWatches() => _find = _first.GetAlternateLookup<ReadOnlySpan<byte>>();

    public int Count { get; private set; }

    public RowWatch Add(ConnectionWatches client, long id, PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        var whole = Whole(kind, name, key);
        _find.TryGetValue(whole, out var first);
        var watch = new RowWatch(client, id, kind, first?.Whole ?? whole.ToArray(), name.Length) { Next = first };
        if (first is not null) first.Previous = watch;
        _first[watch.Whole] = watch;
        Count++;
        return watch;
    }

    public void Remove(RowWatch watch)
    {
        if (watch.IsOver) return;
        watch.IsOver = true;
        Count--;
        if (watch.Next is { } next) next.Previous = watch.Previous;
        if (watch.Previous is { } previous) previous.Next = watch.Next;
        else if (watch.Next is { } first) _first[watch.Whole] = first;
        else _first.Remove(watch.Whole);
    }

    /// <summary>Returns the first watch on a row. The others are linked to it.</summary>
    public RowWatch? Find(PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Count > 0 && _find.TryGetValue(Whole(kind, name, key), out var first) ? first : null;

    private ReadOnlySpan<byte> Whole(PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        _whole.Clear();
        _whole.Byte((byte)kind);
        _whole.Sized(name);
        _whole.Bytes(key);
        return _whole.Written;
    }
}
