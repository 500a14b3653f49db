namespace Quorate.Simulation.Typed.Queues;

/// <summary>
/// Checks queue items. LockExclusion and FencingGrows apply to each item as to a lock. ExactlyOnce: only one completion counts, and the
/// item is never delivered after it. NothingAcknowledgedLost: an added item remains until it is completed.
/// </summary>
internal sealed class ItemChecker(WorkStats stats)
{
    private readonly SortedDictionary<long, Item> _items = [];
    private readonly HolderChecker _holders = new();

    /// <summary>The known state of one item.</summary>
    private sealed class Item
    {
        public bool IsAdded,
            IsNever,
            IsDone,
            MayBeDone;
        public long Token;
    }

    public void Asked(long value) => _items.Add(value, new Item());

    public void Added(long value) => _items[value].IsAdded = true;

    /// <summary>Records that an item was refused and will never be in the queue.</summary>
    public void Never(long value)
    {
        _items[value].IsNever = true;
        if (_items[value].Token != 0)
            throw new BreachException("ExactlyOnce", $"item {value} was refused but also delivered");
    }

    /// <summary>Records that a client received an item.</summary>
    public void Given(long value, Holding holding)
    {
        if (!_items.TryGetValue(value, out var item) || item.IsNever)
            throw new BreachException("ExactlyOnce", $"{holding} received item {value}, which was never added");
        if (item.IsDone)
            throw new BreachException("ExactlyOnce", $"{holding} is given item {value}, which was completed");
        _holders.Granted((int)value, holding);
        if (item.Token != 0)
            stats.TakenOver++;
        item.Token = holding.Token;
        stats.Given++;
    }

    public void Over(long value, Holding holding) => _holders.Over((int)value, holding);

    /// <summary>Records that the completion of an item with this token was acknowledged.</summary>
    public void Completed(long value, long token)
    {
        var item = _items[value];
        if (item.IsDone)
            throw new BreachException("ExactlyOnce", $"item {value} is completed a second time, by 0x{token:x}");
        if (item.Token != token)
            throw new BreachException("ExactlyOnce", $"item {value} is completed by 0x{token:x}, and 0x{item.Token:x} got it later");
        item.IsDone = true;
        stats.Completed++;
    }

    public void MayBeCompleted(long value) => _items[value].MayBeDone = true;

    /// <summary>Checks a refused completion.</summary>
    public void Refused(long value, Holding holding)
    {
        if (holding.IsHeld() && !_items[value].MayBeDone)
            throw new BreachException("AnswersFit", $"{holding} holds item {value}, but its completion was refused");
    }

    public void Check()
    {
        foreach (var (value, item) in _items)
            if (item is { IsAdded: true, IsDone: false, MayBeDone: false })
                throw new BreachException("NothingAcknowledgedLost", $"item {value} was added but never completed");
    }
}
