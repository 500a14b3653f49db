using System.Text;

namespace Quorate.Simulation.Faults;

/// <summary>Counts injected faults by kind and phase. Use <see cref="Add(FaultTally)"/> to sum several runs.</summary>
internal sealed class FaultTally : IEquatable<FaultTally>
{
    private static readonly int PhaseCount = Enum.GetValues<FaultPhase>().Length;
    private readonly long[] _kinds = new long[Enum.GetValues<FaultKind>().Length];
    private readonly long[] _phases = new long[Enum.GetValues<FaultKind>().Length * PhaseCount];

    public static IReadOnlyList<FaultKind> Kinds { get; } = Enum.GetValues<FaultKind>();

    /// <summary>The number of faults of the kinds that <see cref="IsInTotal"/> selects.</summary>
    public long Total => Kinds.Where(IsInTotal).Sum(kind => Of(kind));

    public long this[FaultKind kind] => Of(kind);

    /// <summary>Excludes faults of single messages, which would dominate the total, and permanent traits of a machine or client.</summary>
    public static bool IsInTotal(FaultKind kind) =>
        kind
            is not (
                FaultKind.MessageLost
                or FaultKind.MessageDelayed
                or FaultKind.MessageDoubled
                or FaultKind.MessageReordered
                or FaultKind.MessageOfEarlierLife
                or FaultKind.DiskSlow
                or FaultKind.ClockSkew
                or FaultKind.ClockDrift
                or FaultKind.CrowdOfWatches
            );

    public long Of(FaultKind kind) => _kinds[(int)kind];

    /// <summary>Returns the count in one phase. A fault counts in every phase that was active.</summary>
    public long Of(FaultKind kind, FaultPhase phase) => _phases[(int)kind * PhaseCount + (int)phase];

    /// <summary>Converts a kind to words, for example "PowerCutOfAll" to "power cut of all".</summary>
    public static string NameOf(FaultKind kind)
    {
        var name = new StringBuilder();
        foreach (char c in kind.ToString())
        {
            if (char.IsAsciiLetterUpper(c) && name.Length > 0)
                name.Append(' ');
            name.Append(char.ToLowerInvariant(c));
        }
        return name.ToString();
    }

    public void Add(FaultTally other)
    {
        for (int i = 0; i < _kinds.Length; i++)
            _kinds[i] += other._kinds[i];
        for (int i = 0; i < _phases.Length; i++)
            _phases[i] += other._phases[i];
    }

    public bool Equals(FaultTally? other) =>
        other is not null && _kinds.AsSpan().SequenceEqual(other._kinds) && _phases.AsSpan().SequenceEqual(other._phases);

    public override bool Equals(object? obj) => Equals(obj as FaultTally);

    public override int GetHashCode() => (int)Total;

    /// <summary>Counts a fault. <paramref name="phases"/> has one bit per active <see cref="FaultPhase"/>.</summary>
    internal void Struck(FaultKind kind, int phases)
    {
        _kinds[(int)kind]++;
        for (int phase = 0; phase < PhaseCount; phase++)
            if ((phases >> phase & 1) != 0)
                _phases[(int)kind * PhaseCount + phase]++;
    }
}
