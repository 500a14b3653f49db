namespace Quorate.Lab.Chaos;

internal sealed record ChaosOptions
{
    public required int Nodes { get; init; }

    /// <summary>How our members agree.</summary>
    public string Protocol { get; init; } = "raft";

    public required ulong Seed { get; init; }

    /// <summary>The hand rests after so many kills and pauses.</summary>
    public required int Kills { get; init; }

    /// <summary>It rests after so many seconds, whatever it has done.</summary>
    public required double Seconds { get; init; }

    public required int Clients { get; init; }

    /// <summary>Data, logs and files stand below it.</summary>
    public required string Directory { get; init; }
}
