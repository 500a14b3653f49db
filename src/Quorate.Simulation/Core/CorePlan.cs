using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Core;

/// <summary>The parameters that a seed selects for a core simulation.</summary>
internal sealed class CorePlan : FaultPlan
{
    public CorePlan(ref Prng prng, SimOptions options) : base(ref prng, pace: 1, options.World == WorldKind.Core ? 1 : 100)
    {
        Members = prng.Chance(0.75) ? 3 : prng.Chance(0.7) ? 5 : prng.Chance(0.5) ? 1 : 4;
        Spares = prng.Chance(0.15) ? 1 : 0;
        Clients = 2 + (int)prng.Below(5);
        Keys = 1 + (int)prng.Below(3);
        ThinkMicros = Pick(ref prng, 500, 3_000, 20_000);
        Loss = prng.Chance(0.5) ? Pick(ref prng, 0.005, 0.03, 0.15) : 0;
        Double = prng.Chance(0.5) ? Pick(ref prng, 0.01, 0.1) : 0;
        Late = prng.Chance(0.5) ? Pick(ref prng, 0.01, 0.05, 0.2) : 0;
        LateMicros = Pick(ref prng, 5_000, 100_000, 800_000);
        FalseHints = Rate(ref prng, 0.3);
        Membership = Rate(ref prng, 0.35);
        if (Membership > 0) Wipe = Damage = 0; // an operator who takes a vote from the well while another is ill asks for what nobody promises
        SnapshotBytes = Pick(ref prng, 2_000, 20_000, 1_000_000);
        TrailingBytes = Pick(ref prng, 0, 500, 20_000);
        ValueBytes = Pick(ref prng, 0, 50, 2_000);
        SegmentBytes = Pick(ref prng, 64 * 1024, 128 * 1024, 512 * 1024);
        SmallWindows = prng.Chance(0.4);
        RecentBytes = Pick(ref prng, 8 * 1024, 32L * 1024 * 1024);
        var aside = prng; // the other worlds stay what they are
        if (Members >= 3 && Membership + Wipe + Damage == 0) Rot = Rate(ref aside, 0.6);
        aside = new Prng(aside.Next() ^ 0x0101);
        Upgrade = Rate(ref aside, 0.2);
        if (Upgrade > 0) UseV010 = 1 + aside.Below(63);
        LastKeys = Keys;
        Wander = 0.1;
        if (options.World != WorldKind.Core) BeLong(ref aside, options.World == WorldKind.Busy);
        if (options.Members > 0) (Members, Spares) = (options.Members, 0);
        if (options.Protocol != "primary-backup") return;
        Membership = Rot = Upgrade = UseV010 = Spares = 0; // the catalogue seats its replicas, and who lost entries is not in sync
        if (Members > 1 && options.World == WorldKind.Core) Dwindle = Rate(ref aside, 0.3);
    }

    /// <summary>Long worlds with few faults: of three or five members, with 100 operations a second in all or as many as go.</summary>
    private void BeLong(ref Prng prng, bool busy)
    {
        Members = prng.Chance(0.6) ? 3 : 5;
        Spares = 0;
        Loss = Double = Late = FalseHints = Membership = Rot = Upgrade = UseV010 = 0;
        SmallWindows = false;
        Overtaking = 0.01;
        TurnMicros = busy ? 50 : 1;
        LastKeys = 1;
        Wander = 0.001;
        Keys = 64;
        Clients = busy ? 512 : 10;
        ThinkMicros = busy ? 600 : 196_000; // 98 ms of thought and 2 of waiting: 10 clients make 100 operations a second
        ValueBytes = Pick(ref prng, 0, 50);
        // A batch takes at least 8 KiB of journal. A log that ends well within a segment is one whose segments are all written again in place, and recent bytes that go round in a few chunks stay in the processor's cache.
        SegmentBytes = busy ? 4 * 1024 * 1024 : 1024 * 1024;
        SnapshotBytes = SegmentBytes / 10 * 6;
        TrailingBytes = busy ? 20_000 : 1_000;
        SliceBytes = 2048;
        RecentBytes = busy ? 4 * 1024 * 1024 : 64 * 1024;
    }

    /// <summary>A member that speaks v0.1.0's messages is stopped and comes back with today's.</summary>
    public long Upgrade { get; private set; }

    /// <summary>All nodes but one die, one after the other.</summary>
    public long Dwindle { get; private set; }

    /// <summary>A bit for each node that begins with v0.1.0's messages.</summary>
    public long UseV010 { get; private set; }

    public int Members { get; private set; }
    public int Spares { get; private set; }
    public int Clients { get; private set; }
    public int Keys { get; private set; }

    /// <summary>Keys that each client writes and reads at its end.</summary>
    public int LastKeys { get; private set; }

    /// <summary>Chance that a client asks another node than the one that answered it last.</summary>
    public double Wander { get; private set; }
    public long ThinkMicros { get; private set; }
    public double Loss { get; private set; }
    public double Double { get; private set; }
    public double Late { get; private set; }
    public long LateMicros { get; }

    /// <summary>Chance that a message may overtake others of its link.</summary>
    public double Overtaking { get; private set; } = 1;
    public long FalseHints { get; private set; }
    public long Membership { get; private set; }

    /// <summary>Entries rot at any number of members at a time, while their machines have no power: that may stop them, and must not make them forget (storage.md §2.4). Only where nothing else takes a disk or a vote away.</summary>
    public long Rot { get; private set; }

    /// <summary>Bytes of log that make a snapshot due.</summary>
    public long SnapshotBytes { get; private set; }

    /// <summary>Bytes of a snapshot that are written a turn.</summary>
    public int SliceBytes { get; private set; } = 16;
    public long TrailingBytes { get; private set; }

    /// <summary>What a node's turn takes at least. A busy one reads what came meanwhile at once, as a real one does, or its batches would stay small.</summary>
    public long TurnMicros { get; private set; } = 1;

    /// <summary>Bytes that pad a command, so that segments fill.</summary>
    public int ValueBytes { get; private set; }
    public int SegmentBytes { get; private set; }
    public bool SmallWindows { get; private set; }

    /// <summary>Bytes of journal that stay in memory: with few, older entries are read from the disk.</summary>
    public long RecentBytes { get; private set; }
}
