namespace Quorate.Simulation.Faults;

/// <summary>
/// The fault rates common to all simulations. Each seed selects its own subset and rates, because enabling all faults together hides some
/// bugs (swarm testing, Groce 2012). A rate is the mean time between two faults of a kind; 0 disables that kind.
/// </summary>
internal abstract class FaultPlan
{
    private readonly int _rarity; // the factor by which faults are rarer than usual

    private protected FaultPlan(ref Prng prng, int pace, int rarity = 1)
    {
        Pace = pace;
        _rarity = rarity;
        Crash = Rate(ref prng, 0.55);
        Kill = Rate(ref prng, 0.45);
        AllCrash = Once(ref prng, 0.15);
        Pause = Rate(ref prng, 0.3);
        Partition = Rate(ref prng, 0.5);
        OneWay = Rate(ref prng, 0.3);
        DiskStall = Rate(ref prng, 0.3);
        WallJump = Rate(ref prng, 0.2);
        Transfer = Rate(ref prng, 0.3);
        SlowDisk = prng.Chance(0.25);
        CrashInRecovery = prng.Chance(0.35) ? 0.3 : 0;
        DiskFull = Rate(ref prng, 0.2);
        DiskFails = Rate(ref prng, 0.25);
        Damage = Rate(ref prng, 0.3);
        Wipe = Rate(ref prng, 0.15);
        var aside = prng; // a separate stream, so that these draws do not affect the others
        aside = new Prng(aside.Next() ^ 0xFA01);
        PartialPartition = Rate(ref aside, 0.2);
        Flap = Rate(ref aside, 0.15);
        Swizzle = Rate(ref aside, 0.15);
        AllWallJump = Rate(ref aside, 0.1);
        CrashInSnapshot = Rate(ref aside, 0.2);
        CrashInSegmentChange = Rate(ref aside, 0.2);
        CrashInRename = Rate(ref aside, 0.2);
        SnapshotWriteLost = Rate(ref aside, 0.1);
    }

    /// <summary>Two members cannot reach each other, but all others can reach both.</summary>
    public long PartialPartition { get; }

    /// <summary>A link fails and recovers repeatedly.</summary>
    public long Flap { get; }

    /// <summary>Random links are blocked one by one and released in another order (FoundationDB's swizzle).</summary>
    public long Swizzle { get; }

    /// <summary>The wall clocks of all machines jump together.</summary>
    public long AllWallJump { get; }

    /// <summary>A machine crashes at a disk operation on a snapshot.</summary>
    public long CrashInSnapshot { get; }

    /// <summary>A machine crashes while a segment is created, named or opened.</summary>
    public long CrashInSegmentChange { get; }

    /// <summary>A machine crashes before a directory change.</summary>
    public long CrashInRename { get; }

    /// <summary>A snapshot write reports success but is lost or misdirected. The read-back detects it (storage.md §4.3).</summary>
    public long SnapshotWriteLost { get; }

    /// <summary>The factor by which fault intervals and durations are stretched relative to the core simulation.</summary>
    public int Pace { get; }

    /// <summary>A member loses its power.</summary>
    public long Crash { get; }

    /// <summary>A member's process is killed.</summary>
    public long Kill { get; }

    /// <summary>The time at which all machines lose power, or 0 for never.</summary>
    public long AllCrash { get; }
    public long Pause { get; }
    public long Partition { get; }
    public long OneWay { get; }
    public long DiskStall { get; }
    public long WallJump { get; }
    public long Transfer { get; private protected set; }

    /// <summary>A member's disk is temporarily full.</summary>
    public long DiskFull { get; }

    /// <summary>An operation of a member's disk fails (EIO); the member stops and is started again.</summary>
    public long DiskFails { get; }

    /// <summary>A member loses power and suffers bit flips and unreadable blocks, while all others are healthy.</summary>
    public long Damage { get; private protected set; }

    /// <summary>A member loses its disk while all others are healthy.</summary>
    public long Wipe { get; private protected set; }
    public bool SlowDisk { get; }

    /// <summary>The probability that a startup is interrupted at a disk operation of its recovery.</summary>
    public double CrashInRecovery { get; }

    public virtual SimDisk NewDisk(ulong seed) =>
        new(seed) { JournalMicros = SlowDisk ? (500, 8_000) : (50, 400), ReadMicros = SlowDisk ? (500, 8_000) : (20, 1_000) };

    private protected long Rate(ref Prng prng, double on) =>
        prng.Chance(on) ? Pace * _rarity * Pick(ref prng, 60_000, 250_000, 1_000_000) : 0;

    private protected static long Once(ref Prng prng, double on) => prng.Chance(on) ? prng.Between(400_000, 2_500_000) : 0;

    private protected static T Pick<T>(ref Prng prng, params ReadOnlySpan<T> of) => of[(int)prng.Below(of.Length)];
}
