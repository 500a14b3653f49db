namespace Quorate.Simulation.Explore;

/// <summary>The kinds of <see cref="Event"/>.</summary>
internal enum EventKind : byte
{
    Started,
    Appended,
    Delivered,
    Installed,
    Committed,
    Left,
    Leads,
    Recorded,
    Claimed,
    Told,
    Entered,
}

/// <summary>
/// An effect of a step that matters to the global invariants. Other is the preceding term for an appended entry, and the member's term for
/// a delivered entry.
/// </summary>
internal readonly record struct Event(EventKind Kind, long Index = 0, ulong Term = 0, ulong Other = 0, Entry Entry = default);

/// <summary>
/// The result of a step at one member: its new state, the messages it sent and the events to check. All states in which that member takes
/// the same step share it.
/// </summary>
internal sealed class NodeStep(ExploredNode after, InFlightMessage[] left, Event[] events)
{
    public ExploredNode After { get; } = after;
    public InFlightMessage[] Left { get; } = left;
    public Event[] Events { get; } = events;

    /// <summary>Whether the step changes the history.</summary>
    public bool Remembers { get; } =
        events.Any(e =>
            e.Kind
                is EventKind.Started
                    or EventKind.Appended
                    or EventKind.Delivered
                    or EventKind.Installed
                    or EventKind.Recorded
                    or EventKind.Claimed
                    or EventKind.Told
                    or EventKind.Entered
        );

    /// <summary>Whether the step's checks interact with other members' states, so that it must not be reordered.</summary>
    public bool Visible { get; } =
        events.Any(e =>
            e.Kind
                is EventKind.Delivered
                    or EventKind.Installed
                    or EventKind.Committed
                    or EventKind.Leads
                    or EventKind.Recorded
                    or EventKind.Told
                    or EventKind.Entered
        );

    /// <summary>Caches the history after this step for each history before it.</summary>
    public Dictionary<History, History> Histories { get; } = new(ReferenceEqualityComparer.Instance);
}

/// <summary>The past decisions that a protocol's global invariants depend on. It is immutable after its step has been checked.</summary>
internal abstract class History
{
    /// <summary>Adds the part that can still cause a violation, renaming members by <paramref name="names"/>.</summary>
    public abstract void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names);

    /// <summary>The highest position that a client may know. A read that starts now must see it.</summary>
    public abstract long Known { get; }
}
