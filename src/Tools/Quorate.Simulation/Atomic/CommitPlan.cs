namespace Quorate.Simulation.Atomic;

/// <summary>The parameters that a seed selects for an atomic commit simulation.</summary>
internal sealed class CommitPlan
{
    /// <summary>
    /// With <paramref name="failStop"/>, crashes and late duplicates are the only faults. Three-phase commit is correct only in that model.
    /// </summary>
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
        if (failStop)
            return;
        Loss = prng.Chance(0.6) ? Pick(ref prng, 0.01, 0.1) : 0;
        Late = prng.Chance(0.6) ? Pick(ref prng, 0.02, 0.2) : 0;
        Partition = prng.Chance(0.6) ? Pick(ref prng, 100_000, 500_000) : 0;
        Pause = prng.Chance(0.4) ? Pick(ref prng, 100_000, 400_000) : 0;
    }

    public int Members { get; }

    /// <summary>The mean interval between transactions.</summary>
    public long ThinkMicros { get; }

    /// <summary>The maximum duration of a disk sync and of a resource request.</summary>
    public long DiskMicros { get; }
    public long ResourceMicros { get; }

    /// <summary>The probabilities that a participant is read-only, and that it cannot commit.</summary>
    public double ReadOnly { get; }
    public double Refuses { get; }

    public double Loss { get; }
    public double Double { get; }
    public double Late { get; }
    public long LateMicros { get; }

    /// <summary>The mean interval between faults of each kind in microseconds, or 0 for none.</summary>
    public long Kill { get; }
    public long PowerCutOfAll { get; }
    public long Partition { get; }
    public long Pause { get; }

    /// <summary>The maximum length of an outage, a partition or a pause.</summary>
    public long DownMicros { get; }

    private static T Pick<T>(ref Prng prng, params ReadOnlySpan<T> of) => of[(int)prng.Below(of.Length)];
}
