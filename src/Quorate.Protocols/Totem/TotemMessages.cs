namespace Quorate.Protocols.Totem;

/// <summary>The base class of Totem messages. The <see cref="Sender"/> is passed separately.</summary>
internal abstract class TotemMessage : ProtocolMessage;

/// <summary>
/// Identifies a ring by its representative, that member's run, and T95's ring sequence number, which exceeds that of every ring its members
/// have entered. The run makes the ID unique without a disk (totem.md §17 H8). With a disk, the number alone is unique among rings that can
/// decide (README, "Why it is safe").
/// </summary>
internal readonly record struct RingId(ReplicaId Representative, ulong Run, ulong Number)
{
    public bool IsNone => Number == 0;

    public override string ToString() => IsNone ? "none" : $"{Representative}/{Number}";
}

/// <summary>The kind of content in a <see cref="Regular"/>. The ring does not interpret the payload.</summary>
internal enum RingContent : byte
{
    /// <summary>What was proposed here, in order.</summary>
    Entries = 1,

    /// <summary>The primary layer's own: what a member says of its log (<see cref="LogWord"/>).</summary>
    LogWord = 2,

    /// <summary>A message of an old ring, told again while the new one forms (T95 §5, recovery).</summary>
    Old = 3,
}

/// <summary>
/// An immutable message with its position in the ring's order (T95 §4). Every member keeps it until all have received it.
/// </summary>
internal sealed class Regular : TotemMessage
{
    public required RingId Ring { get; init; }

    /// <summary>From 1, without a hole.</summary>
    public required long Seq { get; init; }
    public required ReplicaId Origin { get; init; }
    public required RingContent Content { get; init; }

    /// <summary>Delivered only when every member of the ring has it, or in a transitional configuration; else in agreed order.</summary>
    public bool Safe { get; init; }

    public Entry[] Entries { get; init; } = [];

    /// <summary><see cref="RingContent.Old"/>: the message, of the ring that it was ordered on.</summary>
    public Regular? Old { get; init; }
}

/// <summary>The token's fields (T95 §4), which the holder updates.</summary>
internal struct TokenFields
{
    /// <summary>seq: the highest that was given out.</summary>
    public long Seq;

    /// <summary>aru: everybody has everything up to here, as far as the token knows; and who last lowered it, none when nobody holds it down.</summary>
    public long Aru;
    public ReplicaId AruHolder;

    /// <summary>fcc: messages that the others sent during the last rotation. backlog: messages that wait at all members together.</summary>
    public int Sent;
    public int Waiting;

    /// <summary>Ours: who ordered last. An idle token rests there, so long.</summary>
    public ReplicaId RestsAt;
    public int RestMicros;

    /// <summary>Ours: so many members more may not let it rest: somebody waits for a whole rotation.</summary>
    public int Hurry;

    /// <summary>
    /// Only while messages of old rings are told again. Done: who has told all that it had to. InstallSeq: when all were done, the highest seq by then; -1 before. Complete: who has everything up to it.
    /// </summary>
    public MemberSet Done;
    public long InstallSeq;
    public MemberSet Complete;

    public readonly bool Exchanging => InstallSeq >= 0 || !Done.IsEmpty;
}

/// <summary>The token that circulates on the ring and permits its holder to order messages. A copy with an old number is ignored.</summary>
internal sealed class Token(RingId ring, long number, TokenFields words, long[] requests, long[] marks) : TotemMessage
{
    public RingId Ring { get; } = ring;

    /// <summary>token_seq: grows with each hop.</summary>
    public long Number { get; } = number;
    public TokenFields Fields { get; } = words;

    /// <summary>rtr list: what somebody misses.</summary>
    public long[] Requests { get; } = requests;

    /// <summary>What the layer above says at each member, by its seat; each writes its own only. For the primary: how far its log of this epoch is durable (totem.md §10 P11).</summary>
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

    /// <summary>Grows over a run: an older greeting that comes late is dropped.</summary>
    public required long Number { get; init; }

    /// <summary>Whom the sender heard lately; and of those, who says that it hears the sender.</summary>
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

