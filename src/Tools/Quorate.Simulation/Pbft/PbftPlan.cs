namespace Quorate.Simulation.Pbft;

/// <summary>The behaviors of a Byzantine member (pbft.md §12). They can be combined.</summary>
[Flags]
internal enum ByzantineBehavior
{
    None = 0,

    /// <summary>B1: as primary, sends different batches for one slot to two halves of the group, and votes for both.</summary>
    Equivocates = 1,

    /// <summary>B2: as primary, proposes nothing, or nothing from one client.</summary>
    Silent = 2,

    /// <summary>B3: as primary, delays each proposal until just before the timeout.</summary>
    Delays = 4,

    /// <summary>B4: skips slots, reuses slots and orders requests twice.</summary>
    MixesSlots = 8,

    /// <summary>B5: sends proposals to only f + 1 of the other members.</summary>
    KeepsInTheDark = 16,

    /// <summary>B6: sends wrong checkpoints, and checkpoints far ahead.</summary>
    LiesAboutState = 32,

    /// <summary>
    /// B7: sends view changes that omit prepared slots (which is legal), or have undersized or stale certificates, or invented checkpoints.
    /// </summary>
    ForgesViewChanges = 64,

    /// <summary>B8: sends new views that are inconsistent, lack a quorum, or differ between receivers.</summary>
    ForgesNewViews = 128,

    /// <summary>B9: replays any earlier message to any member.</summary>
    Replays = 256,

    /// <summary>B10: sends wrong responses to clients.</summary>
    LiesToClients = 512,

    /// <summary>B12: floods the group with votes for batches that were never proposed.</summary>
    Floods = 1024,

    /// <summary>B13: supplies wrong snapshot parts, part lists and decisions.</summary>
    GivesRubbish = 2048,

    /// <summary>B14, B15: complains constantly and requests a view above all others.</summary>
    Storms = 4096,

    /// <summary>Drops some of its outgoing messages.</summary>
    Forgets = 8192,
}

/// <summary>The parameters that a seed selects for a PBFT simulation.</summary>
internal sealed record PbftPlan
{
    public int Members { get; init; } = 4;

    /// <summary>The number of Byzantine members, at most f.</summary>
    public int ByzantineMembers { get; init; } = 1;

    /// <summary>Whether a Byzantine member is two correct cores with one identity (TW) instead of a filtered core.</summary>
    public bool Twins { get; init; }
    public ByzantineBehavior Behaviors { get; init; } = (ByzantineBehavior)0x3fff;
    public int Clients { get; init; } = 3;

    /// <summary>B11: one client sends different requests to different members.</summary>
    public bool ByzantineClient { get; init; }
    public double Loss { get; init; }
    public double Duplicate { get; init; }
    public double Straggle { get; init; } = 0.03;
    public long DiskMicros { get; init; } = 4_000;
    public double DiskStall { get; init; }
    public long FaultMicros { get; init; } = 200_000;
    public bool Crashes { get; init; } = true;
    public bool Cuts { get; init; } = true;

    /// <summary>Corrupts durable decisions or the state of correct members, one member at a time.</summary>
    public bool Damage { get; init; }

    /// <summary>A correct member loses its disk or key, counts toward f, and is replaced.</summary>
    public bool Replaced { get; init; }
    public bool Membership { get; init; }
    public int CheckpointEvery { get; init; } = 4;
    public int InFlight { get; init; } = 4;
    public bool Abstaining { get; init; }

    /// <summary>The number of slots after which the primary rotates, or 0 for no rotation.</summary>
    public int RotateEvery { get; init; }

    /// <summary>Whether clients use unordered reads.</summary>
    public bool FastReads { get; init; }
    public long SnapshotBytes { get; init; } = 1_500;
    public long RecentBytes { get; init; } = 256 * 1024;

    /// <summary>The length of the fault phase.</summary>
    public long ChaosMicros { get; init; } = 2_000_000;

    /// <summary>Whether the run has hundreds of clients with short think times, batched requests and few faults.</summary>
    public bool Busy { get; init; }

    public static PbftPlan Of(ulong seed, SimOptions options) =>
        options.World == WorldKind.Busy ? BusyOf(seed, options.FaultMicros) : Of(seed, options.FaultMicros);

