namespace Quorate.Primitives.Tree;

/// <summary>
/// Links nodes by owner through their side records: one list for each session's ephemerals, one for containers, one for TTL nodes.
/// </summary>
internal sealed class OwnedLists(StructPool<NodeSide> sides, StructPool<NodeRow> rows)
{
    private readonly Dictionary<long, Ends> _sessions = [];
    private Ends _containers;
    private Ends _ttls;

    // The next node of the sweep, which stays valid while nodes change, and whether the TTL nodes have yet to follow.
    private int _swept;
    private bool _sweepsContainers;

    public int Sessions => _sessions.Count;

    public int FirstContainer => _containers.First;

    public int FirstTtl => _ttls.First;

    public int First(long session) => _sessions.TryGetValue(session, out var ends) ? ends.First : 0;

    public int Count(long session) => _sessions.TryGetValue(session, out var ends) ? ends.Count : 0;

    public int Next(int node) => sides[rows[node].Side].OwnedNext;

    public void BeginSweep() => (_swept, _sweepsContainers) = (FirstContainer, true);

    /// <summary>Returns the next container, then the next TTL node, and finally 0.</summary>
    public int NextToSweep()
    {
        if (_swept == 0 && _sweepsContainers)
            (_swept, _sweepsContainers) = (FirstTtl, false);
        int node = _swept;
        if (node != 0)
            _swept = Next(node);
        return node;
    }

    /// <summary>Appends the node, so that a list is in the order of creation.</summary>
    public void Add(long owner, int side, int node)
    {
        var ends = EndsOf(owner);
        sides[side].OwnedPrevious = ends.Last;
        sides[side].OwnedNext = 0;
        if (ends.Last != 0)
            sides[rows[ends.Last].Side].OwnedNext = node;
        else
            ends.First = node;
        ends.Last = node;
        ends.Count++;
        Set(owner, ends);
    }

    public void Remove(long owner, int node)
    {
        if (node == _swept)
            _swept = Next(node);
        var ends = EndsOf(owner);
        ref var side = ref sides[rows[node].Side];
        if (side.OwnedPrevious != 0)
            sides[rows[side.OwnedPrevious].Side].OwnedNext = side.OwnedNext;
        else
            ends.First = side.OwnedNext;
        if (side.OwnedNext != 0)
            sides[rows[side.OwnedNext].Side].OwnedPrevious = side.OwnedPrevious;
        else
            ends.Last = side.OwnedPrevious;
        ends.Count--;
        Set(owner, ends);
    }

    /// <summary>Links a node that got another row number, at the same place in its list.</summary>
    public void Renumber(long owner, int before, int node)
    {
        if (before == _swept)
            _swept = node;
        var ends = EndsOf(owner);
        ref var side = ref sides[rows[node].Side];
        if (side.OwnedPrevious != 0)
            sides[rows[side.OwnedPrevious].Side].OwnedNext = node;
        else
            ends.First = node;
        if (side.OwnedNext != 0)
            sides[rows[side.OwnedNext].Side].OwnedPrevious = node;
        else
            ends.Last = node;
        Set(owner, ends);
    }

    public void Clear()
    {
        _sessions.Clear();
        _containers = _ttls = default;
        _swept = 0;
    }

    private Ends EndsOf(long owner) =>
        owner == NodeOwner.Container ? _containers
        : NodeOwner.IsTtl(owner) ? _ttls
        : _sessions.TryGetValue(owner, out var ends) ? ends
        : default;

    private void Set(long owner, in Ends ends)
    {
        if (owner == NodeOwner.Container)
            _containers = ends;
        else if (NodeOwner.IsTtl(owner))
            _ttls = ends;
        else if (ends.Count == 0)
            _sessions.Remove(owner);
        else
            _sessions[owner] = ends;
    }

    /// <summary>The head, tail and length of one list.</summary>
    private struct Ends
    {
        public int First;
        public int Last;
        public int Count;
    }
}
