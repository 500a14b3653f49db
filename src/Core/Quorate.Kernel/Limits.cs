namespace Quorate.Kernel;

/// <summary>
/// The limits and default timings of the system (DESIGN §9.7). docs/reference/limits.md is generated from the summaries in this file.
/// A limit that users can change is the default of the setting with the same name.
/// </summary>
internal static class Limits
{
    /// <summary>Maximum size of a log entry in bytes, including its session header, unless LargeEntryBytes applies.</summary>
    public const int MaxEntryBytes = 4 * 1024 * 1024;

    /// <summary>Maximum size of a log entry in a cluster whose members all have jute.maxbuffer above LargestRequestBytes.</summary>
    public const int LargeEntryBytes = MaxJuteBufferBytes + (MaxEntryBytes - LargestRequestBytes);

    /// <summary>Size of a journal segment in bytes (storage.md §1.1).</summary>
    public const int SegmentBytes = 64 * 1024 * 1024;

    /// <summary>Size of a disk block in bytes. Headers and batches are aligned to it.</summary>
    public const int BlockBytes = 4096;

    /// <summary>Size of a snapshot block in bytes (storage.md §4.2).</summary>
    public const int SnapshotBlockBytes = 1024 * 1024;

    /// <summary>Number of bytes by which the log must grow after a snapshot to trigger the next snapshot (storage.md §3.2).</summary>
    public const long SnapshotDueBytes = 64L * 1024 * 1024;

    /// <summary>Payload bytes of entries older than the latest snapshot that the log keeps, so that slow followers can catch up.</summary>
    public const long TrailingBytes = 32L * 1024 * 1024;

    /// <summary>Bytes of journal space, including headers and padding, that the entries kept for slow followers may occupy.</summary>
    public const long TrailingJournalBytes = 64L * 1024 * 1024;

    /// <summary>Payload bytes of log that are kept for a member that is catching up, beside three times the snapshot (links.md §6).</summary>
    public const long CatchUpBytes = 256L * 1024 * 1024;

    /// <summary>Microseconds for which a member that is catching up may be silent before the log is no longer kept for it.</summary>
    public const long CatchUpSilenceMicros = 10_000_000;

    /// <summary>Maximum bytes of a snapshot waiting to be written to disk (storage.md §4.2).</summary>
    public const long SnapshotUnwrittenBytes = 4L * 1024 * 1024;

    /// <summary>Maximum bytes of writes that a member has submitted but not yet applied (sessions.md §4.3).</summary>
    public const int StreamWindowBytes = 4 * 1024 * 1024;

    /// <summary>Interval between leader heartbeats in microseconds. The interval doubles while the partition is idle.</summary>
    public const long HeartbeatMicros = 25_000;

    /// <summary>Minimum time without a leader, in microseconds, before a follower starts an election.</summary>
    public const long ElectionTimeoutMicros = 150_000;

    /// <summary>Maximum random delay added to the election timeout, in microseconds.</summary>
    public const long ElectionSpreadMicros = 100_000;

    /// <summary>Microseconds for which a member keeps serving after it last had proof that there is a leader (sessions.md §6.2).</summary>
    public const long ServeWithoutLeaderMicros = 600_000;

    /// <summary>Maximum time in microseconds by which a serving member may lag in applying committed entries.</summary>
    public const long MaxApplyLagMicros = 10_000_000;

    /// <summary>Maximum time in microseconds by which a member's disk may lag before the member gives up leading and its clients.</summary>
    public const long MaxDiskLagMicros = 2_000_000;

    /// <summary>Microseconds that a member waits before it requests a snapshot again after failing to store the copy it received.</summary>
    public const long ReceiveRetryMicros = 1_000_000;

    /// <summary>Maximum number of times in a row that partitions with clients may send ahead of the others (partitions.md §5).</summary>
    public const int MaxConsecutivePriorityTurns = 4;

    /// <summary>Maximum microseconds of its own pause that a member counts when it times out other members (DESIGN §3, Time).</summary>
    public const long MaxCountedGapMicros = 200_000;

    /// <summary>Maximum number of damaged entries that a replica asks the voters about in one query (storage.md §2.4).</summary>
    public const int MaxLossEntries = 1024;

    /// <summary>Maximum number of append messages in flight to one peer.</summary>
    public const int MaxInflightMessages = 64;

    /// <summary>Maximum payload bytes in flight to one peer.</summary>
    public const long MaxInflightBytes = 8L * 1024 * 1024;

    /// <summary>Maximum payload bytes in one append message. A larger entry is sent alone.</summary>
    public const int MaxAppendBytes = 1024 * 1024;

