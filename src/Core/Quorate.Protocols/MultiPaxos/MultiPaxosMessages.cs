using Quorate.Protocols.Leading;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>A Multi-Paxos message. The sender is passed separately, as a <see cref="Sender"/>.</summary>
internal abstract class MultiPaxosMessage : ProtocolMessage;

/// <summary>
/// A range of slots accepted in one ballot. Lost means that the values are damaged and only their headers remain (storage.md §2.4).
/// </summary>
internal readonly record struct AcceptedRun(long First, long Last, ulong Ballot, bool Lost = false);

/// <summary>
/// A slot up to which a replica knows everything to be chosen, and its stamp there. Any replica with the same stamp in that slot also holds
/// the chosen values up to it, because a ballot is accepted without holes.
/// </summary>
internal readonly record struct KnownChosen(long Index, ulong Ballot);

/// <summary>
/// Asks whether an acceptor would promise a ballot, to find out which are reachable. It changes no state (paxos.md §4.3.1, §7.10).
/// </summary>
internal sealed class PrePrepare(Ballot ballot) : MultiPaxosMessage
{
    public Ballot Ballot { get; } = ballot;
}

/// <summary>
/// Answers a pre-prepare with the acceptor's promise and chosen slot. The receiver treats nothing as chosen on this basis until its own
/// promise is at least as high.
/// </summary>
internal sealed class PrePrepareReply(Ballot ballot, bool granted, Ballot promised, KnownChosen chosen, bool feeds) : MultiPaxosMessage
{
    /// <summary>The ballot of the request.</summary>
    public Ballot Ballot { get; } = ballot;
    public bool Granted { get; } = granted;
    public Ballot Promised { get; } = promised;
    public KnownChosen Chosen { get; } = chosen;

    /// <summary>Whether the sender can supply its chosen values, which it cannot if it has lost its base.</summary>
    public bool Feeds { get; } = feeds;
}

/// <summary>
/// Phase 1a for all slots from <see cref="From"/> on (PMS §3), sent once the sender's own promise is durable. A leader sends it again to
/// learn a peer's log.
/// </summary>
internal sealed class Prepare(Ballot ballot, long from, bool more, Ballot handedOverBy) : MultiPaxosMessage
{
    public Ballot Ballot { get; } = ballot;
    public long From { get; } = from;

    /// <summary>Whether this requests the next part of a promise whose ranges did not fit into one message.</summary>
    public bool More { get; } = more;

    /// <summary>The ballot of the leader that is handing over. Its followers ignore stickiness and leases for this request.</summary>
    public Ballot HandedOverBy { get; } = handedOverBy;
}

/// <summary>
/// Phase 1b: promises to accept nothing below <see cref="Ballot"/> in any slot, and lists the accepted ranges without their values. It is
/// sent once all of this is durable.
/// </summary>
internal sealed class Promised : MultiPaxosMessage
{
    public required Ballot Ballot { get; init; }

    /// <summary>The last slot known to be chosen, even if compacted, so that it does not look unaccepted (paxos.md, bug 12).</summary>
    public required KnownChosen Chosen { get; init; }
    public required bool Feeds { get; init; }

    /// <summary>The last slot of the sender's log.</summary>
    public required long Last { get; init; }

    /// <summary>
    /// The accepted ranges, ascending and contiguous, from the first slot that was requested or is not known to be chosen. If they end
    /// before Last, the report has more parts.
    /// </summary>
    public required AcceptedRun[] Runs { get; init; }

    /// <summary>The sender's run, followed by its monotonic timestamp for this message.</summary>
    public required ulong Run { get; init; }
    public required long SentMicros { get; init; }

    public bool Complete => Last <= Chosen.Index || (Runs.Length > 0 ? Runs[^1].Last : Chosen.Index) >= Last;
}

/// <summary>Reports that the acceptor has promised a higher ballot (PMS §2.5).</summary>
internal sealed class Rejected(Ballot ballot, Ballot promised) : MultiPaxosMessage
{
    public Ballot Ballot { get; } = ballot;
    public Ballot Promised { get; } = promised;
}

/// <summary>Requests the values of slots that a candidate lacks.</summary>
internal sealed class Fetch(long token, long first, long last) : MultiPaxosMessage
{
    /// <summary>The request number, which the reply echoes.</summary>
    public long Token { get; } = token;
    public long First { get; } = first;
    public long Last { get; } = last;
}

/// <summary>Returns the requested entries with the sender's stamps.</summary>
internal sealed class Values : MultiPaxosMessage
{
    public required long Token { get; init; }

    /// <summary>The sender's promise. The receiver must promise at least this ballot before it treats these slots as chosen.</summary>
    public required Ballot Promised { get; init; }
    public required long First { get; init; }
    public required long Last { get; init; }

    /// <summary>The last slot that the sender knows to be chosen.</summary>
    public required long Chosen { get; init; }

    /// <summary>The received entries. They are in the codec's buffer and are valid only until it decodes again.</summary>
    public ReadOnlyMemory<StampedEntry> Entries { get; init; }

    public int Count => (int)(Last - First + 1);
    public override (long First, long Last) Range => (First, Last);
}

/// <summary>An entry in a message, with the ballot in which the sender accepted it.</summary>
internal readonly record struct StampedEntry(ulong Ballot, Entry Entry);

