using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>A client's subscription to every change in a range of rows.</summary>
internal sealed class RowFollow(ConnectionFollows client, long id, FollowedRange range, PrimitiveHistory history)
{
    public readonly ConnectionFollows Client = client;
    public readonly long Id = id;
    public readonly PrimitiveHistory History = history;
    public FollowedRange Range = range;

    /// <summary>What the client has asked for, until the member confirms the follow.</summary>
    public FollowRequest? Request;

    /// <summary>The index in <see cref="FollowedRange.Follows"/>, or -1 while the follow is suspended.</summary>
    public int ListIndex = -1;

    /// <summary>While the follow is late, the position of its first unsent change in <see cref="RecentChanges"/>.</summary>
    public long Next;

    public bool IsRemoved;
}

/// <summary>The version after which a follow asks to start, and what it has seen, if its client reports that.</summary>
internal sealed record FollowRequest(long Version, FollowOrigin? Origin);

/// <summary>A range of keys in one primitive, with the follows on exactly that range.</summary>
internal sealed class FollowedRange(byte[] scope, byte[] from, byte[] to) : ChangeRange(scope, from, to)
{
    public readonly List<RowFollow> Follows = [];

    /// <summary>
    /// The position of the newest change in the version that is being applied, or -1. It is held back until the next change or the end of
    /// the version, because only then is it known whether it is the last.
    /// </summary>
    public long Held = -1;
}

/// <summary>Indexes the follows of one partition by range. Follows on equal ranges share one <see cref="FollowedRange"/>.</summary>
internal sealed class RowFollows
{
    private readonly Dictionary<byte[], Primitive> _primitives = new(ByteKeyComparer.Instance);
    private readonly Dictionary<byte[], Primitive>.AlternateLookup<ReadOnlySpan<byte>> _find;
    private readonly ByteWriter _scope = new(256);
    private readonly ChangeHistory _history;

    public RowFollows(ChangeHistory history)
    {
        _history = history;
        _find = _primitives.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>The followed keys and ranges of one primitive.</summary>
    private sealed class Primitive
    {
        public readonly Dictionary<byte[], FollowedRange> Keys = new(ByteKeyComparer.Instance);
        public readonly RangeTree Ranges = new();
    }

    public int Count { get; private set; }

    /// <summary>Adds a follow, which changes find only after <see cref="Resume"/>.</summary>
    public RowFollow Add(ConnectionFollows client, long id, FollowedRange range, long applied)
    {
        Count++;
        return new RowFollow(client, id, range, _history.AddFollow(range.PrimitiveId, applied));
    }

    public void Remove(RowFollow follow)
    {
        if (follow.IsRemoved)
            return;
        follow.IsRemoved = true;
        Count--;
        _history.RemoveFollow(follow.History);
        Suspend(follow);
    }

    /// <summary>Lets changes find a follow that is new or has caught up.</summary>
    public void Resume(RowFollow follow)
    {
        var wanted = follow.Range;
        if (!_primitives.TryGetValue(wanted.Scope, out var primitive))
            _primitives.Add(wanted.Scope, primitive = new Primitive());
        var range = wanted.IsKey ? primitive.Keys.GetValueOrDefault(wanted.From) : primitive.Ranges.FindEqual(wanted);
        if (range is null)
        {
            range = wanted;
            if (range.IsKey)
                primitive.Keys.Add(range.From, range);
            else
                primitive.Ranges.Add(range);
        }
        follow.Range = range;
        follow.ListIndex = range.Follows.Count;
        range.Follows.Add(follow);
    }

    /// <summary>Hides a follow from changes. A late follow reads the recent changes instead, so it costs a change nothing.</summary>
    public void Suspend(RowFollow follow)
    {
        if (follow.ListIndex < 0)
            return;
        var range = follow.Range;
        var last = range.Follows[^1];
        range.Follows[follow.ListIndex] = last;
        last.ListIndex = follow.ListIndex;
        follow.ListIndex = -1;
        range.Follows.RemoveAt(range.Follows.Count - 1);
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

    /// <summary>Adds all ranges that contain the changed row to a list.</summary>
    public void Find(in RowChange change, List<FollowedRange> into)
    {
        if (Count == 0 || !_find.TryGetValue(Scope(change.Kind, change.Name), out var primitive))
            return;
        if (primitive.Keys.Count > 0 && primitive.Keys.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(change.Key, out var row))
            into.Add(row);
        primitive.Ranges.FindContaining(change.Key, into);
    }

    private ReadOnlySpan<byte> Scope(PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        _scope.Clear();
        _scope.Byte((byte)kind);
        _scope.Bytes(name);
        return _scope.Written;
    }
}
