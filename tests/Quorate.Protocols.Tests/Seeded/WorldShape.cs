namespace Quorate.Protocols.Tests.Seeded;

/// <summary>What a seed's world may do.</summary>
internal sealed record WorldShape : LogWorldShape
{
    public QuorumRule Rule { get; init; }

    public long LeaseMicros { get; init; }

    /// <summary>When all is healed again, some links stay cut: everybody reaches a hub, and the hub everybody.</summary>
    public bool Hub { get; init; }

    public static WorldShape Of(ulong seed)
    {
        var chance = new Prng(seed * 7919 + 17);
        int members = (int)(seed % 8) switch
        {
            0 => 5,
            1 => 1,
            2 => 2,
            3 => 4,
            _ => 3,
        };
        bool membership = chance.Chance(0.4);
        return new WorldShape
        {
            Members = members,
            Spares = membership ? (int)chance.Between(1, 3) : 0,
            Membership = membership,
            Rule = membership ? default : RuleOf(members, chance.Below(8)),
            Snapshots = chance.Chance(0.5),
            Wipes = membership && chance.Chance(0.3),
            Damage = chance.Chance(0.3),
            FalseHints = chance.Chance(0.5),
            Loss = chance.Chance(0.5) ? 0 : chance.Below(10) * 0.01,
            Straggle = chance.Below(10) * 0.01,
            Duplicate = chance.Below(6) * 0.01,
            DiskMicros = chance.Between(500, 30_000),
            DiskStall = chance.Below(6) * 0.02,
            FaultMicros = chance.Between(40_000, 300_000),
            ProposeMicros = chance.Between(2_000, 30_000),
            LeaseMicros = chance.Chance(0.25) ? chance.Between(20_000, 120_000) : 0,
            Hub = members >= 3 && !membership && chance.Chance(0.4),
        };
    }

    /// <summary>Half of the worlds without changes count by majorities; the others by sizes, weights or zones.</summary>
    private static QuorumRule RuleOf(int members, long draw) =>
        draw switch
        {
            0 when members >= 4 => new QuorumRule(QuorumKind.Flexible, (byte)(members - 1), 2),
            1 when members >= 3 => new QuorumRule(QuorumKind.Flexible, 2, (byte)(members - 1)),
            2 => new QuorumRule(QuorumKind.Weighted),
            3 when members >= 3 => new QuorumRule(QuorumKind.Zones),
            _ => default,
        };
}
