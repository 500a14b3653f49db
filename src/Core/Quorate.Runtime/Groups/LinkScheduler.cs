using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Shares a congested link between partitions in round-robin order, preferring those with clients (partitions.md §5). In a fixed order, the
/// first partition would fill the link until it had caught up, and the clients of the last one would be disconnected.
/// </summary>
/// <param name="maxFetched">The most messages to one peer, of all partitions, whose entries are read ahead from the disk.</param>
internal sealed class LinkScheduler(int maxFetched)
{
    private readonly List<Partition> _waiting = [];
    private readonly List<Partition> _sent = [];
    private int _passed; // consecutive rounds in which partitions without clients came last

    /// <summary>Queues a partition that has unsent entries after its turn.</summary>
    public void Join(Partition partition)
    {
        if (!_waiting.Contains(partition))
            _waiting.Add(partition);
    }

    public void Leave(Partition partition) => _waiting.Remove(partition);

    /// <summary>Decides whether a partition may read the entries of one more message to a peer.</summary>
    public bool MayRead(DelayedSends sends, ReplicaId to)
    {
        int fetched = sends.FetchedFor(to);
        foreach (var partition in _waiting)
            if (partition.Failure is null && partition.Host!.Sends != sends)
                fetched += partition.Host.Sends.FetchedFor(to);
        return fetched < maxFetched;
    }

    /// <summary>
    /// Sends queued entries. It runs before any partition is polled, so that the first one cannot take all the free capacity.
    /// </summary>
    public void Poll()
    {
#if MUTANTS
        if (Mutants.On(Mutant.EntriesByNumber))
            return;
#endif
        _waiting.RemoveAll(static p => p.Failure is not null || !p.Host!.HasDelayed);
        if (_waiting.Count < 2)
            return;
        bool areClientsFirst = _passed < Limits.MaxConsecutivePriorityTurns;
        Send(pressing: areClientsFirst);
        Send(pressing: !areClientsFirst);
        if (_sent.Count == 0)
            return;
        _passed = areClientsFirst ? _passed + 1 : 0;
        foreach (var partition in _sent)
            _waiting.Remove(partition);
        _waiting.AddRange(_sent);
        _sent.Clear();
    }

    private void Send(bool pressing)
    {
        foreach (var partition in _waiting)
            if (partition.Host!.IsPressing == pressing && partition.Guarded(0, static (p, _) => p.Host!.SendDelayed(), false))
                _sent.Add(partition);
    }
}
