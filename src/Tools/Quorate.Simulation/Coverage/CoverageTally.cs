using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Coverage;

/// <summary>Counts how many seeds reached each rule, message and fault. This type is not thread-safe.</summary>
internal sealed class CoverageTally
{
    private readonly int[] _faults = new int[FaultTally.Kinds.Count];
    private int[] _pairs = [],
        _answers = []; // sized for the first seed, because a tally covers one protocol

    /// <summary>The number of (message, role) pairs seen so far. Builds without rule coverage show it as their progress.</summary>
    public int Reached { get; private set; }

    public int Pairs => Classifier is null ? 0 : (Classifier.Names.Count - 1) * MessageCoverage.Roles;

    /// <summary>The classifier of the protocol, or null if no messages were recorded.</summary>
    public MessageClassifier? Classifier { get; private set; }

    public long Seeds { get; private set; }

    public FaultTally Faults { get; } = new();

    public int SeedsOf(FaultKind kind) => _faults[(int)kind];

    public void Add(SimOutcome outcome)
    {
        Seeds++;
        Faults.Add(outcome.FaultsByKind);
        foreach (var kind in FaultTally.Kinds)
            if (outcome.FaultsByKind[kind] > 0)
                _faults[(int)kind]++;
#if MUTANTS
        if (outcome.Rules is { Count: > 0 } rules)
            for (int i = 0; i < _rules.Length; i++)
                if ((rules[i >> 6] >> (i & 63) & 1) != 0)
                    _rules[i]++;
#endif
        if (outcome.Seen is not { } seen)
            return;
        int kinds = seen.Classifier.Names.Count;
        if (Classifier is null)
        {
            Classifier = seen.Classifier;
            _pairs = new int[kinds * MessageCoverage.Roles];
            _answers = new int[kinds * MessageCoverage.Roles * kinds];
        }
        for (int kind = 1; kind < kinds; kind++)
        {
            for (int role = 0; role < MessageCoverage.Roles; role++)
            {
                bool any = false;
                for (int answer = 0; answer < kinds; answer++)
                {
                    if (!seen.Has(kind, (Role)role, answer))
                        continue;
                    any = true;
                    _answers[(kind * MessageCoverage.Roles + role) * kinds + answer]++;
                }
                if (any && _pairs[kind * MessageCoverage.Roles + role]++ == 0)
                    Reached++;
            }
        }
    }

    public int SeedsOf(int message, Role role) => _pairs[message * MessageCoverage.Roles + (int)role];

    public int SeedsOf(int message, Role role, int answer) =>
        _answers[(message * MessageCoverage.Roles + (int)role) * Classifier!.Names.Count + answer];

#if MUTANTS
    private readonly int[] _rules = new int[Enum.GetValues<Rule>().Length];

    public int SeedsOf(Rule rule) => _rules[(int)rule];
#endif
}
