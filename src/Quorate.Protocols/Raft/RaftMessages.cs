namespace Quorate.Protocols.Raft;

/// <summary>A Raft message. The sender is passed separately, as a <see cref="Sender"/>.</summary>
internal abstract class RaftMessage : ProtocolMessage;

/// <summary>Asks whether a voter would grant its vote in the next term. It changes no state on either side (T §9.6).</summary>
internal sealed class PreVote(ulong nextTerm, long lastIndex, ulong lastTerm) : RaftMessage
{
    public ulong NextTerm { get; } = nextTerm;
    public long LastIndex { get; } = lastIndex;
    public ulong LastTerm { get; } = lastTerm;
}

/// <summary>
/// Answers a pre-vote. <see cref="Term"/> is the requested term if granted; otherwise it is the voter's, so that a lagging sender catches
/// up.
/// </summary>
internal sealed class PreVoteReply(ulong term, bool granted) : RaftMessage
{
    public ulong Term { get; } = term;
    public bool Granted { get; } = granted;
}

/// <summary>Requests a vote. It is sent once the candidate's term, own vote and entire claimed log are durable (raft.md §4.5).</summary>
internal sealed class RequestVote(ulong term, long lastIndex, ulong lastTerm, bool transfer) : RaftMessage
{
    public ulong Term { get; } = term;
    public long LastIndex { get; } = lastIndex;
    public ulong LastTerm { get; } = lastTerm;

    /// <summary>The old leader asked for it: stickiness does not hold it up (T §3.10).</summary>
    public bool Transfer { get; } = transfer;
}

/// <summary>Answers a vote request. A granted vote is sent once it is durable.</summary>
internal sealed class VoteReply(ulong term, bool granted) : RaftMessage
{
    public ulong Term { get; } = term;
    public bool Granted { get; } = granted;
}

/// <summary>
/// Carries entries, or serves as a probe, commit notification or heartbeat (P §5.3). The sender specifies the range First to Last (empty if
/// Last is First - 1), which the codec copies from the journal. The receiver finds the entries in <see cref="Entries"/>.
/// </summary>
internal sealed class Append : RaftMessage
{
    public required ulong Term { get; init; }
    public required long PrevIndex { get; init; }
    public required ulong PrevTerm { get; init; }
    public required long Last { get; init; }

    /// <summary>The leader's commit index; the receiver follows it only as far as this message verified (raft.md §5.2.8).</summary>
    public required long Commit { get; init; }

    /// <summary>The leader's newest round: an own, increasing number, echoed in the reply (raft.md §8.2).</summary>
    public required long Round { get; init; }

    /// <summary>The newest send time of this very receiver (in its clock, in its run <see cref="ProvenRun"/>) that is proven to lie before a moment at which this leader led; 0 for none (sessions.md §6.2).</summary>
    public required long ProvenMicros { get; init; }
    public required ulong ProvenRun { get; init; }

    /// <summary>Set by the codec at the receiver: Last - PrevIndex entries, in the codec's own buffer, valid until it decodes again (a step allocates nothing but its messages).</summary>
    public ReadOnlyMemory<TermedEntry> Entries { get; init; }

    public long First => PrevIndex + 1;
    public int Count => (int)(Last - PrevIndex);
    public override (long First, long Last) Range => (First, Last);
}

/// <summary>
/// Answers an Append. On success, the log matches the leader's and is durable up to <see cref="Match"/>. On failure, the entry at
/// <see cref="RejectedPrev"/> differs or is missing, the hint says where to continue (raft.md §5.4), and Match is the durable commit index.
/// </summary>
internal sealed class AppendReply : RaftMessage
{
    /// <summary>As <see cref="RejectedPrev"/>: the Append was of an older term and nothing of it was looked at.</summary>
    public const long OnlyTheTerm = -1;

    public required ulong Term { get; init; }
    public required bool Ok { get; init; }
    public long Match { get; init; }
    public long RejectedPrev { get; init; }

