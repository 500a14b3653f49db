namespace Quorate.Runtime.Sessions;

/// <summary>
/// The room for numbered requests is the member's, whatever the number of its partitions (partitions.md §5). Each may take half of what
/// the others leave, so that one without a leader, whose numbers are never applied, stops nobody else.
/// </summary>
internal sealed class WindowShare
{
    /// <summary>Bytes that wait in all partitions of this member.</summary>
    public long Used { get; set; }

    /// <summary>Gets or sets the part of <see cref="Used"/> that waits in partitions which do not serve.</summary>
    public long Stalled { get; set; }
}
