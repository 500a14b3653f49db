using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// Gives the catalog what only its member knows. The catalog's commands run only at the leader and reads are not replicated, so members
/// need not agree on any of it.
/// </summary>
internal sealed class GroupChecks
{
    /// <summary>Explains why the members cannot carry out a command beside these groups, or returns <see langword="null"/>.</summary>
    public delegate string? Admission(GroupOperation operation, ByteReader arguments, IReadOnlyList<GroupRow> groups);

    /// <summary>Gets or sets the check of a command against the groups as all earlier commands leave them.</summary>
    public Admission Validate { get; set; } = static (_, _, _) => null;

    /// <summary>Gets or sets the choice of <see cref="GroupRow.Replicas"/> for a new group.</summary>
    public Func<GroupRow, int> ReplicasOf { get; set; } = static wanted => wanted.Replicas;

    /// <summary>Gets or sets the test of whether this member's settings declare a group.</summary>
    public Predicate<string> IsDeclared { get; set; } = static _ => false;

    /// <summary>Gets or sets the source of all groups, each with everything that this member knows to be wrong with it.</summary>
    public Func<IReadOnlyList<GroupRow>> WithHealth { get; set; } = static () => [];
}
