using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Typed;

/// <summary>The outcome of a data operation, as far as its client knows.</summary>
internal enum DataOutcome : byte
{
    /// <summary>Not answered: it may take effect at any time, or never.</summary>
    Open,
    Done,

    /// <summary>Its condition did not hold.</summary>
    No,

    /// <summary>Its client was told that it takes no effect, now or later.</summary>
    Never,
}

/// <summary>A client's operation on one row and its result.</summary>
internal sealed class SimDataOperation
{
    public required int Client { get; init; }
    public required int Row { get; init; }
    public bool IsRead { get; init; }

    /// <summary>What is written, 0: the entry is removed. A counter grows by one, always.</summary>
    public long Value { get; init; }

    /// <summary>What must stand there, as <see cref="EntryModel"/> has it.</summary>
    public long Expected { get; init; } = EntryModel.Whatever;

    public long ExpectedVersion { get; init; }

    /// <summary>Among what each user asks at the end.</summary>
    public bool IsFinal { get; init; }

    public bool IsOwned { get; init; }
    public long TtlMillis { get; init; }

    /// <summary>Of the grant under which it is done; 0: under none.</summary>
    public long Token { get; init; }

    /// <summary>The world's order number, and its time.</summary>
    public required long Called { get; init; }
    public required long Micros { get; init; }

    public DataOutcome Outcome { get; set; }
    public long Returned { get; set; } = long.MaxValue;

    /// <summary>What was read, what stood there instead, or the counter's new number.</summary>
    public long Seen { get; set; }

    /// <summary>Whether the session that sent it last still lives by its client's clock.</summary>
    public Func<bool> IsSessionAlive { get; set; } = static () => false;

    /// <summary>The version at which it took effect in the replicated state; 0: not yet.</summary>
    public long Version { get; set; }

    public override string ToString() =>
        $"client {Client}'s {(IsRead ? "read" : $"write of {Value}")} at row {Row}, " +
        $"asked at {Micros}{(Token == 0 ? "" : $" under 0x{Token:x}")}";

    public Operation ToOperation() => new()
    {
        Client = Client, Key = Row, Called = Called, Returned = Returned, Kind = IsRead ? EntryModel.Read : EntryModel.Write,
        Input = Value, Input2 = Expected, Output = IsRead ? Seen : Outcome == DataOutcome.Done ? 1 : 0, Output2 = Seen,
    };
}
