namespace Quorate.Simulation.Faults;

/// <summary>
/// The kinds of fault in all simulations. A fault is counted only if it had an effect; killing a stopped process, for example, is not
/// counted. Add a new kind at the end of its block. docs/reference/faults.md lists the guarantees for each.
/// </summary>
internal enum FaultKind
{
    // ---- Network
    MessageLost,

    /// <summary>A message is delayed, so that others overtake it.</summary>
    MessageDelayed,

    MessageDoubled,

    /// <summary>A message arrives after one that was sent later.</summary>
    MessageReordered,

    /// <summary>The sender or the receiver of a message restarted while it was in flight.</summary>
    MessageOfEarlierLife,

    /// <summary>The network splits into two sides.</summary>
    Partition,

    /// <summary>One direction of one link is blocked.</summary>
    OneWay,

    /// <summary>Two members cannot reach each other, but a third can reach both.</summary>
    PartialPartition,

    SlowLink,

    /// <summary>A link fails and recovers repeatedly.</summary>
    FlappingLink,

    /// <summary>Random links are blocked one by one and released in another order.</summary>
    Swizzle,

    /// <summary>A connection is reset, and the data in flight is lost.</summary>
    ConnectionCut,

    /// <summary>A member can reach only its own clients until healing.</summary>
    Isolation,

    /// <summary>
    /// A member receives nothing, for slightly less than it takes to disconnect its clients, while the others truncate their logs.
    /// </summary>
    Lag,

    /// <summary>A link failure is reported falsely or at the wrong time.</summary>
    LyingHint,

    // ---- Process
    PowerCut,
    PowerCutOfAll,
    Kill,
    Pause,

    /// <summary>SIGTERM.</summary>
    Retire,

    /// <summary>A power failure or kill interrupts the writing, publishing or installing of a snapshot.</summary>
    CrashInSnapshot,

    /// <summary>A power failure or kill interrupts the creation, naming or opening of a journal segment.</summary>
    CrashInSegmentChange,

    /// <summary>A power failure or kill occurs just before a file is created, renamed or deleted.</summary>
    CrashInRename,

    /// <summary>A power failure or kill interrupts the recovery at startup.</summary>
    CrashInRecovery,

    /// <summary>A member upgrades from the formats of v0.1.0 to the current ones.</summary>
    Upgrade,

    // ---- Disk
    /// <summary>A power failure loses an unsynced write.</summary>
    UnsyncedLost,

    /// <summary>A power failure loses only some sectors of a write.</summary>
    WriteTorn,

    /// <summary>A power failure loses an unsynced directory change.</summary>
    NameLost,

    /// <summary>A write goes to the wrong offset of its file.</summary>
    WriteMisdirected,

    /// <summary>The device acknowledges a write but does not store it.</summary>
    WriteDropped,

    BlockUnreadable,

    BitFlipped,

    /// <summary>A sync fails and marks unwritten pages as clean.</summary>
    StaleAfterFailedSync,

    /// <summary>All operations of a disk are many times slower.</summary>
    DiskSlow,
    DiskStalled,
    DiskFull,

    /// <summary>An operation fails (EIO).</summary>
    DiskError,

    /// <summary>The disk is replaced with an empty one.</summary>
    DiskLost,

    /// <summary>An older copy of a member's directory is restored.</summary>
    OlderCopy,

    // ---- Clock
    /// <summary>A machine's clock starts at a different time from the others.</summary>
    ClockSkew,

    /// <summary>A machine's clock goes faster or slower than true time.</summary>
    ClockDrift,
    ClockJump,

    /// <summary>The wall clocks of all machines jump together.</summary>
    ClocksJump,

    // ---- Clients
    /// <summary>A client with unanswered requests reconnects to another member.</summary>
    ClientRetriesElsewhere,
    ClientVanishes,

    /// <summary>A client is silent for about one session timeout.</summary>
    ExpiryRace,

    /// <summary>A client attaches to another client's session with its password.</summary>
    SessionBorrowed,

    /// <summary>One of many additional clients, each with a session and a watch.</summary>
    CrowdOfWatches,

    // ---- Operators
    MembershipChange,
    Transfer,

    SnapshotAsked,

    /// <summary>All members are stopped gracefully and restarted, one at a time.</summary>
    RollingRestart,
}

/// <summary>The activities in progress when a fault occurred. Several can apply at once.</summary>
internal enum FaultPhase
{
    /// <summary>The cluster is bootstrapping.</summary>
    Forming,

    /// <summary>Only client requests are in progress.</summary>
    Load,

    /// <summary>A member is writing or installing a snapshot.</summary>
    Snapshot,

    /// <summary>A restarted member has not caught up yet, or has a loss mark.</summary>
    Recovery,

    /// <summary>A configuration change is in progress.</summary>
    Membership,

    /// <summary>A quorum has been restored permanently, and all outstanding requests must complete.</summary>
    Healing,
}