    /// <summary>proc_set and fail_set: everybody that is spoken of, and who of them is believed to have failed.</summary>
    public required MemberSet Proposed { get; init; }
    public required MemberSet Failed { get; init; }

    /// <summary>Peers to whom the sender's link was reset.</summary>
    public required MemberSet Down { get; init; }

    /// <summary>Who votes, as far as the sender's log tells; whose log is newer knows better. And whether they have a quorum in that ring.</summary>
    public required MemberSet Voters { get; init; }
    public required bool Quorate { get; init; }

    /// <summary>The sender takes no seat: it stops, or lacks too much. Nobody waits for it.</summary>
    public required bool Aside { get; init; }

    public override MemberSet Members => Proposed - Failed;
}

/// <summary>
/// Announces a ring to non-members, periodically and in reply to a Join, so that idle rings can merge (T95 §5; merge detect).
/// </summary>
internal sealed class Probe : Greeting
{
    public required RingId Ring { get; init; }
    public required MemberSet On { get; init; }

    /// <summary>The sender's log is running, and this much of it is decided; 0: it is not.</summary>
    public required long Decided { get; init; }

    /// <summary>You lack too much for a seat, or have no vote: fetch from me.</summary>
    public required bool Feeds { get; init; }

    public override MemberSet Members => On;
}

/// <summary>The information that a member writes into the commit token on its first rotation.</summary>
internal sealed record RingMemberInfo(ReplicaId Id)
{
    public bool Filled { get; init; }
    public ulong Directory { get; init; }
    public ulong Run { get; init; }

    /// <summary>The ring that it was on; everything up to Aru came from there, and nothing behind High.</summary>
    public RingId Old { get; init; }
    public long Aru { get; init; }
    public long High { get; init; }

    /// <summary>Every member of the old ring had everything up to here.</summary>
    public long Stable { get; init; }

    /// <summary>Whose messages it delivers behind a hole, because somebody else may have done so (T95: my_deliver_memb).</summary>
    public MemberSet Obliged { get; init; }
}

/// <summary>Circulates twice around a new ring: first to collect each member's information, and then to distribute it (T95 §5).</summary>
internal sealed class CommitToken(RingId ring, int hop, RingMemberInfo[] ringMembers) : TotemMessage
{
    public RingId Ring { get; } = ring;

    /// <summary>0 at its maker; grows with each hop. What is not above the last one seen is a copy.</summary>
    public int Hop { get; } = hop;

    /// <summary>In ring order: ascending.</summary>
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

    /// <summary>The asker's own, growing: an answer to an earlier question is nobody's.</summary>
    public required long Number { get; init; }

    /// <summary>The ring that both are on; none when the asker is outside. On the ring it gets the whole log, outside it what is decided.</summary>
    public required RingId Ring { get; init; }
    public required long Prev { get; init; }
    public required ulong PrevTerm { get; init; }

    /// <summary>What its log begins on is lost, and a snapshot below this would not help (storage.md §4.5); 0: it needs none.</summary>
    public long SnapshotFrom { get; init; }
}

/// <summary>
/// Carries the entries after (Prev, PrevTerm); the sender specifies them as a range of its log. If the logs differ there, it carries the
/// sender's highest index whose term is not above the requested one, from which the requester backtracks.
/// </summary>
internal sealed class Supply : TotemMessage
{
    /// <summary>The question's: an answer to an earlier life of the asker is nobody's, too.</summary>
    public required ulong Run { get; init; }
    public required long Number { get; init; }
    public required bool Matches { get; init; }
    public required long Prev { get; init; }
    public required ulong PrevTerm { get; init; }
    public required long Last { get; init; }

    /// <summary>Everything up to here is decided.</summary>
    public required long Decided { get; init; }

    /// <summary>No log here reaches back so far: a snapshot comes, which may take its time.</summary>
    public bool SnapshotComes { get; init; }

    /// <summary>Set by the codec at the receiver: Last - Prev entries, in the codec's own buffer, valid until it decodes again.</summary>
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
