namespace Quorate.Protocols.Paxos;

/// <summary>The last vote that one acceptor reported in its promise.</summary>
internal readonly record struct PromiseGiven(ReplicaId From, Ballot Accepted, Payload Value);

/// <summary>
/// Collects the promises of distinct acceptors for one ballot and selects the value to propose: the one with the highest reported ballot,
/// regardless of how many report a lower one (PMS §2.2, P2c). Paxos and CASPaxos share this rule.
/// </summary>
internal sealed class PromiseTally
{
    private readonly List<PromiseGiven> _given = [];

    public int Count => _given.Count;

    public IReadOnlyList<PromiseGiven> Given => _given;

    /// <summary>Gets the highest accepted ballot reported. If there is none, the proposer may propose any value.</summary>
    public Ballot Highest { get; private set; }

    /// <summary>Gets the value accepted in that ballot.</summary>
    public Payload Value { get; private set; } = Payload.Empty;

    /// <summary>Adds a promise, or returns false if this acceptor was already counted.</summary>
    public bool Add(ReplicaId from, Ballot accepted, in Payload value)
    {
        foreach (var g in _given)
        {
            bool isRepeated = g.From == from;
            Mutants.Swap(Mutant.PaxosMessagesCounted, ref isRepeated, false);
            if (isRepeated)
                return false;
        }
        int at = 0;
        while (at < _given.Count && _given[at].From <= from)
            at++;
        _given.Insert(at, new PromiseGiven(from, accepted, value));
        if (accepted > Highest)
        {
            Highest = accepted;
            Value = value;
        }
#if MUTANTS
        if (Mutants.On(Mutant.PaxosValueByCount))
            CountValues();
#endif
        return true;
    }

    public PromiseTally Copy()
    {
        var copy = new PromiseTally { Highest = Highest, Value = Value };
        copy._given.AddRange(_given);
        return copy;
    }

    public void AddTo(ref Fingerprint print)
    {
        print.Add(_given.Count);
        foreach (var g in _given)
        {
            print.Add((ulong)g.From.Value);
            print.Add(g.Accepted.Number);
            print.Add((ulong)g.Value.Checksum);
        }
    }

#if MUTANTS
    /// <summary>Implements planted bug 5 of paxos.md: selects the most frequent value instead of the highest ballot's.</summary>
    private void CountValues()
    {
        int max = 0;
        foreach (var g in _given)
        {
            int same = _given.FindAll(o => o.Accepted == g.Accepted).Count;
            if (g.Accepted.IsNone || same <= max)
                continue;
            max = same;
            Highest = g.Accepted;
            Value = g.Value;
        }
    }
#endif
}
