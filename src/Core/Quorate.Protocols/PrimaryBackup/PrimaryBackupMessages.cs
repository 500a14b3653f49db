using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>A primary-backup message. The sender is passed separately, as a <see cref="Sender"/>.</summary>
internal abstract class PrimaryBackupMessage : ProtocolMessage;

/// <summary>Carries the sender's latest view, so that the receiver needs no link to the root.</summary>
internal sealed class ViewNews(Payload row) : PrimaryBackupMessage
{
    public Payload Row { get; } = row;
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

/// <summary>Requests a read index from the primary.</summary>
internal sealed class ReadIndex(ulong run, long token) : ReadRequestMessage(run, token);

/// <summary>Answers a <see cref="ReadIndex"/>.</summary>
internal sealed class ReadIndexReply(ulong run, long token, long index, bool granted) : ReadReplyMessage(run, token, index, granted);
