using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Forwards tree changes to the long responses in progress on all connections. A change to a row that none needs costs one lookup.
/// </summary>
internal sealed class LongAnswers(DataTree tree)
{
    private readonly List<LongAnswer> _all = [];
    private readonly RowSet _needed = new();
    private int _deleteObservers;

    public int Count => _all.Count;

    public void Add(LongAnswer answer)
    {
        _all.Add(answer);
        answer.AddNeededRows(_needed);
        if (answer.ObservesAllDeletes)
            _deleteObservers++;
    }

    public void Remove(LongAnswer answer)
    {
        if (!_all.Remove(answer))
            return;
        if (answer.ObservesAllDeletes)
            _deleteObservers--;
        if (_all.Count == 0)
            _needed.Clear();
    }

    public void Changing(int row)
    {
        if (_all.Count == 0 || !_needed.Contains(row))
            return;
        foreach (var answer in _all)
            answer.Changing(tree, row);
    }

    public void Removing(int row)
    {
        if (_all.Count == 0 || (_deleteObservers == 0 && !_needed.Contains(row) && !_needed.Contains(tree.ParentOf(row))))
            return;
        foreach (var answer in _all)
            answer.Removing(tree, row);
    }
}
