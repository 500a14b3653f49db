namespace Quorate.Protocols.Paxos;

/// <summary>
/// The distinct acceptors that replied in one phase of a ballot (paxos.md, bug 6'). They are sorted so that equal tallies have equal
/// fingerprints.
/// </summary>
internal sealed class VoteTally
{
    private readonly List<ReplicaId> _from = [];

    public int Count => _from.Count;

    public bool Contains(ReplicaId id) => _from.Contains(id);

    public void Add(ReplicaId from)
    {
        bool isRepeated = _from.Contains(from);
        Mutants.Swap(Mutant.PaxosMessagesCounted, ref isRepeated, false);
        if (isRepeated)
            return;
        int at = 0;
        while (at < _from.Count && _from[at] < from)
            at++;
        _from.Insert(at, from);
    }

    public void Clear() => _from.Clear();

    public VoteTally Copy()
    {
        var copy = new VoteTally();
        copy._from.AddRange(_from);
        return copy;
    }

    public void AddTo(ref Fingerprint print)
    {
        print.Add(_from.Count);
        foreach (var id in _from)
            print.Add((ulong)id.Value);
    }
}
