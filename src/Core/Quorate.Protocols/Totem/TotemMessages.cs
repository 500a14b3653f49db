namespace Quorate.Protocols.Totem;

/// <summary>The base class of Totem messages. The <see cref="Sender"/> is passed separately.</summary>
internal abstract class TotemMessage : ProtocolMessage;

/// <summary>
/// Identifies a ring by its representative, that member's run, and T95's ring sequence number, which exceeds that of every ring its members
/// have entered. The run makes the ID unique without a disk (totem.md §17 H8). With a disk, the number alone is unique among rings that can
/// decide (totem.md, "Why it is safe").
/// </summary>
internal readonly record struct RingId(ReplicaId Representative, ulong Run, ulong Number)
{
    public bool IsNone => Number == 0;

    public override string ToString() => IsNone ? "none" : $"{Representative}/{Number}";
}

/// <summary>The kind of content in a <see cref="Regular"/>. The ring does not interpret the payload.</summary>
internal enum RingContent : byte
{
    /// <summary>Proposed entries, in order.</summary>
    Entries = 1,

    /// <summary>A member's log report, used by the log layer.</summary>
    LogWord = 2,

    /// <summary>A message of an old ring, retransmitted while the new one forms (T95 §5, recovery).</summary>
    Old = 3,
}

/// <summary>An immutable message and its position in the ring's order (T95 §4). Members keep it until all have received it.</summary>
internal sealed class Regular : TotemMessage
{
    public required RingId Ring { get; init; }

    /// <summary>The sequence number, consecutive from 1.</summary>
    public required long Seq { get; init; }
    public required ReplicaId Origin { get; init; }
    public required RingContent Content { get; init; }

    /// <summary>Whether delivery is safe rather than agreed: it waits for all members or for a transitional configuration.</summary>
    public bool Safe { get; init; }

    public Entry[] Entries { get; init; } = [];

    /// <summary>For <see cref="RingContent.Old"/>, the original message with its original ring.</summary>
    public Regular? Old { get; init; }
}

/// <summary>The token's fields (T95 §4), which the holder updates.</summary>
internal struct TokenFields
{
    /// <summary>seq: the highest sequence number assigned.</summary>
    public long Seq;

    /// <summary>aru: as far as the token knows, all members have all messages up to here. AruHolder lowered it, if set.</summary>
    public long Aru;
    public ReplicaId AruHolder;

    /// <summary>fcc and backlog: the messages sent during the last rotation, and the total waiting at all members.</summary>
    public int Sent;
    public int Waiting;

    /// <summary>Extension: the last member that ordered a message, where an idle token rests, and the length of the rest.</summary>
    public ReplicaId RestsAt;
    public int RestMicros;

    /// <summary>Extension: the number of hops before the token may rest, because a member is waiting for a full rotation.</summary>
    public int Hurry;

    /// <summary>
    /// Recovery progress. Done lists the members that have retransmitted all old messages. InstallSeq is the highest seq when all were
    /// done, or -1. Complete lists the members that have all messages up to InstallSeq.
    /// </summary>
    public MemberSet Done;
    public long InstallSeq;
    public MemberSet Complete;

    public readonly bool Exchanging => InstallSeq >= 0 || !Done.IsEmpty;
}

/// <summary>The token that circulates on the ring and permits its holder to order messages. A copy with an old number is ignored.</summary>
internal sealed class Token(RingId ring, long number, TokenFields fields, long[] requests, long[] marks) : TotemMessage
{
    public RingId Ring { get; } = ring;

    /// <summary>token_seq: increases with each hop.</summary>
    public long Number { get; } = number;
    public TokenFields Fields { get; } = fields;

    /// <summary>rtr list: the sequence numbers requested for retransmission.</summary>
    public long[] Requests { get; } = requests;

    /// <summary>
    /// One value per member, in ring order, written only by that member. The log layer stores the member's durable position in this epoch
    /// (totem.md §10 P11).
    /// </summary>
    public long[] Marks { get; } = marks;
}

/// <summary>
/// The term and index of a log's last entry, compared in that order. The log with the higher claim contains everything that was decided by
/// then.
/// </summary>
internal readonly record struct LogClaim(ulong Term, long Last) : IComparable<LogClaim>
{
    public int CompareTo(LogClaim other) => Term != other.Term ? Term.CompareTo(other.Term) : Last.CompareTo(other.Last);

    public static bool operator <(LogClaim a, LogClaim b) => a.CompareTo(b) < 0;

    public static bool operator >(LogClaim a, LogClaim b) => a.CompareTo(b) > 0;

    public static bool operator <=(LogClaim a, LogClaim b) => a.CompareTo(b) <= 0;

    public static bool operator >=(LogClaim a, LogClaim b) => a.CompareTo(b) >= 0;
}

/// <summary>The base class of messages that report connectivity, both within and between rings.</summary>
internal abstract class Greeting : TotemMessage
{
    public required ulong Run { get; init; }

    /// <summary>Increases within a run, so that a late, older message is dropped.</summary>
    public required long Number { get; init; }

    /// <summary>The members that the sender recently received from. Mutual lists those that also receive from the sender.</summary>
    public required MemberSet Heard { get; init; }
    public required MemberSet Mutual { get; init; }

    public required LogClaim Claim { get; init; }

    /// <summary>The ring that the sender is on, or proposes.</summary>
    public abstract MemberSet Members { get; }
}

/// <summary>Announces that the sender is forming a ring and lists the proposed members (T95 §5).</summary>
internal sealed class Join : Greeting
{
    /// <summary>The highest ring number that the sender knows of.</summary>
    public required ulong RingNumber { get; init; }

