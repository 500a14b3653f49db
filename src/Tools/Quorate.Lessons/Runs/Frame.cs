namespace Quorate.Lessons.Runs;

/// <summary>The color in which the page shows something.</summary>
internal enum Tone
{
    Neutral,
    Accent,
    Ok,
    Warning,
    Error,
}

/// <summary>A named value. The page translates the key, and a value that starts with @ (docs/internals/design/lessons.md §3).</summary>
internal readonly record struct Field(string Key, string Value)
{
    public const string None = "–";

    public static implicit operator Field((string Key, object Value) field) => new(field.Key, $"{field.Value}");

    public static string Of(ReplicaId id) => id.IsNone ? None : id.ToString();

    public static string Of(bool value) => value ? "@yes" : "@no";
}

internal enum CellState
{
    /// <summary>The entry is only in memory.</summary>
    Unsynced,

    /// <summary>The entry is on disk, and the member does not know whether it is committed.</summary>
    Stored,
    Committed,
    Aborted,

    /// <summary>The member has decided this position differently than it was first decided.</summary>
    Conflict,

    /// <summary>A snapshot has replaced this entry and all earlier ones.</summary>
    Snapshot,
}

/// <summary>One position of a log.</summary>
/// <param name="Term">The term, ballot, zxid or view as it is shown.</param>
/// <param name="Color">A number that is equal for the entries of one leader.</param>
internal sealed record LogCell(long Index, string Term, int Color, string Value, CellState State);

/// <summary>What a protocol shows of a participant.</summary>
internal sealed record MemberState(string Role, Tone Tone, Field[] Fields, LogCell[] Log);

/// <summary>A participant's next timer.</summary>
/// <param name="Total">The milliseconds that remained when the timer was set.</param>
internal sealed record TimerView(string Key, long Millis, long Total);

/// <summary>What a participant is, which determines its shape and its place in the picture.</summary>
internal enum ParticipantKind
{
    Member,
    Client,

    /// <summary>A Paxos proposer that is not also an acceptor.</summary>
    Proposer,
    Coordinator,

    /// <summary>A member that receives the log and does not vote.</summary>
    Observer,

    /// <summary>Something outside the cluster, such as a database or a configuration service.</summary>
    Resource,
}

/// <summary>A participant in a frame.</summary>
/// <param name="Actions">The actions that the reader can apply to it. A question mark stands for a value.</param>
internal sealed record MemberView(string Name, MemberState State, bool IsUp, int PendingWrites, TimerView? Timer, string[] Actions)
{
    public ParticipantKind Kind { get; init; }

    /// <summary>Gets the label of the box that the picture draws around the participants of one group, or null.</summary>
    public string? Group { get; init; }
}

/// <summary>How a message is treated (docs/internals/design/lessons.md §2).</summary>
internal enum Traffic
{
    /// <summary>The message stays in flight until an action delivers it.</summary>
    Normal,

    /// <summary>Like <see cref="Normal"/>, and a wait ends when it is sent, even if it is lost.</summary>
    Notable,

    /// <summary>The message is delivered at once during a wait. Otherwise it is <see cref="Normal"/>.</summary>
    Periodic,

    /// <summary>The message is always delivered at once, and is not shown.</summary>
    Hidden,

    /// <summary>A reply that the member repeats when its pending write completes. It is sent only while that write is held.</summary>
    Preliminary,
}

/// <summary>What a protocol shows of a message.</summary>
/// <param name="Label">The few characters that accompany the type in diagrams.</param>
internal sealed record MessageContent(string Type, string Label, params Field[] Fields)
{
    public Tone Tone { get; init; } = Tone.Accent;

    [System.Text.Json.Serialization.JsonIgnore]
    public Traffic Traffic { get; init; }

    /// <summary>Returns this message as a positive or a negative reply.</summary>
    public MessageContent AsReply(bool isPositive = true) => this with { Tone = isPositive ? Tone.Ok : Tone.Error };

    public MessageContent AsHeartbeat() => this with { Tone = Tone.Neutral, Traffic = Traffic.Periodic };

    public MessageContent With(Traffic traffic) => this with { Traffic = traffic };
}

/// <summary>A message with its ends. Its id is stable for the rest of the run.</summary>
internal sealed record MessageView(int Id, string From, string To, MessageContent Content);

/// <summary>Something that happened in a step: the key of a sentence, and its arguments.</summary>
internal sealed record StepEvent(string Key, Tone Tone, params string[] Arguments);

/// <summary>A violated invariant, with the step that first violated it.</summary>
internal sealed record Violation(string Name, string Detail, int Step);

/// <summary>The state after one action, and what that action changed.</summary>
internal sealed record Frame
{
    /// <summary>Gets the action in the form that repeats it. The first frame has none.</summary>
    public required string Action { get; init; }

    public required long Millis { get; init; }
    public required MemberView[] Members { get; init; }

    /// <summary>Gets the latest positions as they were first decided at any member.</summary>
    public required LogCell[] Decided { get; init; }

    public required StepEvent[] Events { get; init; }
    public required MessageView[] Sent { get; init; }

    /// <summary>Gets the id of the message that this step delivered, or 0.</summary>
    public required int Delivered { get; init; }

    public required int[] Lost { get; init; }
    public required int[] InFlight { get; init; }
    public required int[] Delayed { get; init; }

    /// <summary>Gets the pairs of participants that cannot reach each other.</summary>
    public required string[][] BrokenLinks { get; init; }

    /// <summary>Gets the participants that a partition separates from the others.</summary>
    public required string[] SplitOff { get; init; }

    public required Violation[] Violations { get; init; }

    /// <summary>Gets a checksum of the run up to this frame, in two characters.</summary>
    public string Check { get; init; } = "";
}
