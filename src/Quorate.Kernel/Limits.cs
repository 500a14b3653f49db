namespace Quorate.Kernel;

/// <summary>Every limit of the house: a name, a unit, a number (DESIGN §9.7). docs/limits.md is made from this file. Those that a user may set are the defaults of settings of the same name.</summary>
internal static class Limits
{
    /// <summary>Bytes of the largest log entry, session envelope included. It bounds what jute.maxbuffer can be raised to.</summary>
    public const int MaxEntryBytes = 4 * 1024 * 1024;

    /// <summary>Bytes of a journal segment (storage.md §1.1).</summary>
    public const int SegmentBytes = 64 * 1024 * 1024;

    /// <summary>Bytes: the unit of the disk. Headers and batches begin at its multiples.</summary>
    public const int BlockBytes = 4096;

    /// <summary>Bytes of one block of a snapshot (storage.md §4.2).</summary>
    public const int SnapshotBlockBytes = 1024 * 1024;

    /// <summary>Bytes of log since the last snapshot that make the next one due (storage.md §3.2).</summary>
    public const long SnapshotDueBytes = 64L * 1024 * 1024;

    /// <summary>Bytes of log that stay behind a snapshot for slow followers.</summary>
    public const long TrailingBytes = 32L * 1024 * 1024;

    /// <summary>Bytes of journal, blocks and headers included, that stay behind a snapshot for slow followers.</summary>
    public const long TrailingJournalBytes = 64L * 1024 * 1024;

    /// <summary>Bytes of snapshot that may wait for the disk (storage.md §4.2).</summary>
    public const long SnapshotUnwrittenBytes = 4L * 1024 * 1024;

    /// <summary>Bytes of a member's numbered writes that its own apply does not cover (sessions.md §4.3).</summary>
    public const int StreamWindowBytes = 4 * 1024 * 1024;

    /// <summary>Microseconds between a leader's beats; twice that where nothing happens.</summary>
    public const long HeartbeatMicros = 25_000;

    /// <summary>Microseconds without a leader before a follower campaigns, at least.</summary>
    public const long ElectionTimeoutMicros = 150_000;

    /// <summary>Microseconds: width of the random part of the election time-out.</summary>
    public const long ElectionSpreadMicros = 100_000;

    /// <summary>Microseconds that a member serves after the last proof of a leader (sessions.md §6.2).</summary>
    public const long ServeWithoutLeaderMicros = 600_000;

    /// <summary>Microseconds that a member's apply may lag behind a proven commit while it serves.</summary>
    public const long MaxApplyLagMicros = 10_000_000;

    /// <summary>Microseconds after which a member that could not store a snapshot that it had received says so to its sender, who sends again.</summary>
    public const long ReceiveRetryMicros = 1_000_000;

    /// <summary>Turns in a row at a member's link that partitions with clients have before one without (partitions.md §5).</summary>
    public const int PressingInARow = 4;

    /// <summary>Microseconds of a gap between two pumps that count for judging others (DESIGN §3, Time).</summary>
    public const long MaxJudgedGapMicros = 200_000;

    /// <summary>Damaged entries of one question to the voters whether they ever had them (storage.md §2.4).</summary>
    public const int MaxLossEntries = 1024;

    /// <summary>Append messages in flight to one peer.</summary>
    public const int MaxInflightMessages = 64;

    /// <summary>Payload bytes in flight to one peer.</summary>
    public const long MaxInflightBytes = 8L * 1024 * 1024;

    /// <summary>Payload bytes of one append message (one larger entry travels alone).</summary>
    public const int MaxAppendBytes = 1024 * 1024;

    /// <summary>Payload bytes that a leader holds proposed and not committed.</summary>
    public const long MaxUncommittedBytes = 64L * 1024 * 1024;

    /// <summary>Bytes of one frame between members.</summary>
    public const int MaxFrameBytes = 8 * 1024 * 1024;

    /// <summary>Bytes queued to one peer before frames to it are refused (Undelivered).</summary>
    public const long MaxPeerQueueBytes = 32L * 1024 * 1024;

    /// <summary>Bytes of one chunk of a bulk body.</summary>
    public const int BulkChunkBytes = 256 * 1024;

    /// <summary>Bytes of one client request, as ZooKeeper's jute.maxbuffer.</summary>
    public const int MaxRequestBytes = 0xfffff;

    /// <summary>Bytes to which jute.maxbuffer can be raised: a request becomes one log entry, with its envelope and who asks.</summary>
    public const int LargestRequestBytes = MaxEntryBytes - (8 * 1024);

    /// <summary>Requests parked on one connection (sessions.md §7.2).</summary>
    public const int MaxParkedRequests = 64;

    /// <summary>Bytes parked on one connection.</summary>
    public const int MaxParkedBytes = 1024 * 1024;

    /// <summary>Bytes that a client may leave unread while answers are made for it; then its next answers wait until it reads.</summary>
    public const int MaxAheadBytes = 1024 * 1024;

    /// <summary>Bytes of watch events that may wait for one client; past that it is disconnected, for events cannot wait.</summary>
    public const long MaxUnsentBytes = 64L * 1024 * 1024;

    /// <summary>Bytes that may wait for all clients of a member; past that the one is disconnected that has not read for longest.</summary>
    public const long MaxUnsentMemberBytes = 512L * 1024 * 1024;

    /// <summary>Requests that one turn takes from one connection.</summary>
    public const int TurnRequests = 64;

    /// <summary>Reply bytes that one turn gives one connection.</summary>
    public const int TurnReplyBytes = 256 * 1024;

