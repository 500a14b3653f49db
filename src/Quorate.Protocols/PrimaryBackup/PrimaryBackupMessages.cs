namespace Quorate.Protocols.PrimaryBackup;

/// <summary>A primary-backup message. The sender is passed separately, as a <see cref="Sender"/>.</summary>
internal abstract class PrimaryBackupMessage : ProtocolMessage;

/// <summary>Carries the sender's latest view, so that the receiver needs no link to the management group.</summary>
internal sealed class ViewNews(Payload row) : PrimaryBackupMessage
{
    public Payload Row { get; } = row;
}

/// <summary>Carries entries, or serves as a probe, commit notification or heartbeat. Only the term's primary sends it (§4.1).</summary>
internal sealed class Append : PrimaryBackupMessage
{
    public required ulong Term { get; init; }
    public required long PrevIndex { get; init; }
    public required ulong PrevTerm { get; init; }

    /// <summary>The last entry that it brings; <see cref="PrevIndex"/> when it brings none.</summary>
    public required long Last { get; init; }
    public required long Commit { get; init; }

    /// <summary>The primary's newest round: its echo confirms reads, and grants the lease from when that round began.</summary>
    public required long Round { get; init; }

    /// <summary>
    /// What this replica had sent when a round began that everybody answered since, in its own clock and run (sessions.md §6.2).
    /// </summary>
    public long ProvenMicros { get; init; }
    public ulong ProvenRun { get; init; }

    /// <summary>
    /// At the receiver, until the codec decodes the next message (at the sender the journal holds them, and the core has nothing but its
    /// messages).
    /// </summary>
    public ReadOnlyMemory<TermedEntry> Entries { get; init; }

    public long First => PrevIndex + 1;
    public int Count => (int)(Last - PrevIndex);
    public override (long First, long Last) Range => (First, Last);
}

/// <summary>The outcome that an <see cref="AppendReply"/> reports.</summary>
internal enum AppendResult : byte
{
    /// <summary>Up to Match everything is equal to the primary's log, and durable.</summary>
    Holds = 1,

    /// <summary>The entry at RejectedPrev is missing or differs; the hint says where to go on.</summary>
    Differs,

    /// <summary>Entries do not help: its state is not the group's, or lost. It needs a snapshot.</summary>
    NeedsState,

    /// <summary>The terms differ, and nothing else was looked at. A lower one wants to hear the row.</summary>
    OtherTerm,

    /// <summary>A snapshot came whole and could not be stored: send it again.</summary>
    NotStored,

    /// <summary>The snapshot lies below what the replier's log begins behind: the next one may not (storage.md §4.5).</summary>
    TooOld,
}

/// <summary>Answers an Append or a snapshot. It counts only for the incarnation that it names (§12, race 24).</summary>
internal sealed class AppendReply : PrimaryBackupMessage
{
    public required ulong Term { get; init; }
    public required ulong Run { get; init; }
    public required AppendResult Result { get; init; }
    public long Match { get; init; }
    public long RejectedPrev { get; init; }

    /// <summary>The replier's largest index with a term not above the rejected one's, and that index's term (§6.2).</summary>
    public long HintIndex { get; init; }
    public ulong HintTerm { get; init; }

    /// <summary>
    /// Echo of the Append's round: whoever sent it promised to commit and answer nothing for a lease's time from now, should it take
    /// over.
    /// </summary>
    public required long Round { get; init; }

    /// <summary>The replier's monotone time when it wrote this.</summary>
    public required long SentMicros { get; init; }
}

/// <summary>
/// Transfers a snapshot to a replica that needs compacted entries or whose state diverged. It is delivered when the body is complete.
/// </summary>
internal sealed class InstallSnapshot(ulong term, BodyHandle body) : BodyMessage(body)
{
    public ulong Term { get; } = term;
}

/// <summary>Requests a read index for linearizable reads at the sender.</summary>
internal sealed class ReadIndex(ulong run, long token) : PrimaryBackupMessage
{
    public ulong Run { get; } = run;
    public long Token { get; } = token;
}

/// <summary>Returns a read index. If the request was refused, the read must be retried later.</summary>
internal sealed class ReadIndexReply(ulong run, long token, long index, bool granted) : PrimaryBackupMessage
{
    public ulong Run { get; } = run;
    public long Token { get; } = token;
    public long Index { get; } = index;
    public bool Granted { get; } = granted;
}
