using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Records why a replica keeps the changes of one primitive, and from which version on it has all of them.</summary>
internal sealed class PrimitiveHistory(ulong id, long since)
{
    public ulong Id { get; } = id;

    /// <summary>Gets or sets the version after which every change is available.</summary>
    public long Since { get; set; } = since;

    /// <summary>Gets or sets a version after which the primitive has not changed.</summary>
    public long LastChange { get; set; } = since;

    /// <summary>Gets or sets whether the primitive has an interest (watches.md §2).</summary>
    public bool HasInterest { get; set; }

    /// <summary>Gets or sets the versions whose changes a snapshot has omitted. Other replicas may have them (watches.md §4).</summary>
    public (long After, long Through) Omitted { get; set; }

    /// <summary>Gets or sets the number of follows at this member.</summary>
    public int Follows { get; set; }

    /// <summary>Gets or sets the number of sweeps since this member last needed the history.</summary>
    public int IdleSweeps { get; set; }

    /// <summary>Gets or sets the number of the last sweep that checked whether the interest must be renewed.</summary>
    public long CheckedInSweep { get; set; }

    /// <summary>Gets or sets the index in the list of <see cref="ChangeHistory"/>, or -1 after its removal.</summary>
    public int ListIndex { get; set; }

    /// <summary>Computes the id of a primitive. It is stored in rows, so it never changes.</summary>
    public static ulong IdOf(PrimitiveKind kind, ReadOnlySpan<byte> name) => Hash64.Of(name, Hash64.Mix(0, (ulong)kind));
}
