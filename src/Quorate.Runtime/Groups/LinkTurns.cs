using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Partitions whose entries wait for a full link send in turns, and those with clients first (partitions.md §5). In the order of their
/// numbers the first one would fill the link until it has caught up, and a member would hang up on the clients of the last one.
/// </summary>
/// <param name="mostFetched">The most messages to one peer, of all partitions, whose entries are read ahead from the disk.</param>
internal sealed class LinkTurns(int mostFetched)
{
    private readonly List<Partition> _line = [], _sent = [];
    private int _passed; // so often those without clients came last

    /// <summary>It has had its turn in the member's, and has entries left.</summary>
    public void Join(Partition partition)
    {
        if (!_line.Contains(partition)) _line.Add(partition);
    }

    public void Leave(Partition partition) => _line.Remove(partition);

    /// <summary>Decides whether a partition may read the entries of one more message to a peer.</summary>
    public bool MayRead(DelayedSends sends, ReplicaId to)
    {
        int fetched = sends.FetchedFor(to);
        foreach (var partition in _line)
            if (partition.Broken is null && partition.Host!.Sends != sends) fetched += partition.Host.Sends.FetchedFor(to);
        return fetched < mostFetched;
    }

    /// <summary>Before any partition has its turn: so the room that a link has again is not the first one's.</summary>
    public void Pump()
    {
#if MUTANTS
        if (Mutants.On(Mutant.EntriesByNumber)) return;
#endif
        _line.RemoveAll(static p => p.Broken is not null || !p.Host!.HasDelayed);
        if (_line.Count < 2) return;
        bool areClientsFirst = _passed < Limits.PressingInARow;
        Send(pressing: areClientsFirst);
        Send(pressing: !areClientsFirst);
        if (_sent.Count == 0) return;
        _passed = areClientsFirst ? _passed + 1 : 0;
        foreach (var partition in _sent) _line.Remove(partition);
        _line.AddRange(_sent);
        _sent.Clear();
    }

    private void Send(bool pressing)
    {
        foreach (var partition in _line)
            if (partition.Host!.IsPressing == pressing && partition.Within(0, static (p, _) => p.Host!.SendDelayed(), false))
                _sent.Add(partition);
    }
}
