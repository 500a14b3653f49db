namespace Quorate.Simulation.Atomic;

/// <summary>The parameters that a seed selects for an atomic commit simulation.</summary>
internal sealed class CommitPlan
{
    /// <param name="prng">The seed's chance.</param>
    /// <param name="failStop">
    /// Processes die and come back, and nothing else goes wrong: every message arrives in time (a second copy may come late), and nobody
    /// pauses. Three-phase commit is right there, and nowhere else.
    /// </param>
    public CommitPlan(ref Prng prng, bool failStop)
    {
        Members = 2 + (int)prng.Below(4);
        ThinkMicros = Pick(ref prng, 5_000, 20_000, 60_000);
        DiskMicros = Pick(ref prng, 100, 1_000, 2_000);
        ResourceMicros = Pick(ref prng, 20, 200);
        ReadOnly = Pick(ref prng, 0, 0.1, 0.5);
        Refuses = Pick(ref prng, 0, 0.05, 0.3);
        Double = prng.Chance(0.6) ? Pick(ref prng, 0.02, 0.2) : 0;
        LateMicros = Pick(ref prng, 5_000, 100_000, 800_000);
        Kill = prng.Chance(0.85) ? Pick(ref prng, 30_000, 150_000, 600_000) : 0;
        PowerCutOfAll = prng.Chance(0.3) ? 900_000 : 0;
        DownMicros = Pick(ref prng, 10_000, 200_000, 900_000);
        if (failStop) return;
        Loss = prng.Chance(0.6) ? Pick(ref prng, 0.01, 0.1) : 0;
        Late = prng.Chance(0.6) ? Pick(ref prng, 0.02, 0.2) : 0;
        Partition = prng.Chance(0.6) ? Pick(ref prng, 100_000, 500_000) : 0;
        Pause = prng.Chance(0.4) ? Pick(ref prng, 100_000, 400_000) : 0;
    }

    public int Members { get; }

    /// <summary>Between two transactions.</summary>
    public long ThinkMicros { get; }

    /// <summary>A sync, and a word of a resource, take up to so long.</summary>
    public long DiskMicros { get; }
    public long ResourceMicros { get; }

    /// <summary>Chances of a part that only read, and of one that cannot commit.</summary>
    public double ReadOnly { get; }
    public double Refuses { get; }

    public double Loss { get; }
    public double Double { get; }
    public double Late { get; }
    public long LateMicros { get; }

    /// <summary>Micros from one such fault to the next, on average; 0: never.</summary>
    public long Kill { get; }
    public long PowerCutOfAll { get; }
    public long Partition { get; }
    public long Pause { get; }

    /// <summary>A process is down, and a cut lasts, up to so long.</summary>
    public long DownMicros { get; }

    private static T Pick<T>(ref Prng prng, params ReadOnlySpan<T> of) => of[(int)prng.Below(of.Length)];
}
