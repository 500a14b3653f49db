namespace Quorate.Simulation.Faults;

/// <summary>
/// The kinds of fault in all simulations. A fault is counted only if it had an effect; killing a stopped process, for example, is not
/// counted. Add a new kind at the end of its block. docs/faults.md lists the guarantees for each.
/// </summary>
internal enum FaultKind
{
    // ---- Network
    /// <summary>A single message is lost.</summary>
    MessageLost,

    /// <summary>A single message takes its time; others overtake it.</summary>
    MessageDelayed,

    /// <summary>A single message arrives twice.</summary>
    MessageDoubled,

    /// <summary>A message arrives behind one that was sent after it.</summary>
    MessageReordered,

    /// <summary>A message reaches, or comes from, a later life of a process than it was meant for, or was sent by.</summary>
    MessageOfEarlierLife,

    /// <summary>Two sides that do not hear each other.</summary>
    Partition,

    /// <summary>One direction of one link is silent.</summary>
    OneWay,

    /// <summary>A partition that is not transitive: two do not hear each other, a third hears and is heard by both.</summary>
    PartialPartition,

    SlowLink,

    /// <summary>A link that goes and comes many times.</summary>
    FlappingLink,

    /// <summary>A random set of links clogs one after the other, and is freed in another order.</summary>
    Swizzle,

    /// <summary>A connection is lost with what is in flight.</summary>
    ConnectionCut,

    /// <summary>A member hears its own clients and nobody else until healing.</summary>
    Isolation,

    /// <summary>A member hears nothing for a little less than it takes to hang up, while the others forget their logs.</summary>
    Lag,

    /// <summary>A link's end is told that is none, or at the wrong time.</summary>
    LyingHint,

    // ---- Process
    PowerCut,
    PowerCutOfAll,
    Kill,
    Pause,

    /// <summary>SIGTERM.</summary>
    Retire,

    /// <summary>The power goes, or the process is killed, at a disk operation on a snapshot that is being written, published or taken over.</summary>
    CrashInSnapshot,

    /// <summary>The same while a segment of the journal is made, named or begun.</summary>
    CrashInSegmentChange,

    /// <summary>The same just before a name changes: a rename, a new file, a deletion.</summary>
    CrashInRename,

    /// <summary>The same in the middle of a start's recovery.</summary>
    CrashInRecovery,

    /// <summary>A member changes from the formats of v0.1.0 to today's.</summary>
    Upgrade,

    // ---- Disk
    /// <summary>A power cut takes a write that no sync covered.</summary>
    UnsyncedLost,

    /// <summary>A power cut leaves some sectors of a write and takes others.</summary>
    WriteTorn,

    /// <summary>A power cut takes a name (a file, a rename) that no sync of its directory covered.</summary>
    NameLost,

    /// <summary>A write lands at another place of its file, and what it should have overwritten stays.</summary>
    WriteMisdirected,

    /// <summary>A write that the device calls done and never did.</summary>
    WriteDropped,

    /// <summary>A block that cannot be read any more.</summary>
    BlockUnreadable,

    BitFlipped,

    /// <summary>A sync failed and called clean what it did not write.</summary>
    StaleAfterFailedSync,

    /// <summary>A device that takes many times longer for everything.</summary>
    DiskSlow,
    DiskStalled,
    DiskFull,

    /// <summary>An operation fails (EIO).</summary>
    DiskError,

    /// <summary>The whole disk is gone; an empty one is in its place.</summary>
    DiskLost,

    /// <summary>An older copy of a member's directory is put back.</summary>
    OlderCopy,

    // ---- Clock
    /// <summary>A machine's clock begins elsewhere than the others'.</summary>
    ClockSkew,

    /// <summary>A machine's clock goes faster or slower than true time.</summary>
    ClockDrift,
    ClockJump,

    /// <summary>The wall clocks of all machines jump together.</summary>
    ClocksJump,

    // ---- Clients
    /// <summary>A client comes back through another member with requests that it has no answer to.</summary>
    ClientRetriesElsewhere,
    ClientVanishes,

    /// <summary>A client is silent for about as long as its session lives.</summary>
    ExpiryRace,

    /// <summary>Somebody takes up another's session by its password.</summary>
    SessionBorrowed,

    /// <summary>A client of a crowd with a session and a watch each.</summary>
    CrowdOfWatches,

    // ---- Operators
    MembershipChange,
    Transfer,

    /// <summary>A snapshot is asked for.</summary>
    SnapshotAsked,

    /// <summary>A member is told to stop and is started again in a restart of all, one after the other.</summary>
    RollingRestart,
}

/// <summary>The activities in progress when a fault occurred. Several can apply at once.</summary>
internal enum FaultPhase
{
    /// <summary>Before the members are a cluster.</summary>
    Forming,

    /// <summary>Nothing but clients' work.</summary>
    Load,

    /// <summary>A snapshot is being written or installed somewhere.</summary>
    Snapshot,

    /// <summary>Somebody started, and is not where the others were then, or has a mark.</summary>
    Recovery,

    /// <summary>A configuration is on its way.</summary>
    Membership,

    /// <summary>A quorum is whole for good, and everything outstanding must complete.</summary>
    Healing,
}