    /// <summary>proc_set and fail_set: the candidates for the ring, and those of them considered failed.</summary>
    public required MemberSet Proposed { get; init; }
    public required MemberSet Failed { get; init; }

    /// <summary>The peers whose link from the sender was reset.</summary>
    public required MemberSet Down { get; init; }

    /// <summary>The voters in the sender's log (a newer log takes precedence), and whether the ring has a quorum of them.</summary>
    public required MemberSet Voters { get; init; }
    public required bool Quorate { get; init; }

    /// <summary>Whether the sender declines to join, because it is shutting down. The others do not wait for it.</summary>
    public required bool Aside { get; init; }

    public override MemberSet Members => Proposed - Failed;
}

/// <summary>Announces a ring to non-members, periodically and after a Join, so that idle rings merge (T95 §5; merge detect).</summary>
internal sealed class Probe : Greeting
{
    public required RingId Ring { get; init; }
    public required MemberSet On { get; init; }

    /// <summary>The sender's decided position, or 0 if its ring cannot decide.</summary>
    public required long Decided { get; init; }

    /// <summary>Whether the receiver should fetch from the sender instead of joining, because it lags or is not a voter.</summary>
    public required bool Feeds { get; init; }

    public override MemberSet Members => On;
}

/// <summary>The information that a member writes into the commit token on its first rotation.</summary>
internal sealed record RingMemberInfo(ReplicaId Id)
{
    public bool Filled { get; init; }
    public ulong Directory { get; init; }
    public ulong Run { get; init; }

    /// <summary>The member's previous ring. It has all of that ring's messages up to Aru and none after High.</summary>
    public RingId Old { get; init; }
    public long Aru { get; init; }
    public long High { get; init; }

    /// <summary>All members of the old ring had all messages up to this sequence number.</summary>
    public long Stable { get; init; }

    /// <summary>The origins whose messages it must deliver even after a gap, as others may have (T95: my_deliver_memb).</summary>
    public MemberSet Obliged { get; init; }
}

/// <summary>Circulates twice around a new ring: first to collect each member's information, and then to distribute it (T95 §5).</summary>
internal sealed class CommitToken(RingId ring, int hop, RingMemberInfo[] ringMembers) : TotemMessage
{
    public RingId Ring { get; } = ring;

    /// <summary>The hop count, starting at 0. A token whose count is not above the last one seen is a duplicate.</summary>
    public int Hop { get; } = hop;

    /// <summary>The members in ring order, which is ascending by ID.</summary>
    public RingMemberInfo[] MemberInfos { get; } = ringMembers;
}

/// <summary>Asks the holder of a resting token to pass it on, because the sender has messages to order (hold cancel).</summary>
internal sealed class Wanted(RingId ring) : TotemMessage
{
    public RingId Ring { get; } = ring;
}

/// <summary>
/// Reports the sender's durable position directly, so that decisions need not wait for the token. The holder of a resting token also uses
/// it to announce the decided position.
/// </summary>
internal sealed class Held(RingId ring, long mark, long decided) : TotemMessage
{
    public RingId Ring { get; } = ring;
    public long Mark { get; } = mark;
    public long Decided { get; } = decided;
}

/// <summary>Requests the entries after (Prev, PrevTerm), outside the ring's ordering (totem.md §17 H5).</summary>
internal sealed class Fetch : TotemMessage
{
    public required ulong Run { get; init; }

    /// <summary>The requester's increasing request number. Replies to earlier requests are ignored.</summary>
    public required long Number { get; init; }

    /// <summary>The requester's ring, or none. A ring member may fetch the whole log, an outsider only decided entries.</summary>
    public required RingId Ring { get; init; }
    public required long Prev { get; init; }
    public required ulong PrevTerm { get; init; }

    /// <summary>The lowest useful snapshot index if the requester lost its base snapshot (storage.md §4.5), and otherwise 0.</summary>
    public long SnapshotFrom { get; init; }
}

/// <summary>
/// Carries the entries after (Prev, PrevTerm); the sender specifies them as a range of its log. If the logs differ there, it carries the
/// sender's highest index whose term is not above the requested one, from which the requester backtracks.
/// </summary>
internal sealed class Supply : TotemMessage
{
    /// <summary>The run from the request, so that replies to an earlier run of the requester are ignored.</summary>
    public required ulong Run { get; init; }
    public required long Number { get; init; }
    public required bool Matches { get; init; }
    public required long Prev { get; init; }
    public required ulong PrevTerm { get; init; }
    public required long Last { get; init; }

    /// <summary>The sender's decided position.</summary>
    public required long Decided { get; init; }

    /// <summary>Whether a snapshot follows, which may take a while, because the log does not reach back far enough.</summary>
    public bool SnapshotComes { get; init; }

    /// <summary>The Last - Prev entries, set by the receiver's codec. They are valid only until it decodes the next Supply.</summary>
    public ReadOnlyMemory<TermedEntry> Entries { get; init; }

    public int Count => (int)(Last - Prev);
    public override (long First, long Last) Range => (Prev + 1, Last);
}

/// <summary>
/// Carries a snapshot to a member that needs truncated entries. The host streams the body at low priority and delivers the message when it
/// is complete.
/// </summary>
internal sealed class SupplySnapshot(ConfigurationAt configuration, BodyHandle body) : BodyMessage(body)
{
    /// <summary>The configuration as of the snapshot.</summary>
    public ConfigurationAt Configuration { get; } = configuration;
}
