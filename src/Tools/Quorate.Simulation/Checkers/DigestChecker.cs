using System.Runtime.InteropServices;

namespace Quorate.Simulation.Checkers;

/// <summary>Checks ReplicasEqual: two replicas that have applied the same index have the same state.</summary>
internal sealed class DigestChecker
{
    private readonly Dictionary<long, (ulong Digest, int Member)> _seen = [];
    private readonly Dictionary<long, (ulong Term, uint Checksum, int Member)> _entries = [];

    /// <summary>Gets or sets a value indicating whether a test has made replicas differ on purpose (history.md).</summary>
    public bool AllowsConflicts { get; set; }

    /// <summary>Gets or sets a value indicating whether a member may lie about its history. The replicas must still be equal.</summary>
    public bool AllowsFalseReports { get; set; }

    /// <summary>Checks StateMachineSafety: no two replicas apply different entries at the same index.</summary>
    public void Applied(long index, ulong term, uint checksum, int member)
    {
        ref var other = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, index, out bool isKnown);
        if (!isKnown)
            other = (term, checksum, member);
        else if (!AllowsConflicts && (other.Term != term || other.Checksum != checksum))
            throw new BreachException(
                "StateMachineSafety",
                $"n{member} applies ({term}, {checksum:x8}) at {index}, where n{other.Member} applied ({other.Term}, {other.Checksum:x8})"
            );
    }

    /// <summary>Discards the history, because a new cluster reuses the same indexes.</summary>
    public void Reset()
    {
        _seen.Clear();
        _entries.Clear();
    }

    public void At(long index, ulong digest, int member)
    {
        ref var other = ref CollectionsMarshal.GetValueRefOrAddDefault(_seen, index, out bool isKnown);
        if (!isKnown)
            other = (digest, member);
        else if (!AllowsConflicts && other.Digest != digest)
            throw new BreachException("ReplicasEqual", $"n{other.Member} and n{member} differ at index {index}");
    }
}