/// <summary>
/// Phase 2a for a range of slots, which also serves as a heartbeat and announces chosen slots (PMS §3). The codec copies First to Last from
/// the sender's journal into <see cref="Entries"/>. An entry that the leader found already chosen keeps its stamp; all others are stamped
/// with this ballot.
/// </summary>
internal sealed class Accept : MultiPaxosMessage
{
    public required Ballot Ballot { get; init; }

    /// <summary>
    /// The slot before the first entry. The receiver must have accepted every slot up to it in this ballot, or know it to be chosen
    /// (contiguous mode, paxos.md §4.4.6).
    /// </summary>
    public required long Behind { get; init; }
    public required long Last { get; init; }

    /// <summary>The last chosen slot. The receiver adopts it only as far as it holds this ballot's values (paxos.md §4.4.4).</summary>
    public required long Chosen { get; init; }

    /// <summary>A slot from the receiver's promise, or index 0. If the stamp there matches, its log is chosen up to that slot.</summary>
    public KnownChosen Known { get; init; }

    /// <summary>
    /// The slots that the receiver already holds from the ballots that phase 1 found. It accepts them again in this ballot, so their values
    /// are not resent (paxos.md §4.3.5).
    /// </summary>
    public AcceptedRun[] Restamped { get; init; } = [];

    /// <summary>The leader's latest round, an increasing number that the reply echoes.</summary>
    public required long Round { get; init; }

    /// <summary>Whether a write quorum replied recently. If not, the receiver looks for a new leader (paxos.md §7.10).</summary>
    public required bool Connected { get; init; }

    /// <summary>
    /// The receiver's latest timestamp (on its own clock, in incarnation <see cref="ProvenLife"/>) after which the sender is proven to have
    /// been the leader, or 0 (sessions.md §6.2).
    /// </summary>
    public required long ProvenMicros { get; init; }
    public required ulong ProvenLife { get; init; }

    /// <summary>The received entries. To avoid allocation, they are in the codec's buffer, valid until it decodes again.</summary>
    public ReadOnlyMemory<StampedEntry> Entries { get; init; }

    public long First => Behind + 1;
    public int Count => (int)(Last - Behind);
    public override (long First, long Last) Range => (First, Last);
    public override bool NamesSentEntries => Count == 0 && Behind > 0;
}

/// <summary>
/// Phase 2b: every slot up to <see cref="UpTo"/> is durable, and is either accepted in this ballot or known to be chosen.
/// </summary>
internal sealed class Accepted : MultiPaxosMessage
{
    public required Ballot Ballot { get; init; }
    public required long UpTo { get; init; }

    /// <summary>The <see cref="Accept.Behind"/> of an Accept that was refused because it would leave a hole, or 0.</summary>
    public long Missed { get; init; }

    /// <summary>The slot of the latest configuration that the sender durably knows to be chosen.</summary>
    public required long Ruling { get; init; }

    /// <summary>The round of the Accept that this message answers.</summary>
    public required long Round { get; init; }

    /// <summary>How long from receipt of the Accept the sender promises nothing to others, or 0 (paxos.md §4.6.2).</summary>
    public long LeaseMicros { get; init; }

    /// <summary>The sender's run, followed by its monotonic timestamp for this message.</summary>
    public required ulong Run { get; init; }
    public required long SentMicros { get; init; }
}

/// <summary>
/// Transfers a snapshot to a replica that needs compacted slots. Its content is chosen, so any replica may send it. The host streams the
/// body at low priority and delivers the message when the body is complete.
/// </summary>
internal sealed class Install(Ballot ballot, ConfigurationAt configuration, BodyHandle body) : BodyMessage(body)
{
    /// <summary>The sender's promised ballot.</summary>
    public Ballot Ballot { get; } = ballot;

    /// <summary>The configuration at the snapshot's index, which may not be the latest.</summary>
    public ConfigurationAt Configuration { get; } = configuration;
}

/// <summary>
/// Reports that every slot up to <see cref="UpTo"/> is chosen and durable. A value below the snapshot's index means that installation
/// failed.
/// </summary>
internal sealed class Installed(Ballot ballot, long upTo, ulong run, long sentMicros, bool tooOld = false) : MultiPaxosMessage
{
    public Ballot Ballot { get; } = ballot;
    public long UpTo { get; } = upTo;
    public ulong Run { get; } = run;
    public long SentMicros { get; } = sentMicros;

    /// <summary>Whether the snapshot is older than the sender's lost base, so that a newer one is needed (storage.md §4.5).</summary>
    public bool TooOld { get; } = tooOld;
}

/// <summary>Tells the target of a leadership transfer to campaign immediately.</summary>
internal sealed class HandOver(Ballot ballot) : MultiPaxosMessage
{
    public Ballot Ballot { get; } = ballot;
}

/// <summary>Requests a read index from the leader. Its run is the sender's <see cref="MultiPaxosState.Incarnation"/>.</summary>
internal sealed class ReadIndex(ulong run, long token) : ReadRequestMessage(run, token);

/// <summary>Answers a <see cref="ReadIndex"/>.</summary>
internal sealed class ReadIndexReply(ulong run, long token, long index, bool granted) : ReadReplyMessage(run, token, index, granted);
