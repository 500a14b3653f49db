namespace Quorate;

/// <summary>Describes when an entry of a map expires. Both times are <see langword="null"/> if the entry has no time to live.</summary>
/// <param name="TimeToLive">The time to live that was set. A write that keeps it starts it again.</param>
/// <param name="Remaining">
/// An estimate of the time until the entry is removed, which can be about a second too long. To act only if the entry still exists, make
/// the write depend on its version.
/// </param>
public sealed record EntryExpiry(TimeSpan? TimeToLive, TimeSpan? Remaining);
