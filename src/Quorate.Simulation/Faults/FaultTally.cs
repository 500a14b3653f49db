using System.Text;

namespace Quorate.Simulation.Faults;

/// <summary>Counts injected faults by kind and phase. Use <see cref="Add(FaultTally)"/> to sum several runs.</summary>
internal sealed class FaultTally : IEquatable<FaultTally>
{
    private static readonly int PhaseCount = Enum.GetValues<FaultPhase>().Length;
    private readonly long[] _kinds = new long[Enum.GetValues<FaultKind>().Length];
    private readonly long[] _phases = new long[Enum.GetValues<FaultKind>().Length * PhaseCount];

    /// <summary>All kinds, in their order.</summary>
    public static IReadOnlyList<FaultKind> Kinds { get; } = Enum.GetValues<FaultKind>();

    /// <summary>Those of the kinds that count here (<see cref="IsInTotal"/>).</summary>
    public long Total
    {
        get
        {
            long total = 0;
            foreach (var kind in Kinds)
                if (IsInTotal(kind)) total += Of(kind);
            return total;
        }
    }

    public long this[FaultKind kind] => Of(kind);

    /// <summary>Not what befell single messages, which would drown the rest, and not what a machine or a client is from its beginning: those are counted by kind alone.</summary>
    public static bool IsInTotal(FaultKind kind) =>
        kind is not (FaultKind.MessageLost or FaultKind.MessageDelayed or FaultKind.MessageDoubled or FaultKind.MessageReordered or FaultKind.MessageOfEarlierLife
            or FaultKind.DiskSlow or FaultKind.ClockSkew or FaultKind.ClockDrift or FaultKind.CrowdOfWatches);

    public long Of(FaultKind kind) => _kinds[(int)kind];

    /// <summary>How often it struck while this went on; a fault that struck in two phases at once counts in both.</summary>
    public long Of(FaultKind kind, FaultPhase phase) => _phases[(int)kind * PhaseCount + (int)phase];

    /// <summary>"PowerCutOfAll" is "power cut of all".</summary>
    public static string NameOf(FaultKind kind)
    {
        var name = new StringBuilder();
        foreach (char c in kind.ToString())
        {
            if (char.IsAsciiLetterUpper(c) && name.Length > 0) name.Append(' ');
            name.Append(char.ToLowerInvariant(c));
        }
        return name.ToString();
    }

    public void Add(FaultTally other)
    {
        for (int i = 0; i < _kinds.Length; i++) _kinds[i] += other._kinds[i];
        for (int i = 0; i < _phases.Length; i++) _phases[i] += other._phases[i];
    }

    public bool Equals(FaultTally? other) => other is not null && _kinds.AsSpan().SequenceEqual(other._kinds) && _phases.AsSpan().SequenceEqual(other._phases);

    public override bool Equals(object? obj) => Equals(obj as FaultTally);

    public override int GetHashCode() => (int)Total;

    /// <param name="kind">What struck.</param>
    /// <param name="phases">A bit for each <see cref="FaultPhase"/> that went on.</param>
    internal void Struck(FaultKind kind, int phases)
    {
        _kinds[(int)kind]++;
        for (int phase = 0; phase < PhaseCount; phase++)
            if ((phases >> phase & 1) != 0) _phases[(int)kind * PhaseCount + phase]++;
    }
}
