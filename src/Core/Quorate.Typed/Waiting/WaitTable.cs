namespace Quorate.Typed;

/// <summary>A request in a <see cref="WaitTable"/>.</summary>
internal abstract class WaitingRequest
{
    /// <summary>Gets or sets the time at which it is due even without a release. It must not change while the request waits.</summary>
    public long Deadline { get; protected set; }

    /// <summary>Gets the position that was passed to the release that made it due, or null if it has timed out.</summary>
    public long? ReleasedAt { get; internal set; }

    public bool IsWaiting => Place is not null;

    internal long Sequence { get; set; }
    internal LinkedListNode<WaitingRequest>? Place { get; set; }
}

/// <summary>
/// Holds requests that wait for a key to be released, or for their deadline. Waiting requests cost nothing per turn, and a release takes
/// constant time, so the caller can answer the due ones at the pace of the meter.
/// </summary>
internal sealed class WaitTable(TurnMeter meter)
{
    private static readonly Comparer<WaitingRequest> s_byDeadline = Comparer<WaitingRequest>.Create(
        static (a, b) => (a.Deadline, a.Sequence).CompareTo((b.Deadline, b.Sequence))
    );

    private readonly Dictionary<byte[], Group> _byKey = new(ByteKeyComparer.Instance);
    private readonly SortedSet<WaitingRequest> _byDeadline = new(s_byDeadline);
    private readonly Queue<Group> _released = new();
    private long _sequence;

    /// <summary>The requests that wait for one key, in order of arrival.</summary>
    private sealed class Group(byte[] key) : LinkedList<WaitingRequest>
    {
        public byte[] Key => key;
        public long? ReleasedAt { get; set; }
    }

    public int Count => _byDeadline.Count;

    public long NextWake =>
        Count == 0 ? Instant.Never
        : _released.Count > 0 ? 0
        : _byDeadline.Min!.Deadline;

    /// <summary>Adds a request. The table keeps the key, which must not change.</summary>
    public void Add(WaitingRequest request, byte[] key)
    {
        meter.Spend(Work.Change + key.Length);
        if (!_byKey.TryGetValue(key, out var group))
            _byKey.Add(key, group = new(key));
        request.Sequence = ++_sequence;
        request.Place = group.AddLast(request);
        _byDeadline.Add(request);
    }

    public void Remove(WaitingRequest request)
    {
        meter.Spend(Work.Change);
        var group = (Group)request.Place!.List!;
        group.Remove(request.Place);
        request.Place = null;
        _byDeadline.Remove(request);
        if (group is { Count: 0, ReleasedAt: null })
            _byKey.Remove(group.Key);
        if (Count == 0)
            Reset();
    }

    /// <summary>Makes the requests that now wait for a key due.</summary>
    public void Release(ReadOnlySpan<byte> key, long position = 0)
    {
        if (_byKey.Count == 0)
            return;
        meter.Spend(Work.Lookup + key.Length);
        if (!_byKey.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out _, out var group))
            return;
        group.ReleasedAt = position;
        _released.Enqueue(group);
    }

    public void ReleaseAll(long position)
    {
        foreach (var request in _byDeadline)
            Release(((Group)request.Place!.List!).Key, position);
    }

    /// <summary>Gets the request that has been due the longest, without removing it. Released requests come first.</summary>
    public WaitingRequest? NextDue(long nowMicros)
    {
        while (_released.TryPeek(out var emptied) && emptied.Count == 0)
            _released.Dequeue();
        _released.TryPeek(out var group);
        var request = group?.First!.Value ?? (Count > 0 && _byDeadline.Min!.Deadline <= nowMicros ? _byDeadline.Min : null);
        request?.ReleasedAt = group?.ReleasedAt;
        return request;
    }

    /// <summary>Returns the memory that a large number of requests has left.</summary>
    private void Reset()
    {
        _released.Clear();
        if (_byKey.Capacity + _released.Capacity < 1_024)
            return;
        _byKey.TrimExcess();
        _released.TrimExcess();
    }
}
