using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Forwards tree changes to the long responses in progress on all connections. A change to a row that none needs costs one lookup.
/// </summary>
internal sealed class LongAnswers(DataTree tree)
{
    private readonly HashSet<LongAnswer> _all = [];
    private readonly List<LongAnswer> _deleteObservers = [];
    private readonly RowChanges _changes = new(tree);

    public int Count => _all.Count;

    public void Add(LongAnswer answer)
    {
        _all.Add(answer);
        answer.Observe(_changes);
        if (answer.ObservesAllDeletes)
            _deleteObservers.Add(answer);
    }

    public void Remove(LongAnswer answer)
    {
        if (!_all.Remove(answer))
            return;
        if (answer.ObservesAllDeletes)
            _deleteObservers.Remove(answer);
        if (_all.Count == 0)
            _changes.Clear();
    }

    public void Changing(int row)
    {
        if (_all.Count > 0)
            _changes.Changing(row);
    }

    public void Removing(int row)
    {
        if (_all.Count == 0)
            return;
        _changes.Removing(row);
        tree.Meter.Spend((long)Work.Visit * _deleteObservers.Count);
        foreach (var answer in _deleteObservers)
            answer.Removing(tree, row);
    }
}
