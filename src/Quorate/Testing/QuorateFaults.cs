namespace Quorate;

/// <summary>Specifies the rare events that <see cref="QuorateInMemory.RunWithFaultsAsync"/> causes.</summary>
[Flags]
public enum QuorateFaults
{
    /// <summary>No fault.</summary>
    None = 0,

    /// <summary>The callback of a transaction or of <c>UpdateAsync</c> runs again, as after a conflict with another client.</summary>
    RepeatedCallback = 1,

    /// <summary>A worker fails an attempt, or loses its item before the completion, and the item is delivered again.</summary>
    RepeatedDelivery = 2,

    /// <summary>A write takes effect, but throws <see cref="QuorateOutcomeUnknownException"/>.</summary>
    UnknownApplied = 4,

    /// <summary>A write has no effect, and throws <see cref="QuorateOutcomeUnknownException"/>.</summary>
    UnknownNotApplied = 8,

    /// <summary>A holder pauses and loses its locks, permits, leaderships and registrations. It continues after the others have worked.</summary>
    LostLock = 16,

    /// <summary>A watch or a subscription misses changes, and continues from the current state.</summary>
    WatchGap = 32,

    /// <summary>Another member becomes the leader.</summary>
    LeaderChange = 64,

    /// <summary>A caller pauses before a read or a write, so that concurrent callers overtake it.</summary>
    Pause = 128,

    /// <summary>All faults.</summary>
    All = RepeatedCallback | RepeatedDelivery | UnknownApplied | UnknownNotApplied | LostLock | WatchGap | LeaderChange | Pause,
}
