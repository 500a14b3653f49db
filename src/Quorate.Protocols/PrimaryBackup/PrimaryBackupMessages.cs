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

    /// <summary>The index of the last entry in the message, or <see cref="PrevIndex"/> if it has none.</summary>
    public required long Last { get; init; }
    public required long Commit { get; init; }

    /// <summary>The primary's latest round. Echoing it confirms reads and grants a lease from the start of the round.</summary>
    public required long Round { get; init; }

    /// <summary>The receiver's last timestamp (own clock and run) before a round that is now confirmed (sessions.md §6.2).</summary>
    public long ProvenMicros { get; init; }
    public ulong ProvenRun { get; init; }

    /// <summary>The received entries, valid until the codec decodes again. At the sender, they are in the journal instead.</summary>
    public ReadOnlyMemory<TermedEntry> Entries { get; init; }

    public long First => PrevIndex + 1;
    public int Count => (int)(Last - PrevIndex);
    public override (long First, long Last) Range => (First, Last);
}

/// <summary>The outcome that an <see cref="AppendReply"/> reports.</summary>
internal enum AppendResult : byte
{
    /// <summary>The log matches the primary's and is durable up to Match.</summary>
    Holds = 1,

    /// <summary>The entry at RejectedPrev is missing or differs. The hint indicates where to continue.</summary>
    Differs,

    /// <summary>The replica's state is lost or has diverged, so it needs a snapshot.</summary>
    NeedsState,

    /// <summary>The terms differ, so the message was ignored. If the sender's term is the lower one, it needs the latest view.</summary>
    OtherTerm,

    /// <summary>The snapshot arrived but could not be stored, and must be sent again.</summary>
    NotStored,

    /// <summary>The snapshot is older than the start of the sender's log, so a newer one is needed (storage.md §4.5).</summary>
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

    /// <summary>The sender's highest index whose term is not above the rejected entry's, followed by its term (§6.2).</summary>
    public long HintIndex { get; init; }
    public ulong HintTerm { get; init; }

    /// <summary>
    /// The round of the Append. By echoing it, the sender promises to commit and answer nothing as a primary for one lease period.
    /// </summary>
    public required long Round { get; init; }

    /// <summary>The sender's monotonic timestamp for this message.</summary>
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