    /// <summary>Maximum size of a numbered write that a leader still logs while the disks are full (sessions.md §4.4).</summary>
    public const int MaxFullDiskWriteBytes = 4 * 1024;

    /// <summary>Maximum payload bytes that a leader has proposed but not yet committed.</summary>
    public const long MaxUncommittedBytes = 64L * 1024 * 1024;

    /// <summary>Maximum size of a frame between members, in bytes. Only a large log entry needs more than UsualFrameBytes.</summary>
    public const int MaxFrameBytes = 12 * 1024 * 1024;

    /// <summary>Maximum size of a frame that every release accepts, in bytes.</summary>
    public const int UsualFrameBytes = 8 * 1024 * 1024;

    /// <summary>Maximum bytes queued for one peer. Further frames are dropped and reported as undelivered.</summary>
    public const long MaxPeerQueueBytes = 32L * 1024 * 1024;

    /// <summary>Maximum size of one chunk of a bulk transfer, in bytes.</summary>
    public const int BulkChunkBytes = 256 * 1024;

    /// <summary>Maximum size of a client request in bytes, like ZooKeeper's jute.maxbuffer.</summary>
    public const int MaxRequestBytes = 0xfffff;

    /// <summary>Size of the largest request that fits into MaxEntryBytes with its header and credentials.</summary>
    public const int LargestRequestBytes = MaxEntryBytes - (8 * 1024);

    /// <summary>Highest allowed value of jute.maxbuffer.</summary>
    public const int MaxJuteBufferBytes = 8 * 1024 * 1024;

    /// <summary>Maximum number of requests that may wait on one connection before the member stops reading it (sessions.md §7.2).</summary>
    public const int MaxParkedRequests = 64;

    /// <summary>Maximum bytes of requests that may wait on one connection.</summary>
    public const int MaxParkedBytes = 1024 * 1024;

    /// <summary>Maximum bytes of unread responses per client. A ZooKeeper client's further requests are received, and wait.</summary>
    public const int MaxAheadBytes = 1024 * 1024;

    /// <summary>Maximum bytes of watch events queued for one client. A client that exceeds it is disconnected.</summary>
    public const long MaxUnsentBytes = 64L * 1024 * 1024;

    /// <summary>Maximum bytes queued for all clients of a member. Above this limit, the longest-stalled client is disconnected.</summary>
    public const long MaxUnsentMemberBytes = 512L * 1024 * 1024;

    /// <summary>Maximum number of channels, and therefore sessions, on one client connection (partitions.md §3.1).</summary>
    public const int MaxChannels = 512;

    /// <summary>Maximum bytes that a client may send on one channel while the member is not reading that channel.</summary>
    public const int ChannelWindowBytes = 256 * 1024;

    /// <summary>Maximum number of requests taken from one connection per turn of the event loop.</summary>
    public const int TurnRequests = 64;

    /// <summary>Maximum response bytes written to one connection per turn of the event loop.</summary>
    public const int TurnReplyBytes = 256 * 1024;

    /// <summary>Units of work, of about a nanosecond each, after which a turn of the event loop begins no further step (turns.md §2).</summary>
    public const long TurnWork = 8_000_000;

    /// <summary>Maximum units of work in one step of a turn, such as preparing or applying the largest request (turns.md §3).</summary>
    public const long StepWork = 56_000_000;

    /// <summary>Maximum number of voters in a group.</summary>
    public const int MaxVoters = 9;

    /// <summary>Maximum number of members of a cluster, including learners.</summary>
    public const int MaxMembers = 64;

    /// <summary>Value of the transaction counter at which the leader starts a new epoch (sessions.md §3.3).</summary>
    public const uint EpochCounterLimit = 0xf000_0000;

    /// <summary>Maximum number of rounds by which a ballot may exceed all known ballots and still be trusted (paxos.md §2.4).</summary>
    public const long MaxRoundJump = 1L << 32;

    /// <summary>Maximum random backoff in microseconds after the first lost ballot. Each further loss doubles it (paxos.md §4.8).</summary>
    public const long BallotBackoffMinMicros = 2_000;

    /// <summary>Maximum random backoff in microseconds after any number of lost ballots.</summary>
    public const long BallotBackoffMaxMicros = 64 * BallotBackoffMinMicros;

    /// <summary>Maximum number of slots that the leader may have proposed but that are not yet chosen (α in paxos.md §4.7.1).</summary>
    public const int MaxOpenSlots = 4096;

