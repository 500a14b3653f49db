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
    /// <summary>The ballot that was asked about.</summary>
    public Ballot Ballot { get; } = ballot;
    public bool Granted { get; } = granted;
    public Ballot Promised { get; } = promised;
    public KnownChosen Chosen { get; } = chosen;

    /// <summary>It can hand over what it knows as chosen: the base of its log is not lost.</summary>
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

    /// <summary>Goes on behind a promise whose runs did not fit into one message.</summary>
    public bool More { get; } = more;

    /// <summary>The ballot of a leader that hands over: nobody who follows it holds this one up.</summary>
    public Ballot HandedOverBy { get; } = handedOverBy;
}

/// <summary>
/// Phase 1b: promises to accept nothing below <see cref="Ballot"/> in any slot, and lists the accepted ranges without their values. It is
/// sent once all of this is durable.
/// </summary>
internal sealed class Promised : MultiPaxosMessage
{
    public required Ballot Ballot { get; init; }

    /// <summary>Everything up to here is chosen, also where the log forgot it ("forgotten" is not "never accepted": paxos.md, bug 12).</summary>
    public required KnownChosen Chosen { get; init; }
    public required bool Feeds { get; init; }

    /// <summary>Where the log ends.</summary>
    public required long Last { get; init; }

    /// <summary>Ascending, without gaps, from the first slot that is asked about or not known as chosen here; up to Last, or there is more.</summary>
    public required AcceptedRun[] Runs { get; init; }

    /// <summary>The sender's run and monotone time when it wrote this.</summary>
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
    /// <summary>The asker's own number.</summary>
    public long Token { get; } = token;
    public long First { get; } = first;
    public long Last { get; } = last;
}

/// <summary>Returns the requested entries with the sender's stamps.</summary>
internal sealed class Values : MultiPaxosMessage
{
    public required long Token { get; init; }

    /// <summary>The sender's promise: whoever marks slots as chosen by this message has promised as much.</summary>
    public required Ballot Promised { get; init; }
    public required long First { get; init; }
    public required long Last { get; init; }

    /// <summary>Slots up to here are chosen.</summary>
    public required long Chosen { get; init; }

    /// <summary>Set by the codec at the receiver, valid until it decodes again.</summary>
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

    /// <summary>The last slot before the entries: the receiver must have accepted everything up to it in this ballot, or know it chosen (contiguous mode, paxos.md §4.4.6).</summary>
    public required long Behind { get; init; }
    public required long Last { get; init; }

    /// <summary>Everything up to here is chosen; the receiver follows as far as it holds this ballot's values (paxos.md §4.4.4).</summary>
    public required long Chosen { get; init; }

    /// <summary>What the receiver holds already, as its promise told: if its entry there has this stamp, all up to it is chosen and equal. Index 0: nothing.</summary>
    public KnownChosen Known { get; init; }

    /// <summary>Slots whose values the receiver holds already, under the ballots that they were found with in phase 1: it votes for them anew, no bytes travel (paxos.md §4.3.5).</summary>
    public AcceptedRun[] Restamped { get; init; } = [];

    /// <summary>The leader's newest round: an own, increasing number, echoed in the reply.</summary>
    public required long Round { get; init; }

    /// <summary>The leader heard a write quorum lately. Whoever hears that it did not looks for another (paxos.md §7.10).</summary>
    public required bool Connected { get; init; }

    /// <summary>The newest send time of this very receiver (in its clock, in its life <see cref="ProvenLife"/>) that is proven to lie before a moment at which this leader led; 0 for none (sessions.md §6.2).</summary>
    public required long ProvenMicros { get; init; }
    public required ulong ProvenLife { get; init; }

    /// <summary>Set by the codec at the receiver, valid until it decodes again (a step allocates nothing but its messages).</summary>
    public ReadOnlyMemory<StampedEntry> Entries { get; init; }

    public long First => Behind + 1;
    public int Count => (int)(Last - Behind);
    public override (long First, long Last) Range => (First, Last);
}

/// <summary>
/// Phase 2b: every slot up to <see cref="UpTo"/> is durable, and is either accepted in this ballot or known to be chosen.
/// </summary>
internal sealed class Accepted : MultiPaxosMessage
{
    public required Ballot Ballot { get; init; }
    public required long UpTo { get; init; }

    /// <summary>The Accept's <see cref="Accept.Behind"/> when that was more than is held here: nothing of it was taken. 0: taken.</summary>
    public long Missed { get; init; }

    /// <summary>The newest configuration that is durably known as chosen here.</summary>
    public required long Ruling { get; init; }

    /// <summary>Echo of the Accept's round.</summary>
    public required long Round { get; init; }

    /// <summary>For so long from the receipt on nobody else is promised anything (paxos.md §4.6.2); 0: no lease.</summary>
    public long LeaseMicros { get; init; }

    /// <summary>The replier's run and monotone time when it wrote this.</summary>
    public required ulong Run { get; init; }
    public required long SentMicros { get; init; }
}

/// <summary>
/// Transfers a snapshot to a replica that needs compacted slots. Its content is chosen, so any replica may send it. The host streams the
/// body at low priority and delivers the message when the body is complete.
/// </summary>
internal sealed class Install(Ballot ballot, ConfigurationAt configuration, BodyHandle body) : BodyMessage(body)
{
    /// <summary>What the sender has promised.</summary>
    public Ballot Ballot { get; } = ballot;

    /// <summary>The configuration as of the snapshot, not the latest.</summary>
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

    /// <summary>It lies below what the replier's log begins on, which is lost: the next one may not (storage.md §4.5).</summary>
    public bool TooOld { get; } = tooOld;
}

/// <summary>Tells the target of a leadership transfer to campaign immediately.</summary>
internal sealed class HandOver(Ballot ballot) : MultiPaxosMessage
{
    public Ballot Ballot { get; } = ballot;
}

/// <summary>Requests a read index for linearizable reads at the sender.</summary>
internal sealed class ReadIndex(ulong life, long token) : MultiPaxosMessage
{
    /// <summary>The asker's life (<see cref="MultiPaxosState.Incarnation"/>) and its own number: an answer to an earlier life's question is nobody's.</summary>
    public ulong Life { get; } = life;
    public long Token { get; } = token;
}

/// <summary>Returns a read index. If the request was refused, the read must be retried later.</summary>
internal sealed class ReadIndexReply(ulong life, long token, long index, bool granted) : MultiPaxosMessage
{
    public ulong Life { get; } = life;
    public long Token { get; } = token;
    public long Index { get; } = index;
    public bool Granted { get; } = granted;
}
