namespace Quorate.Lab.Chaos;

/// <summary>The parameters of a chaos run.</summary>
internal sealed record ChaosOptions
{
    public required int Nodes { get; init; }

    public string Protocol { get; init; } = "raft";

    public required ulong Seed { get; init; }

    /// <summary>Gets the number of kills and pauses after which fault injection stops.</summary>
    public required int Kills { get; init; }

    /// <summary>Gets the time after which fault injection stops.</summary>
    public required double Seconds { get; init; }

    public required int Clients { get; init; }

    /// <summary>Gets the parent directory of all data and logs.</summary>
    public required string Directory { get; init; }
}
