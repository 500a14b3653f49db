using Quorate.Primitives;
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

    /// <summary>The number of changes of watched rows that had been applied when the client was last sent the row.</summary>
    public long SeenChanges;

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

    /// <summary>The rows whose watches have yet to learn of a change, with the number of the last one.</summary>
    private readonly Dictionary<byte[], long> _lastChanges = new(ByteKeyComparer.Instance);
    private readonly Queue<byte[]> _changed = new();
    private readonly TurnMeter _meter;

    /// <summary>The next watch of the row that is being marked, and the number of that row's change.</summary>
    private (RowWatch? Watch, long Change) _marking;

    public RowWatches(TurnMeter meter) => (_meter, _find) = (meter, _first.GetAlternateLookup<ReadOnlySpan<byte>>());

    public long Changes { get; private set; }

    public bool IsBehind => _changed.Count > 0 || _marking.Watch is not null;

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
        if (_marking.Watch == watch)
            _marking.Watch = watch.Next;
        if (watch.Next is { } next)
            next.Previous = watch.Previous;
        if (watch.Previous is { } previous)
            previous.Next = watch.Next;
        else if (watch.Next is { } first)
            _first[watch.FullKey] = first;
        else
            _first.Remove(watch.FullKey);
    }

    /// <summary>Sends a change to the watches of its row, and leaves the rest to <see cref="CatchUp"/> when the meter refuses.</summary>
    public void Notify(in RowChange change)
    {
        if (Count == 0 || !_find.TryGetValue(FullKeyOf(change.Kind, change.Name, change.Key), out var watch))
            return;
        Changes++;
        var enclosing = _meter.Current;
        for (RowWatch? next; watch is not null && _meter.MayStep(TurnActivity.Notifying); watch = next)
        {
            next = watch.Next;
            _meter.Spend(Work.Lookup);
            watch.Client.Notify(watch, change);
        }
        _meter.Resume(enclosing);
        if (watch is null)
            return;
        _meter.Spend(Work.Lookup);
        if (!_lastChanges.ContainsKey(watch.FullKey))
            _changed.Enqueue(watch.FullKey);
        _lastChanges[watch.FullKey] = Changes;
    }

    /// <summary>Marks the watches of the changed rows as late, as far as the meter allows.</summary>
    public void CatchUp()
    {
        while (IsBehind && _meter.MayStep(TurnActivity.Notifying))
        {
            _meter.Spend(Work.Lookup);
            if (_marking.Watch is { } watch)
            {
                _marking.Watch = watch.Next;
                if (watch.SeenChanges < _marking.Change)
                    watch.Client.MarkLate(watch);
                continue;
            }
            byte[] key = _changed.Dequeue();
            _lastChanges.Remove(key, out long last);
            _marking = (_first.GetValueOrDefault(key), last);
        }
    }

    private ReadOnlySpan<byte> FullKeyOf(PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        _keyBuffer.Clear();
        _keyBuffer.Byte((byte)kind);
        _keyBuffer.Sized(name);
        _keyBuffer.Bytes(key);
        return _keyBuffer.Written;
    }
}
