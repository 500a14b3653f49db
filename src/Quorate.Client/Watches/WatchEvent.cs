namespace Quorate;

/// <summary>Specifies what a <see cref="WatchEvent{T}"/> reports.</summary>
public enum WatchEventKind
{
    /// <summary>An entry that exists, or a change. <see cref="WatchEvent{T}.Change"/> describes it.</summary>
    Change,

    /// <summary>All existing entries have been reported. Every change follows, until the next <see cref="Gap"/>.</summary>
    Synchronized,

    /// <summary>The position has advanced without a change. Storing it keeps a watch of rarely changed keys resumable.</summary>
    Progress,

    /// <summary>
    /// Changes may have been missed. Discard the state that you derived from earlier events, because the watch reports all existing entries
    /// again. <see cref="WatchEvent{T}.GapReason"/> gives the cause.
    /// </summary>
    Gap,
}

/// <summary>Specifies why a watch has a gap.</summary>
public enum WatchGapReason
{
    /// <summary>The event is not a gap.</summary>
    None,

    /// <summary>The members do not have the changes that follow the position.</summary>
    HistoryUnavailable,

    /// <summary>The cluster was restored, recovered or wiped. Changes that were reported earlier may have been undone.</summary>
    DataReplaced,
}

/// <summary>Represents an event of a watch that delivers every change or reports a gap.</summary>
/// <typeparam name="T">The type that describes a change.</typeparam>
/// <param name="Kind">What the event reports.</param>
/// <param name="Change">The change if the kind is <see cref="WatchEventKind.Change"/>, and otherwise the default value.</param>
/// <param name="Position">The position after this event. Store it when you have processed the event.</param>
public sealed record WatchEvent<T>(WatchEventKind Kind, T? Change, WatchPosition Position)
{
    /// <summary>Gets the cause of a <see cref="WatchEventKind.Gap"/>.</summary>
    public WatchGapReason GapReason { get; init; }

    internal static WatchEvent<T> Gap(WatchGapReason reason, WatchPosition position) =>
        new(WatchEventKind.Gap, default, position) { GapReason = reason };
}