    /// <summary>Maximum number of ranges of accepted slots in one promise. A longer promise is sent in parts (paxos.md, bug 11).</summary>
    public const int MaxPromiseRuns = 65_536;

    /// <summary>Time in microseconds that the proposer of a register change waits for a quorum in each phase.</summary>
    public const long RegisterRoundTimeoutMicros = 150_000;

    /// <summary>Microseconds until a register change times out. The result is then Busy if nothing was proposed, or else Unknown.</summary>
    public const long RegisterTimeoutMicros = 5_000_000;

    /// <summary>Maximum number of registers for which a member caches the next ballot.</summary>
    public const int MaxCachedBallots = 100_000;

    /// <summary>Maximum size of a register value in bytes.</summary>
    public const int MaxRegisterBytes = 64 * 1024;

    /// <summary>Maximum size of a register key in UTF-8 bytes.</summary>
    public const int MaxRegisterKeyBytes = 1024;

    /// <summary>Number of clients for which a register remembers the last change, so that a retry takes effect only once.</summary>
    public const int MaxRegisterClients = 32;

    /// <summary>Maximum bytes of register changes queued on one member.</summary>
    public const int MaxQueuedRegisterBytes = 16 * 1024 * 1024;

    /// <summary>Delay in microseconds between deleting a register and the first attempt to collect its tombstone (CAS §3.1).</summary>
    public const long RegisterCollectAfterMicros = 60_000_000;

    /// <summary>Maximum delay in microseconds between attempts to collect deleted registers while a member is unreachable.</summary>
    public const long RegisterCollectPauseMicros = 600_000_000;

    /// <summary>Number of ballot rounds per register and epoch. A proposer that exhausts them starts the next epoch.</summary>
    public const long RegisterEpochRounds = 1L << 32;

    /// <summary>Maximum number of registers in one page of a rescan, which is part of a membership change (CAS §2.3).</summary>
    public const int RegisterRescanKeys = 1_000;

    /// <summary>Approximate maximum size of the keys in one page of a rescan, in bytes.</summary>
    public const int RegisterRescanBytes = 64 * 1024;

    /// <summary>Number of registers that a rescan reads concurrently.</summary>
    public const int RegisterRescanReads = 64;

    /// <summary>Maximum delay in microseconds between attempts of a register group to readmit a member.</summary>
    public const long GroupRejoinPauseMicros = 10_000_000;

    /// <summary>Number of slots between PBFT checkpoints (C99 §4.3).</summary>
    public const int PbftCheckpointEvery = 128;

    /// <summary>Number of slots above the stable checkpoint on which PBFT members may vote.</summary>
    public const int PbftWindow = 2 * PbftCheckpointEvery;

    /// <summary>Maximum number of slots that a PBFT primary has in flight.</summary>
    public const int PbftMaxInFlight = 16;

    /// <summary>Maximum number of partly filled PBFT batches in flight. Further requests are collected into the next batch.</summary>
    public const int PbftMaxPartlyFull = 1;

    /// <summary>Slots for which a direct client's request to open a session is valid. Ended sessions are kept equally long.</summary>
    public const int PbftOpenWithinSlots = 4096;

    /// <summary>Maximum size of a PBFT batch in bytes. A larger request gets a batch of its own.</summary>
    public const int PbftMaxBatchBytes = 256 * 1024;

    /// <summary>Bytes reserved in each PBFT log entry for the proof of its decision.</summary>
    public const int PbftProofBytes = 4 * 1024;

    /// <summary>Interval between heartbeats of a PBFT member, in microseconds.</summary>
    public const long PbftHeartbeatMicros = 100_000;

    /// <summary>Microseconds that a PBFT member waits for a pending request before it suspects the primary (pbft.md §17 H11).</summary>
    public const long PbftTimeoutMicros = 400_000;

    /// <summary>Upper bound of the PBFT timeout in microseconds. The timeout doubles with each failed view.</summary>
    public const long PbftMaxTimeoutMicros = 64 * PbftTimeoutMicros;

    /// <summary>Maximum milliseconds by which a PBFT primary's timestamp may be ahead of a member's clock (pbft.md §17 H10).</summary>
    public const long PbftClockSkewMillis = 5_000;

    /// <summary>Maximum size in bytes of one part of a certified state that a member fetches from another.</summary>
    public const int MaxStatePartBytes = 512 * 1024 * 1024;

    /// <summary>Number of verified signatures that a member caches, because requests and votes arrive more than once.</summary>
    public const int VerifiedClaims = 8_192;

    /// <summary>Number of imported public keys that each thread caches for verifying signatures.</summary>
    public const int OpenKeys = 4_096;
}
