namespace Quorate.Runtime.Groups;

/// <summary>
/// Frees the data of replicas that have ended, and then removes their empty logs from the journal (partitions.md §4.4). Every segment
/// begins with a record of each log, so a journal holds only a limited number of them.
/// </summary>
internal sealed class EndedReplicas(GroupStores stores, Func<int, bool> isWritten)
{
    private readonly SortedSet<int> _kept = [];
    private readonly SortedSet<int> _clearing = [];

    public void Add(int partition) => _kept.Add(partition);

    public bool Contains(int partition) => _kept.Contains(partition) || _clearing.Contains(partition);

    /// <summary>Continues with each replica whose end is durable. Returns true if it must be called again soon.</summary>
    public bool Poll()
    {
        foreach (int partition in _kept.Where(isWritten).ToArray())
        {
            stores.StoreOf(partition).Forget(partition);
            _kept.Remove(partition);
            _clearing.Add(partition);
        }
        foreach (int partition in _clearing.ToArray())
            if (stores.StoreOf(partition).TryClear(partition, out _))
                _clearing.Remove(partition);
        return _clearing.Count > 0;
    }
}