    /// <summary>The replier's largest index with a term not above the rejected one's, and that index's term.</summary>
    public long HintIndex { get; init; }
    public ulong HintTerm { get; init; }

    /// <summary>Echo of the Append's round.</summary>
    public required long Round { get; init; }

    /// <summary>The replier's run and monotone time when it wrote this.</summary>
    public required ulong Run { get; init; }
    public required long SentMicros { get; init; }
}

/// <summary>
/// Transfers a snapshot to a follower that needs compacted entries (P §7). The host streams the body at low priority and delivers the
/// message when the body is complete.
/// </summary>
internal sealed class InstallSnapshot(ulong term, ConfigurationAt configuration, BodyHandle body) : BodyMessage(body)
{
    public ulong Term { get; } = term;

    /// <summary>The configuration as of the snapshot, not the latest.</summary>
    public ConfigurationAt Configuration { get; } = configuration;
}

/// <summary>Reports that a snapshot was installed or not needed. The log matches and is durable up to <see cref="Match"/>.</summary>
internal sealed class InstallReply(ulong term, long match, ulong run, long sentMicros, bool tooOld = false) : RaftMessage
{
    public ulong Term { get; } = term;
    public long Match { get; } = match;
    public ulong Run { get; } = run;
    public long SentMicros { get; } = sentMicros;

    /// <summary>It lies below what the replier's log begins on, which is lost: the next one may not (storage.md §4.5).</summary>
    public bool TooOld { get; } = tooOld;
}

/// <summary>Tells the target of a leadership transfer to campaign immediately (T §3.10).</summary>
internal sealed class TimeoutNow(ulong term) : RaftMessage
{
    public ulong Term { get; } = term;
}

/// <summary>What a voter knows about an entry that another replica lost (storage.md §2.4).</summary>
internal enum LossEvidence : byte
{
    /// <summary>It has it, or stands on a snapshot at or above it, or lost it itself: whether it was acknowledged is not for this voter to deny.</summary>
    Had = 1,

    /// <summary>Never had it, but has others of the same term.</summary>
    NotThisEntry = 2,

    /// <summary>Never had any entry of its term.</summary>
    NothingOfItsTerm = 3,
}

/// <summary>
/// Asks the voters whether they ever had the sender's damaged entries, when no leader repairs them (storage.md §2.4). The term is above any
/// in which the sender could have acknowledged those entries, and a voter adopts it before answering.
/// </summary>
internal sealed class LossQuestion(ulong term, ulong run, DamagedEntry[] entries) : RaftMessage
{
    public ulong Term { get; } = term;

    /// <summary>The asker's: an answer to an earlier run's question is nobody's.</summary>
    public ulong Run { get; } = run;

    /// <summary>The highest of the mark, ascending.</summary>
    public DamagedEntry[] Entries { get; } = entries;
}

/// <summary>Answers a loss query once its term is durable. The answer considers entry headers, snapshots and pending writes.</summary>
internal sealed class LossAnswer(ulong term, ulong asked, ulong run, DamagedEntry[] entries, LossEvidence[] words) : RaftMessage
{
    /// <summary>The replier's own, not below <see cref="Asked"/>.</summary>
    public ulong Term { get; } = term;
    public ulong Asked { get; } = asked;
    public ulong Run { get; } = run;
    public DamagedEntry[] Entries { get; } = entries;
    public LossEvidence[] Words { get; } = words;
}

/// <summary>Requests a read index for linearizable reads at the sender (T §6.4). It carries no term (raft.md §8.5).</summary>
internal sealed class ReadIndex(ulong run, long token) : RaftMessage
{
    /// <summary>The asker's run and its own number: an answer to an earlier run's question is nobody's.</summary>
    public ulong Run { get; } = run;
    public long Token { get; } = token;
}

/// <summary>Returns a read index. If the request was refused, the read must be retried later.</summary>
internal sealed class ReadIndexReply(ulong run, long token, long index, bool granted) : RaftMessage
{
    public ulong Run { get; } = run;
    public long Token { get; } = token;
    public long Index { get; } = index;
    public bool Granted { get; } = granted;
}
