using Quorate.Protocols.Leading;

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

    /// <summary>Whether the previous leader requested this election, which overrides leader stickiness (T §3.10).</summary>
    public bool Transfer { get; } = transfer;
}

/// <summary>Answers a vote request. A granted vote is sent once it is durable.</summary>
internal sealed class VoteReply(ulong term, bool granted) : RaftMessage
{
    public ulong Term { get; } = term;
    public bool Granted { get; } = granted;
}

/// <summary>
/// Answers an Append. On success, the log matches the leader's and is durable up to <see cref="Match"/>. On failure, the entry at
/// <see cref="RejectedPrev"/> differs or is missing, the hint says where to continue (raft.md §5.4), and Match is the durable commit index.
/// </summary>
internal sealed class AppendReply : RaftMessage
{
    /// <summary>The <see cref="RejectedPrev"/> value for an Append that was rejected unread because of its stale term.</summary>
    public const long OnlyTheTerm = -1;

    public required ulong Term { get; init; }
    public required bool Ok { get; init; }
    public long Match { get; init; }
    public long RejectedPrev { get; init; }

    /// <summary>The sender's highest index whose term is not above the rejected entry's, followed by the term at that index.</summary>
    public long HintIndex { get; init; }
    public ulong HintTerm { get; init; }

    /// <summary>The round of the Append that this message answers.</summary>
    public required long Round { get; init; }

    /// <summary>The sender's run, followed by its monotonic timestamp for this message.</summary>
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

    /// <summary>The configuration at the snapshot's index, which may not be the latest.</summary>
    public ConfigurationAt Configuration { get; } = configuration;
}

/// <summary>Reports that a snapshot was installed or not needed. The log matches and is durable up to <see cref="Match"/>.</summary>
internal sealed class InstallReply(ulong term, long match, ulong run, long sentMicros, bool tooOld = false) : RaftMessage
{
    public ulong Term { get; } = term;
    public long Match { get; } = match;
    public ulong Run { get; } = run;
    public long SentMicros { get; } = sentMicros;

    /// <summary>Whether the snapshot is older than the sender's lost base, so that a newer one is needed (storage.md §4.5).</summary>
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
    /// <summary>The voter has the entry, has a snapshot covering it, or lost it too. It cannot rule out an acknowledgment.</summary>
    Had = 1,

    /// <summary>The voter never had the entry, but may have had others of the same term.</summary>
    NotThisEntry = 2,

    /// <summary>The voter never had any entry of that term.</summary>
    NothingOfItsTerm = 3,
}

/// <summary>
/// Asks the voters whether they ever had the sender's damaged entries, when no leader repairs them (storage.md §2.4). The term is above any
/// in which the sender could have acknowledged those entries, and a voter adopts it before answering.
/// </summary>
internal sealed class LossQuestion(ulong term, ulong run, DamagedEntry[] entries) : RaftMessage
{
    public ulong Term { get; } = term;

    /// <summary>The sender's run, which lets it ignore answers to queries from an earlier run.</summary>
    public ulong Run { get; } = run;

    /// <summary>The highest damaged entries, in ascending order.</summary>
    public DamagedEntry[] Entries { get; } = entries;
}

/// <summary>Answers a loss query once its term is durable. The answer considers entry headers, snapshots and pending writes.</summary>
internal sealed class LossAnswer(ulong term, ulong asked, ulong run, DamagedEntry[] entries, LossEvidence[] words) : RaftMessage
{
    /// <summary>The sender's term, which is at least <see cref="Asked"/>.</summary>
    public ulong Term { get; } = term;
    public ulong Asked { get; } = asked;
    public ulong Run { get; } = run;
    public DamagedEntry[] Entries { get; } = entries;
    public LossEvidence[] Words { get; } = words;
}

/// <summary>Requests a read index from the leader (T §6.4).</summary>
internal sealed class ReadIndex(ulong run, long token) : ReadRequestMessage(run, token);

/// <summary>Answers a <see cref="ReadIndex"/>.</summary>
internal sealed class ReadIndexReply(ulong run, long token, long index, bool granted) : ReadReplyMessage(run, token, index, granted);
