using Quorate.Protocols.Broadcast;

namespace Quorate.Simulation.Broadcast;

/// <summary>The parameters that a seed selects for a broadcast simulation.</summary>
internal sealed class TreePlan
{
    public TreePlan(ref Prng prng)
    {
        Members = (int)(
            prng.Below(40) switch
            {
                < 30 => prng.Between(2, 8),
                < 39 => prng.Between(8, 16),
                _ => prng.Between(16, 50),
            }
        );
        DelayMicros = prng.Between(100, 5_000);
        Capacity = (int)(prng.Chance(0.5) ? prng.Between(4, 20) : 1_000);
        PauseMicros = prng.Chance(0.5) ? prng.Between(100_000, 1_000_000) : prng.Between(1_000_000, 10_000_000);
        PauseMicros = Math.Max(PauseMicros, Members * Members * 5_000L); // each message goes to all
        Options = new TreeOptions
        {
            MaxDirect = prng.Chance(0.3) ? (int)prng.Between(1, 5) : 30,
            GraftTimeoutMicros = 30_000,
            KeepMicros = 8_000_000,
            AnswerBytes = (int)prng.Between(500, 10_000),
        };
    }

    public int Members { get; init; }

    /// <summary>The maximum message delay. Messages on one link stay in order.</summary>
    public long DelayMicros { get; init; }

    /// <summary>The number of unread messages that a link can hold.</summary>
    public int Capacity { get; init; }

    /// <summary>The mean interval between two publications of one member.</summary>
    public long PauseMicros { get; init; }

    /// <summary>The payload size, or 0 for mostly short and some long payloads.</summary>
    public int PayloadBytes { get; init; }

    public TreeOptions Options { get; init; }
}
