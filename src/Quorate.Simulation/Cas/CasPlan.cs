using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Cas;

/// <summary>The parameters that a seed selects for a CASPaxos simulation.</summary>
internal sealed class CasPlan : FaultPlan
{
    public CasPlan(ref Prng prng) : base(ref prng, pace: 1)
    {
        Transfer = 0; // nobody leads
        Members = prng.Chance(0.75) ? 3 : prng.Chance(0.7) ? 5 : prng.Chance(0.5) ? 1 : 4;
        Clients = 2 + (int)prng.Below(5);
        Keys = 1 + (int)prng.Below(3);
        ThinkMicros = Pick(ref prng, 500, 3_000, 20_000);
        Loss = prng.Chance(0.5) ? Pick(ref prng, 0.005, 0.03, 0.15) : 0;
        Double = prng.Chance(0.5) ? Pick(ref prng, 0.01, 0.1) : 0;
        Late = prng.Chance(0.6) ? Pick(ref prng, 0.01, 0.05, 0.2) : 0;
        LateMicros = Pick(ref prng, 5_000, 100_000, 800_000);
        Steady = prng.Chance(0.4);
        OneRoundTrip = prng.Chance(0.75);
        Deletes = prng.Chance(0.6) ? Pick(ref prng, 0.05, 0.3) : 0;
        Retries = prng.Chance(0.5);
        // What a retry needs is forgotten with the deletion (README rule 10), so a client that asks again and a register that is collected at once do not stand in one world.
        CollectMicros = Retries ? 120_000_000 : Pick(ref prng, 1_000, 20_000, 150_000);
        MaxClients = Retries ? 64 : Pick(ref prng, 2, 6, 64);
        SnapshotBytes = Pick(ref prng, 2_000, 20_000, 1_000_000);
        ValueBytes = Pick(ref prng, 0, 50, 1_500);
        SegmentBytes = Pick(ref prng, 64 * 1024, 128 * 1024, 512 * 1024);
        RecentBytes = Pick(ref prng, 8 * 1024, 32L * 1024 * 1024);
        Membership = Rate(ref prng, 0.4);
        Spares = Membership > 0 ? (int)prng.Below(3) : 0;
        Unmounted = Members >= 3 ? Rate(ref prng, 0.15) : 0;
        RescanKeys = Pick(ref prng, 1, 2, 1_000);
        EpochRounds = prng.Chance(0.15) ? Pick(ref prng, 300, 2_000) : Limits.RegisterEpochRounds;
    }

    /// <summary>That the group is formed with.</summary>
    public int Members { get; }

    /// <summary>That stand by until somebody adds them.</summary>
    public int Spares { get; }

    /// <summary>An operator adds or removes a member.</summary>
    public long Membership { get; }

    /// <summary>A member starts without its disk, which is put back later.</summary>
    public long Unmounted { get; }

    /// <summary>A page of a rescan.</summary>
    public int RescanKeys { get; }

    /// <summary>So few in some worlds that the group comes to their end again and again.</summary>
    public long EpochRounds { get; }
    public int Clients { get; }
    public int Keys { get; }
    public long ThinkMicros { get; }
    public double Loss { get; }
    public double Double { get; }
    public double Late { get; }
    public long LateMicros { get; }

    /// <summary>Clients stay with a member, so that its next ballots are used.</summary>
    public bool Steady { get; }
    public bool OneRoundTrip { get; }

    /// <summary>Of all changes.</summary>
    public double Deletes { get; }

    /// <summary>Clients have numbers and ask again, at another member, for what they have no answer to.</summary>
    public bool Retries { get; }
    public long CollectMicros { get; }
    public int MaxClients { get; }
    public long SnapshotBytes { get; }

    /// <summary>Bytes that pad a value.</summary>
    public int ValueBytes { get; }
    public int SegmentBytes { get; }
    public long RecentBytes { get; }
}
