using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Zab;

/// <summary>A ZAB message. The sender is passed separately, as a <see cref="Sender"/>. Message names follow the paper.</summary>
internal abstract class ZabMessage : ProtocolMessage;

/// <summary>
/// The current epoch and last index of a log, compared in that order (zab.md §1.1). The current epoch is that of the last entry, because
/// every epoch starts with an entry (docs/internals/decisions/0031).
/// </summary>
internal readonly record struct LogEnd(ulong Epoch, long Index)
{
    public bool IsBehind(in LogEnd other) => Epoch != other.Epoch ? Epoch < other.Epoch : Index < other.Index;
}

/// <summary>
/// Invites a voter to follow a prospective leader. It is repeated at each heartbeat and neither makes nor requests a promise.
/// </summary>
internal sealed class Call(LogEnd end) : ZabMessage
{
    public LogEnd End { get; } = end;
}

/// <summary>
/// CEPOCH: reports the sender's accepted epoch to a prospective leader, and whether the sender follows it (<see cref="Turns"/>).
/// </summary>
internal sealed class CEpoch(ulong run, ulong accepted, LogEnd end, LogEnd committed, bool turns, bool stands) : ZabMessage
{
    public ulong Run { get; } = run;
    public ulong Accepted { get; } = accepted;
    public LogEnd End { get; } = end;

    /// <summary>
    /// A committed position that covers the sender's latest committed configuration. A receiver that has this entry no longer needs a
    /// quorum of the previous configuration.
    /// </summary>
    public LogEnd Committed { get; } = committed;
    public bool Turns { get; } = turns;

    /// <summary>Whether the sender may lead. If so, a prospective leader with an older history yields to it.</summary>
    public bool Stands { get; } = stands;
}

/// <summary>NEWEPOCH: proposes an epoch. It is sent once the leader's own acceptance is durable.</summary>
internal sealed class NewEpoch(ulong epoch, LogEnd end, bool elected) : ZabMessage
{
    public ulong Epoch { get; } = epoch;

    /// <summary>The end of the leader's history. A member with damaged entries beyond it makes no promise.</summary>
    public LogEnd End { get; } = end;

    /// <summary>Whether a quorum has already promised this epoch to the sender, so that any member may join at once.</summary>
    public bool Elected { get; } = elected;
}

/// <summary>A range of the learner's log with one epoch, as reported in ACK-E. It ends where the next range begins.</summary>
internal readonly record struct EpochRun(long First, ulong Epoch);

/// <summary>
/// Whether an ACK-E is a promise. Only the first value counts toward a quorum; the others are ZooKeeper's −1 (zab.md §9 H3, H5).
/// </summary>
internal enum EpochAnswer : byte
{
    Promised = 1,

    /// <summary>The sender promised the same epoch to another prospective leader.</summary>
    PromisedToAnother = 2,

    /// <summary>The sender lost entries beyond this leader's history, and they may be committed.</summary>
    Marked = 3,
}

/// <summary>
/// ACK-E: accepts an epoch, once the acceptance and the entire claimed log are durable. It starts an attempt, which replaces a FIFO
/// connection (zab.md §1.11). Within an epoch, it requests a new stream.
/// </summary>
internal sealed class AckEpoch : ZabMessage
{
    public const int MaxRuns = 64;

    public required ulong Epoch { get; init; }
    public required ulong Run { get; init; }
    public required long Attempt { get; init; }

    public required EpochAnswer Answer { get; init; }
    public required LogEnd End { get; init; }

    /// <summary>The sender's commit index. Every leader has the entries up to it.</summary>
    public required long Committed { get; init; }

    /// <summary>The index up to which the log is readable. <see cref="Runs"/> ends there.</summary>
    public required long Whole { get; init; }

    /// <summary>The latest epoch ranges of the log, in ascending order.</summary>
    public required EpochRun[] Runs { get; init; }

    /// <summary>The index of the log's lost base, or 0. Only a snapshot at or above it restores the state (storage.md §4.5).</summary>
    public required long LostBase { get; init; }
    public required long SentMicros { get; init; }
}

/// <summary>
/// A message in an elected leader's stream to a learner. The learner ignores it unless Run and Attempt are its current ones.
/// </summary>
internal abstract class StreamMessage : ZabMessage
{
    public required ulong Epoch { get; init; }
    public required ulong Run { get; init; }
    public required long Attempt { get; init; }