    /// <summary>Bytes of requests and replies that one turn takes and gives in all; the other connections have the next turns.</summary>
    public const int TurnBytes = 4 * 1024 * 1024;

    /// <summary>Voters of a group.</summary>
    public const int MaxVoters = 9;

    /// <summary>A transaction counter at which the leader proposes a new epoch (sessions.md §3.3).</summary>
    public const uint EpochCounterLimit = 0xf000_0000;

    /// <summary>Rounds by which a ballot may jump above everything seen; one that jumps farther is not believed (paxos.md §2.4).</summary>
    public const long MaxRoundJump = 1L << 32;

    /// <summary>Microseconds: width of the first random wait after a lost ballot; it doubles (paxos.md §4.8).</summary>
    public const long BallotBackoffMinMicros = 2_000;

    /// <summary>Microseconds: width of the longest random wait after a lost ballot.</summary>
    public const long BallotBackoffMaxMicros = 64 * BallotBackoffMinMicros;

    /// <summary>Slots that a leader has proposed and that are not chosen yet, past which it takes no more commands (paxos.md §4.7.1: α).</summary>
    public const int MaxOpenSlots = 4096;

    /// <summary>Runs of accepted slots in one promise; a longer one comes in parts (paxos.md, bug 11).</summary>
    public const int MaxPromiseRuns = 65_536;

    /// <summary>Microseconds that a proposer of a register waits for a quorum in one phase.</summary>
    public const long RegisterRoundTimeoutMicros = 150_000;

    /// <summary>Microseconds after which a change of a register that reached no quorum is answered: busy when nothing was proposed, else unknown.</summary>
    public const long RegisterPatienceMicros = 5_000_000;

    /// <summary>Registers of which one member keeps the next ballot in hand.</summary>
    public const int MaxCachedBallots = 100_000;

    /// <summary>Bytes of a register's value.</summary>
    public const int MaxRegisterBytes = 64 * 1024;

    /// <summary>Bytes of a register's key, UTF-8.</summary>
    public const int MaxRegisterKeyBytes = 1024;

    /// <summary>Clients whose last change a register remembers, so that a retry takes effect once.</summary>
    public const int MaxRegisterClients = 32;

    /// <summary>Bytes of changes of registers that wait at one member.</summary>
    public const int MaxQueuedRegisterBytes = 16 * 1024 * 1024;

    /// <summary>Microseconds between the deletion of a register and the first attempt to collect what is left of it (CAS §3.1).</summary>
    public const long RegisterCollectAfterMicros = 60_000_000;

    /// <summary>Microseconds: the longest pause between two attempts to collect deleted registers while a member is away.</summary>
    public const long RegisterCollectPauseMicros = 600_000_000;

    /// <summary>Rounds of ballots of one register in one epoch of its group; whoever comes to the end of them opens the next epoch.</summary>
    public const long RegisterEpochRounds = 1L << 32;

    /// <summary>Registers that one page of a rescan names (CAS §2.3).</summary>
    public const int RegisterRescanKeys = 1_000;

    /// <summary>Bytes of their keys, about.</summary>
    public const int RegisterRescanBytes = 64 * 1024;

    /// <summary>Registers that a rescan reads at once.</summary>
    public const int RegisterRescanReads = 64;

    /// <summary>Microseconds: the longest pause between two attempts of a register group to take a member back.</summary>
    public const long GroupLookPauseMicros = 10_000_000;

    /// <summary>Slots from one PBFT checkpoint to the next (C99 §4.3).</summary>
    public const int PbftCheckpointEvery = 128;

    /// <summary>Slots above the stable checkpoint that may be voted on under PBFT.</summary>
    public const int PbftWindow = 2 * PbftCheckpointEvery;

    /// <summary>Slots that a PBFT primary has under way.</summary>
    public const int PbftMaxInFlight = 16;

    /// <summary>Of them those whose batches are not full: with so many under way a primary gathers, since a slot costs the same however much is in it.</summary>
    public const int PbftMaxPartlyFull = 1;

    /// <summary>How many slots ago the one may be that a direct client's open names, and how long one is remembered whose session ended.</summary>
    public const int PbftOpenWithinSlots = 4096;

    /// <summary>Bytes of a PBFT batch; one larger envelope stands alone.</summary>
    public const int PbftMaxBatchBytes = 256 * 1024;

    /// <summary>Bytes of a log entry that are kept free for the proof of its decision.</summary>
    public const int PbftProofBytes = 4 * 1024;

    /// <summary>Microseconds between two beats of a PBFT member.</summary>
    public const long PbftBeatMicros = 100_000;

    /// <summary>Microseconds that a known envelope may wait before its member complains of the primary (pbft.md §17 H11).</summary>
    public const long PbftTimeoutMicros = 400_000;

    /// <summary>Microseconds: the longest of the time-outs that double with each view that fails.</summary>
    public const long PbftMaxTimeoutMicros = 64 * PbftTimeoutMicros;

    /// <summary>Milliseconds by which a PBFT primary's stamp may stand above a member's own wall clock (pbft.md §17 H10).</summary>
    public const long PbftClockSkewMillis = 5_000;

    /// <summary>Bytes of one part of a certified state that a member takes from another.</summary>
    public const int MaxStatePartBytes = 512 * 1024 * 1024;

    /// <summary>Signatures that a member remembers to have verified: an envelope comes twice and more, a vote again in certificates.</summary>
    public const int VerifiedClaims = 8_192;

    /// <summary>Public keys that one thread keeps ready for verifying.</summary>
    public const int OpenKeys = 4_096;
}
