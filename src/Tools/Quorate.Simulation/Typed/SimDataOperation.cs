using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Typed;

/// <summary>The outcome of a data operation, as far as its client knows.</summary>
internal enum DataOutcome : byte
{
    /// <summary>The operation is unanswered. It may take effect at any time, or never.</summary>
    Open,
    Done,

    /// <summary>The operation's condition was not met.</summary>
    No,

    /// <summary>The operation had no effect and never will.</summary>
    Never,
}

/// <summary>A client's operation on one row and its result.</summary>
internal sealed class SimDataOperation
{
    public required int Client { get; init; }
    public required int Row { get; init; }
    public bool IsRead { get; init; }

    /// <summary>The value to write, or 0 to remove the entry. A counter always increases by one.</summary>
    public long Value { get; init; }

    /// <summary>The condition of the write, as <see cref="EntryModel"/> defines it.</summary>
    public long Expected { get; init; } = EntryModel.Whatever;

    public long ExpectedVersion { get; init; }

    /// <summary>Whether this is one of the final operations after healing.</summary>
    public bool IsFinal { get; init; }

    public bool IsOwned { get; init; }

    /// <summary>The time to live. If the write keeps the existing one, the checker sets this when the write takes effect.</summary>
    public long TtlMillis { get; set; }

    public bool KeepsTtl { get; init; }

    /// <summary>The fencing token, or 0 for none.</summary>
    public long Token { get; init; }

    /// <summary>The order number of the call. <see cref="Micros"/> is its simulated time.</summary>
    public required long Called { get; init; }
    public required long Micros { get; init; }

    public DataOutcome Outcome { get; set; }
    public long Returned { get; set; } = long.MaxValue;

    /// <summary>The value that was read or that failed the condition, or the counter's new value.</summary>
    public long Seen { get; set; }

    /// <summary>Returns whether the session that last sent the operation is still alive by its client's clock.</summary>
    public Func<bool> IsSessionAlive { get; set; } = static () => false;

    /// <summary>The version at which the operation took effect, or 0 if it has not yet.</summary>
    public long Version { get; set; }

    public override string ToString() =>
        $"client {Client}'s {(IsRead ? "read" : $"write of {Value}")} at row {Row}, "
        + $"asked at {Micros}{(Token == 0 ? "" : $" under 0x{Token:x}")}";

    public Operation ToOperation() =>
        new()
        {
            Client = Client,
            Key = Row,
            Called = Called,
            Returned = Returned,
            Kind = IsRead ? EntryModel.Read : EntryModel.Write,
            Input = Value,
            Input2 = Expected,
            Output =
                IsRead ? Seen
                : Outcome == DataOutcome.Done ? 1
                : 0,
            Output2 = Seen,
        };
}
