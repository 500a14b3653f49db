namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks ReplicasEqual through the client API: in an idle cluster, after a sync, all members return the same nodes, stats and data.
/// </summary>
internal sealed class TreeChecker
{
    private SortedDictionary<string, string>? _first;
    private int _member;

    /// <summary>The number of nodes in the first member's tree.</summary>
    public int Nodes => _first?.Count ?? 0;

    public void Saw(int member, SortedDictionary<string, string> tree)
    {
        if (_first is null)
        {
            (_first, _member) = (tree, member);
            return;
        }
        foreach (var (path, shown) in _first)
        {
            if (!tree.TryGetValue(path, out string? other))
                throw new BreachException("ReplicasEqual", $"member {_member} shows {path}, and member {member} does not");
            if (shown != other)
                throw new BreachException("ReplicasEqual", $"member {_member} shows {path} as {shown}, and member {member} as {other}");
        }
        foreach (string path in tree.Keys)
            if (!_first.ContainsKey(path))
                throw new BreachException("ReplicasEqual", $"member {member} shows {path}, and member {_member} does not");
    }
}