    /// <summary>Returns whether the seed enables uncommon group options. Ten of every forty seeds do, across all group sizes.</summary>
    private static bool HasOptions(ulong seed) => seed / 10 % 4 == 3;

    private static PbftPlan BusyOf(ulong seed, long faultMicros) =>
        new()
        {
            Busy = true,
            ByzantineMembers = (int)(seed % 2),
            Clients = 512,
            DiskMicros = 400,
            FaultMicros = 2_000_000,
            SnapshotBytes = 4 * 1024 * 1024,
            RecentBytes = 4 * 1024 * 1024,
            ChaosMicros = faultMicros,
        };

    private static PbftPlan Of(ulong seed, long faultMicros)
    {
        var chance = new Prng(seed * 7919 + 23);
        int members = (int)(seed % 10) switch
        {
            0 => 7,
            1 => 5,
            2 => 6,
            3 => 1,
            4 => 3,
            _ => 4,
        };
        int faults = (members - 1) / 3;
        bool membership = members > 3 && chance.Chance(0.25);
        bool replaced = membership && chance.Chance(0.5);
        var plan = new PbftPlan
        {
            Members = members,
            ByzantineMembers = chance.Chance(0.15) ? 0 : Math.Max(0, faults - (replaced ? 1 : 0)),
            Twins = chance.Chance(0.25),
            Behaviors = (ByzantineBehavior)chance.Below(0x4000) | (ByzantineBehavior)(1 << (int)chance.Below(14)),
            Clients = (int)chance.Between(1, 5),
            ByzantineClient = chance.Chance(0.3),
            Loss = chance.Chance(0.5) ? 0 : chance.Below(8) * 0.01,
            Duplicate = chance.Below(5) * 0.01,
            Straggle = chance.Below(8) * 0.01,
            DiskMicros = chance.Between(300, 15_000),
            DiskStall = chance.Below(4) * 0.02,
            FaultMicros = chance.Between(50_000, 400_000),
            Crashes = chance.Chance(0.8),
            Cuts = chance.Chance(0.7),
            Damage = chance.Chance(0.3),
            Membership = membership,
            Replaced = replaced,
            CheckpointEvery = (int)chance.Between(2, 7),
            InFlight = chance.Chance(0.2) ? 1 : (int)chance.Between(2, 9),
            Abstaining = chance.Chance(0.3),
            SnapshotBytes = chance.Between(200, 4_000),
            ChaosMicros = faultMicros / 100 * chance.Between(20, 85),
            RecentBytes = chance.Chance(0.5) ? 8 * 1024 : 256 * 1024,
        };
        var special = new Prng(~seed);
        // Damaged members count toward f, so damage needs fewer than f Byzantine members.
        if (plan.Damage && faults > 0 && new Prng(seed ^ 0xda3a9e).Chance(0.5))
            plan = plan with { ByzantineMembers = faults - 1, Replaced = false };
        if (HasOptions(seed))
        {
            var options = new Prng(seed ^ 0x0b710f5);
            plan = plan with { RotateEvery = options.Chance(0.6) ? (int)options.Between(1, 40) : 0, FastReads = options.Chance(0.7) };
            // Stale reads appear if one member is kept in the dark, another is slow, and the Byzantine one agrees with them (pbft.md §7.5).
            if (plan.FastReads && options.Chance(0.6))
                return plan with
                {
                    Members = 4,
                    ByzantineMembers = 1,
                    Twins = false,
                    Behaviors = ByzantineBehavior.KeepsInTheDark | ByzantineBehavior.LiesToClients,
                    Clients = 6,
                    Straggle = 0.1,
                    Damage = false,
                    Membership = false,
                    Replaced = false,
                    Cuts = false,
                    FaultMicros = 60_000,
                };
        }
        // An equivocating primary and frequent crashes expose votes lost in a restart (docs/internals/decisions/0052) or in a view change.
        return special.Chance(0.08)
            ? plan with
            {
                Members = 4,
                ByzantineMembers = 1,
                Twins = false,
                Behaviors = special.Chance(0.4)
                    ? ByzantineBehavior.Equivocates | ByzantineBehavior.ForgesNewViews
                    : ByzantineBehavior.Equivocates,
                Abstaining = true,
                Crashes = true,
                Cuts = false,
                Damage = false,
                Membership = false,
                Replaced = false,
                FaultMicros = 30_000,
            }
            : plan;
    }
}
