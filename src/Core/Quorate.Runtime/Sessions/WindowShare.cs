namespace Quorate.Runtime.Sessions;

/// <summary>
/// The capacity for numbered requests that all partitions of a member share (partitions.md §5). Each may use half of what the others leave,
/// so a partition without a leader, whose requests are never applied, cannot block the others.
/// </summary>
internal sealed class WindowShare
{
    /// <summary>Gets or sets the number of members of the whole cluster, which determines the capacity.</summary>
    public int Members { get; set; }

    /// <summary>Gets or sets the bytes that wait in all partitions of this member.</summary>
    public long Used { get; set; }

    /// <summary>Gets or sets the part of <see cref="Used"/> that waits in partitions which do not serve.</summary>
    public long Stalled { get; set; }
}
