using Quorate.Primitives;

namespace Quorate.Typed;

/// <summary>
/// Passes changes in log order to the ranges that contain them. Follows on equal ranges share one <see cref="FollowedRange"/>. The last
/// change of each version in a range is marked, so that a client can tell when the version is complete (primitives.md §6).
/// </summary>
internal sealed class FollowIndex
{
    private readonly Dictionary<byte[], Primitive> _primitives = new(ByteKeyComparer.Instance);
    private readonly Dictionary<byte[], Primitive>.AlternateLookup<ReadOnlySpan<byte>> _find;
    private readonly ByteWriter _scope = new();
    private readonly List<FollowedRange> _found = [];
    private readonly List<FollowedRange> _held = [];
    private readonly TurnMeter _meter;
    private readonly Action<FollowedRange, bool> _deliver;
    private long _heldFollows;

    /// <param name="deliver">Receives a range whose <see cref="FollowedRange.Held"/> change is due, and whether that is the last.</param>
    public FollowIndex(TurnMeter meter, Action<FollowedRange, bool> deliver)
    {
        (_meter, _deliver) = (meter, deliver);
        _find = _primitives.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>The followed keys and ranges of one primitive.</summary>
    private sealed class Primitive
    {
        public readonly Dictionary<byte[], FollowedRange> Keys = new(ByteKeyComparer.Instance);
        public readonly RangeTree Ranges = new();
    }

    /// <summary>Gets the position of the change that affected too many follows. Its follows lack that change and all later ones.</summary>
    public long? StoppedAt { get; private set; }

    public bool IsEmpty => _primitives.Count == 0;

    /// <summary>Lets changes find a follow. An index that still has it must not be used again.</summary>
    public void Add(RowFollow follow)
    {
        var wanted = follow.Range;
        _meter.Spend(Work.Change + wanted.Scope.Length + wanted.From.Length);
        if (!_primitives.TryGetValue(wanted.Scope, out var primitive))
            _primitives.Add(wanted.Scope, primitive = new Primitive());
        var range = wanted.IsKey ? primitive.Keys.GetValueOrDefault(wanted.From) : primitive.Ranges.FindEqual(wanted);
        if (range is null)
        {
            range = new FollowedRange(wanted.Scope, wanted.From, wanted.To);
            if (range.IsKey)
                primitive.Keys.Add(range.From, range);
            else
                primitive.Ranges.Add(range);
        }
        (follow.Index, follow.Range, follow.ListIndex) = (this, range, range.Follows.Count);
        range.Follows.Add(follow);
    }

    public void Remove(RowFollow follow)
    {
        var range = follow.Range;
        var last = range.Follows[^1];
        range.Follows[follow.ListIndex] = last;
        last.ListIndex = follow.ListIndex;
        (follow.Index, follow.ListIndex) = (null, -1);
        range.Follows.RemoveAt(range.Follows.Count - 1);
        _meter.Spend(range.Follows.Count > 0 ? Work.Visit : Work.Change);
        if (range.Follows.Count > 0)
            return;
        var primitive = _primitives[range.Scope];
        if (range.IsKey)
            primitive.Keys.Remove(range.From);
        else
            primitive.Ranges.Remove(range);
        if (primitive.Keys.Count + primitive.Ranges.Count == 0)
            _primitives.Remove(range.Scope);
    }

    /// <summary>Holds a change back in each of its ranges, and delivers the one that they held before.</summary>
    /// <param name="maxFollows">The number of follows that a version may affect. Beyond it, the index stops, and must get no further change.</param>
    public void Pass(in RowChange change, long maxFollows = long.MaxValue)
    {
        if (IsEmpty || change.Position is not { } position)
            return;
        Find(change, maxFollows);
        foreach (var range in _found)
            _heldFollows += range.Held < 0 ? range.Follows.Count : 0;
        if (_heldFollows > maxFollows)
        {
            StoppedAt = position;
            return;
        }
        foreach (var range in _found)
        {
            if (range.Held >= 0)
                _deliver(range, false);
            else
                _held.Add(range);
            range.Held = position;
        }
    }

    /// <summary>Delivers the changes that are held back, because their version is complete.</summary>
    public void CompleteVersion()
    {
        foreach (var range in _held)
        {
            _deliver(range, true);
            range.Held = -1;
        }
        _held.Clear();
        _heldFollows = 0;
    }

    /// <summary>Forgets the changes that are held back, and returns the position of the earliest.</summary>
    public long DropHeld()
    {
        long first = long.MaxValue;
        _meter.Spend((long)Work.Visit * _held.Count);
        foreach (var range in _held)
            (first, range.Held) = (Math.Min(first, range.Held), -1);
        _held.Clear();
        _heldFollows = 0;
        return first;
    }

    private void Find(in RowChange change, long max)
    {
        _found.Clear();
        _scope.Clear();
        _scope.Byte((byte)change.Kind);
        _scope.Bytes(change.Name);
        _meter.Spend(Work.Visit + change.Name.Length + change.Key.Length);
        if (!_find.TryGetValue(_scope.Written, out var primitive))
            return;
        if (primitive.Keys.Count > 0 && primitive.Keys.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(change.Key, out var row))
            _found.Add(row);
        long visited = primitive.Ranges.Visited;
        primitive.Ranges.FindContaining(change.Key, _found, max);
        _meter.Spend(Work.Visit * (primitive.Ranges.Visited - visited));
    }
}
