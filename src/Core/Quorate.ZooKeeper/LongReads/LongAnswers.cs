using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Forwards tree changes to the long responses in progress on all connections. A change to a row that none needs costs one lookup.
/// </summary>
internal sealed class LongAnswers(DataTree tree, OutputBacklog backlog)
{
    private readonly HashSet<LongAnswer> _all = [];
    private readonly Dictionary<long, List<LongAnswer>> _bySession = [];
    private readonly RowChanges _changes = new(tree, backlog);

    public int Count => _all.Count;

    public void Add(LongAnswer answer)
    {
        _all.Add(answer);
        answer.Observe(_changes);
        if (answer.ObservedSession is { } session && !_bySession.TryAdd(session, [answer]))
            _bySession[session].Add(answer);
    }

    public void Remove(LongAnswer answer)
    {
        if (!_all.Remove(answer))
            return;
        if (answer.ObservedSession is { } session && _bySession[session].Remove(answer) && _bySession[session].Count == 0)
            _bySession.Remove(session);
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
        if (_bySession.Count == 0 || !NodeOwner.IsSession(tree.OwnerOf(row)))
            return;
        Notify(tree.OwnerOf(row), row);
        Notify(LongAnswer.AllSessions, row);
    }

    private void Notify(long session, int row)
    {
        if (!_bySession.TryGetValue(session, out var answers))
            return;
        tree.Meter.Spend((long)Work.Visit * answers.Count);
        foreach (var answer in answers)
            answer.Removing(tree, row);
    }
}