    /// <summary>COMMIT: the leader's commit index. The learner adopts it only as far as the stream has verified its log.</summary>
    public required long Commit { get; init; }

    /// <summary>The leader's latest round, which the reply echoes.</summary>
    public required long Round { get; init; }

    /// <summary>
    /// The learner's latest timestamp (own clock and run) after which the sender is proven to have led, or 0 (zab.md §9 H4).
    /// </summary>
    public required long ProvenMicros { get; init; }
}

/// <summary>
/// PROPOSE, or INFORM to an observer: carries the entries after <see cref="PrevIndex"/>, which the codec copies from the sender's journal.
/// The first message of an attempt opens the stream (DIFF, or TRUNC if the logs diverge) and is the only one that may be empty. NEWLEADER
/// is the epoch's first entry.
/// </summary>
internal sealed class Propose : StreamMessage
{
    public required long PrevIndex { get; init; }
    public required ulong PrevEpoch { get; init; }
    public required long Last { get; init; }

    /// <summary>The received entries. They are in the codec's buffer and are valid only until it decodes again.</summary>
    public ReadOnlyMemory<TermedEntry> Entries { get; init; }

    public long First => PrevIndex + 1;
    public int Count => (int)(Last - PrevIndex);
    public override (long First, long Last) Range => (First, Last);
}

/// <summary>PING: a heartbeat that carries a round. It also serves as COMMIT or UPTODATE when there is nothing else to send.</summary>
internal sealed class Ping : StreamMessage
{
    /// <summary>The last index sent in the stream, or 0 if not reported. A learner that has not reached it has lost a message.</summary>
    public required long Sent { get; init; }

    public override bool NamesSentEntries => Sent > 0;
}

/// <summary>
/// ACK: the log matches the leader's and is durable up to <see cref="Match"/>. It is ACK-LD if it covers the epoch's first entry.
/// </summary>
internal sealed class Ack : ZabMessage
{
    public required ulong Epoch { get; init; }
    public required ulong Run { get; init; }
    public required long Match { get; init; }
    public required long Round { get; init; }

    /// <summary>The latest configuration that the sender durably knows to be committed.</summary>
    public required long Activated { get; init; }
    public required long SentMicros { get; init; }
}

/// <summary>
/// SNAP: transfers a snapshot to a learner that needs compacted entries. Its content is committed, so it is valid in any epoch.
/// </summary>
internal sealed class Snap(ulong epoch, ConfigurationAt configuration, BodyHandle body) : BodyMessage(body)
{
    public ulong Epoch { get; } = epoch;

    /// <summary>The configuration at the snapshot's index, which may not be the latest.</summary>
    public ConfigurationAt Configuration { get; } = configuration;
}

/// <summary>
/// Names the next leader after a reconfiguration or transfer, without an election (zab.md §4.2 R3, R6). A leader names itself to start a
/// new epoch.
/// </summary>
internal sealed class HandOver(ulong epoch, ReplicaId to) : ZabMessage
{
    public ulong Epoch { get; } = epoch;
    public ReplicaId To { get; } = to;
}

/// <summary>SYNC: requests a read index from the leader.</summary>
internal sealed class SyncRequest(ulong run, long token) : ReadRequestMessage(run, token);

/// <summary>Answers a <see cref="SyncRequest"/>.</summary>
internal sealed class SyncReply(ulong run, long token, long index, bool granted) : ReadReplyMessage(run, token, index, granted);

/// <summary>
/// Asks the voters whether they ever had the sender's damaged entries, when no leader repairs them (storage.md §2.4). The epoch is above
/// any in which the sender could have acknowledged those entries, and a voter accepts it before answering.
/// </summary>
internal sealed class LossQuestion(ulong epoch, ulong run, DamagedEntry[] entries) : ZabMessage
{
    public ulong Epoch { get; } = epoch;
    public ulong Run { get; } = run;

    /// <summary>The highest damaged entries, in ascending order.</summary>
    public DamagedEntry[] Entries { get; } = entries;
}

/// <summary>Answers a loss query once its epoch is durable. The answer considers entry headers, snapshots and pending writes.</summary>
internal sealed class LossAnswer(ulong asked, ulong run, DamagedEntry[] entries, bool[] had) : ZabMessage
{
    public ulong Asked { get; } = asked;
    public ulong Run { get; } = run;
    public DamagedEntry[] Entries { get; } = entries;
    public bool[] Had { get; } = had;
}
