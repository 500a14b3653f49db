using Quorate.Simulation.Core;

namespace Quorate.Simulation.Cas;

/// <summary>The parameters that a seed selects for a CASPaxos simulation.</summary>
internal sealed class CasPlan : PacketPlan
{
    public CasPlan(ref Prng prng)
        : base(ref prng)
    {
        Transfer = 0; // CASPaxos has no leader
        Members =
            prng.Chance(0.75) ? 3
            : prng.Chance(0.7) ? 5
            : prng.Chance(0.5) ? 1
            : 4;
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
        // Collecting a register discards what a retry needs (caspaxos.md, rule 10), so retries are never combined with fast collection.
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

    /// <summary>The mean interval at which a member starts without its disk, which is put back later.</summary>
    public long Unmounted { get; }

    /// <summary>The page size of a rescan.</summary>
    public int RescanKeys { get; }

    /// <summary>The number of rounds per epoch. Some seeds make it small, so that epochs run out repeatedly.</summary>
    public long EpochRounds { get; }

    /// <summary>Whether clients stay with one member, so that its prepared ballots are used.</summary>
    public bool Steady { get; }
    public bool OneRoundTrip { get; }

    /// <summary>The fraction of changes that are deletions.</summary>
    public double Deletes { get; }

    /// <summary>Whether clients number their requests and retry unanswered ones at another member.</summary>
    public bool Retries { get; }
    public long CollectMicros { get; }
    public int MaxClients { get; }
}
