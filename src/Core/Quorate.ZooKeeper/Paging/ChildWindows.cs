using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Shares one <see cref="ChildWindow"/> among all readers of a page of children. The windows affect no output of the member, so the flight
/// recorder does not need the reads that create them.
/// </summary>
internal sealed class ChildWindows(DataTree tree)
{
    public const int MaxWindows = 32;
    public const long IdleMicros = 15_000_000;

    /// <summary>The budget of all scans in one turn, which suffices for about 13,000 children with short names.</summary>
    private const long BudgetPerTurn = 1024 * 1024;

    /// <summary>
    /// The budget for keeping all windows current in one turn. Beyond it, a window is dropped, and its next reader scans again. The meter
    /// must not count this work, because a replay does not have the windows.
    /// </summary>
    private const long EventBudgetPerTurn = 8 * BudgetPerTurn;

    /// <summary>The windows, from the least to the most recently used.</summary>
    private readonly List<ChildWindow> _windows = [];
    private long _turn = -1,
        _budget,
        _eventTurn = -1,
        _eventBudget;

    public int Count => _windows.Count;

    /// <summary>Gets the window of a query whose parent exists, or null if its scan needs another turn.</summary>
    /// <param name="pageSize">The number of names below which the children are scanned again; 0 to accept any number.</param>
    public ChildWindow? TryRead(ChildQuery query, int pageSize, long nowMicros)
    {
        if (_turn != nowMicros)
            (_turn, _budget) = (nowMicros, BudgetPerTurn);
        var window = _windows.Find(known => known.Query.IsSameAs(query));
        if (window is not null)
            _windows.Remove(window);
        else if (_windows.Count == MaxWindows)
            _windows.RemoveAt(0);
        if (window is null || window.IsDrained(pageSize))
            window = new ChildWindow(tree, query);
        _windows.Add(window);
        window.UsedAt = nowMicros;
        return window.Scan(ref _budget) ? window : null;
    }

    public void Event(int type, ReadOnlySpan<byte> path)
    {
        if (_windows.Count == 0 || type is not (TreeEvent.Created or TreeEvent.Deleted))
            return;
        var parent = TreePaths.EventParent(path);
        if (_eventTurn != tree.Meter.Turn)
            (_eventTurn, _eventBudget) = (tree.Meter.Turn, EventBudgetPerTurn);
        for (int i = _windows.Count - 1; i >= 0; i--)
        {
            if (!parent.SequenceEqual(_windows[i].Query.Parent))
                continue;
            if (_eventBudget < 0)
                _windows.RemoveAt(i);
            else
                _eventBudget -= _windows[i].Update(TreePaths.Name(path), exists: type == TreeEvent.Created);
        }
    }

    public void Removing(int row)
    {
        foreach (var window in _windows)
            window.Removing(row);
    }

    public void DropIdle(long nowMicros)
    {
        while (_windows.Count > 0 && nowMicros - _windows[0].UsedAt > IdleMicros)
            _windows.RemoveAt(0);
    }

    /// <summary>Drops all windows, because the tree may be replaced without events.</summary>
    public void Clear() => _windows.Clear();
}
