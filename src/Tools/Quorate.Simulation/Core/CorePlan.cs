namespace Quorate.Simulation.Core;

/// <summary>The parameters that a seed selects for a core simulation.</summary>
internal sealed class CorePlan : PacketPlan
{
    public CorePlan(ref Prng prng, SimOptions options)
        : base(ref prng, rarity: options.World == WorldKind.Core ? 1 : 100)
    {
        Members =
            prng.Chance(0.75) ? 3
            : prng.Chance(0.7) ? 5
            : prng.Chance(0.5) ? 1
            : 4;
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
        if (Membership > 0)
            Wipe = Damage = 0; // demoting a healthy member while another is damaged exceeds the guarantees
        SnapshotBytes = Pick(ref prng, 2_000, 20_000, 1_000_000);
        TrailingBytes = Pick(ref prng, 0, 500, 20_000);
        ValueBytes = Pick(ref prng, 0, 50, 2_000);
        SegmentBytes = Pick(ref prng, 64 * 1024, 128 * 1024, 512 * 1024);
        SmallWindows = prng.Chance(0.4);
        RecentBytes = Pick(ref prng, 8 * 1024, 32L * 1024 * 1024);
        var aside = prng; // a copy, so that the following draws do not affect the rest of the simulation
        if (Members >= 3 && Membership + Wipe + Damage == 0)
            Rot = Rate(ref aside, 0.6);
        aside = new Prng(aside.Next() ^ 0x0101);
        Upgrade = Rate(ref aside, 0.2);
        if (Upgrade > 0)
            UseV010 = 1 + aside.Below(63);
        LastKeys = Keys;
        Wander = 0.1;
        if (options.World != WorldKind.Core)
            UseLongRun(ref aside, options.World == WorldKind.Busy);
        if (options.Varied)
            Variant = UseVariant(ref aside, options.Protocol);
        if (options.Members > 0)
            (Members, Spares) = (options.Members, 0);
        if (options.Protocol != "primary-backup")
            return;
        Membership = Rot = Upgrade = UseV010 = Spares = 0; // the catalog assigns replicas, and a replica that lost entries is not in sync
        if (Members > 1 && options.World == WorldKind.Core)
            Dwindle = Rate(ref aside, 0.3);
    }

    /// <summary>Selects a long run with few faults, at either 100 operations per second or full load.</summary>
    private void UseLongRun(ref Prng prng, bool busy)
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
        ThinkMicros = busy ? 600 : 196_000; // 98 ms of thinking and 2 ms of waiting: 10 clients give 100 operations per second
        ValueBytes = Pick(ref prng, 0, 50);
        // A batch takes at least 8 KiB of journal. These sizes let segments be rewritten in place and the journal cache fit in the CPU
        // cache.
        SegmentBytes = busy ? 4 * 1024 * 1024 : 1024 * 1024;
        SnapshotBytes = SegmentBytes / 10 * 6;
        TrailingBytes = busy ? 20_000 : 1_000;
        SliceBytes = 2048;
        RecentBytes = busy ? 4 * 1024 * 1024 : 64 * 1024;
    }

    /// <summary>
    /// Selects the group and the faults of a varied run. Unlike other runs, it damages disks while the membership changes.
    /// </summary>
    private CoreVariant UseVariant(ref Prng prng, string protocol)
    {
        var variant = new CoreVariant(prng.Next(), protocol);
        (Members, Spares) = (variant.Members, variant.Spares);
        Membership = Spares > 0 ? Rate(ref prng, 1) : 0;
        Wipe = Spares > 0 && variant.Rule.Kind == QuorumKind.Majority ? Rate(ref prng, 0.4) : 0;
        Rot = Wipe == 0 && Members >= 2 ? Rate(ref prng, 0.3) : 0;
        if (Members == 1)
            Wipe = 0; // the only copy of the data would be lost
        Damage = Upgrade = UseV010 = 0;
        LeaderCrash = Rate(ref prng, 0.5);
        JoinerCrash = Rate(ref prng, 0.4);
        Hub = Rate(ref prng, 0.2);
        FalseUndelivered = Rate(ref prng, 0.5);
        Overtaking = prng.Chance(0.3) ? 0 : 1;
        Wander = 0.3;
        ThinkMicros = Pick(ref prng, 5_000, 20_000, 40_000);
        ValueBytes = Pick(ref prng, 0, 20);
        SnapshotBytes = Pick(ref prng, 500, 2_000, 1_000_000);
        TrailingBytes = prng.Below(400);
        SegmentBytes = 128 * 1024;
        return variant;
    }

    public override SimDisk NewDisk(ulong seed)
    {
        var disk = base.NewDisk(seed);
        if (Variant is not null)
            disk.JournalMicros = (100, Variant.MaxJournalMicros);
        return disk;
    }

    /// <summary>The additional parameters of a varied run, or null.</summary>
    public CoreVariant? Variant { get; }

    /// <summary>The mean interval at which the leader loses power.</summary>
    public long LeaderCrash { get; private set; }

    /// <summary>The mean interval at which a node loses power while it joins a new leader.</summary>
    public long JoinerCrash { get; private set; }

    /// <summary>The mean interval at which all links fail, except those of one node.</summary>
    public long Hub { get; private set; }

    /// <summary>The mean interval at which a node is falsely notified that a message was not delivered.</summary>
    public long FalseUndelivered { get; private set; }

    /// <summary>The mean interval at which a member with the v0.1.0 message format restarts with the current one.</summary>
    public long Upgrade { get; private set; }

    /// <summary>The mean interval at which all nodes but one are killed in turn.</summary>
    public long Dwindle { get; private set; }

    /// <summary>A bit mask of the nodes that start with the v0.1.0 message format.</summary>
    public long UseV010 { get; private set; }

    /// <summary>The number of keys that each client writes and reads at the end.</summary>
    public int LastKeys { get; private set; }

    /// <summary>The probability that a client switches to a random node.</summary>
    public double Wander { get; private set; }
    public long FalseHints { get; private set; }

    /// <summary>
    /// The mean interval at which entries are corrupted on any number of powered-off members. That may halt the group, but must not lose
    /// data (storage.md §2.4). It is used only if no other fault removes a disk or a vote.
    /// </summary>
    public long Rot { get; private set; }

    /// <summary>The number of snapshot bytes written per turn.</summary>
    public int SliceBytes { get; private set; } = 16;
    public long TrailingBytes { get; private set; }

    /// <summary>The minimum length of a turn. Longer turns let requests accumulate into realistic batches.</summary>
    public long TurnMicros { get; private set; } = 1;

    public bool SmallWindows { get; private set; }
}
