using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Seeded;

/// <summary>What a seed's world may do.</summary>
internal sealed record ZabWorldShape : LogWorldShape
{
    public ElectionKind Election { get; init; }

    /// <summary>The elections are replaced by chance: any member may turn to any other at any time. Safety must not care.</summary>
    public bool MadOracle { get; init; }

    /// <summary>Links keep their order, as the mesh's do.</summary>
    public bool Ordered { get; init; }

    /// <summary>What counts as a quorum.</summary>
    public QuorumRule Rule { get; init; }

    public long CounterLimit { get; init; } = Limits.EpochCounterLimit;

    public static ZabWorldShape Of(ulong seed)
    {
        var chance = new Prng(seed * 7919 + 23);
        int members = (int)(seed % 8) switch
        {
            0 => 5,
            1 => 1,
            2 => 2,
            3 => 4,
            _ => 3,
        };
        bool membership = chance.Chance(0.5);
        return new ZabWorldShape
        {
            Members = members,
            Spares = membership ? (int)chance.Between(1, 3) : 0,
            Membership = membership,
            Snapshots = chance.Chance(0.5),
            Wipes = membership && chance.Chance(0.3),
            Damage = chance.Chance(0.3),
            Rule =
                members >= 4 && chance.Chance(0.3)
                    ? new QuorumRule(QuorumKind.Zones)
                    : RuleOf(members, membership, new Prng(seed * 7919 + 29).Below(10)),
            FalseHints = chance.Chance(0.5),
            Election = chance.Below(10) switch
            {
                0 => ElectionKind.Leader,
                1 => ElectionKind.Auth,
                _ => ElectionKind.Fast,
            },
            MadOracle = chance.Chance(0.15),
            Ordered = chance.Chance(0.5),
            Loss = chance.Chance(0.5) ? 0 : chance.Below(10) * 0.01,
            Straggle = chance.Below(10) * 0.01,
            Duplicate = chance.Below(6) * 0.01,
            DiskMicros = chance.Between(500, 30_000),
            DiskStall = chance.Below(6) * 0.02,
            FaultMicros = chance.Between(40_000, 300_000),
            ProposeMicros = chance.Between(2_000, 30_000),
            CounterLimit = chance.Chance(0.2) ? chance.Between(2, 40) : Limits.EpochCounterLimit,
        };
    }

    /// <summary>Sizes of their own only where nobody comes or goes: they are those of one number of voters.</summary>
    private static QuorumRule RuleOf(int members, bool membership, long draw) =>
        draw switch
        {
            0 or 1 when members >= 2 => new QuorumRule(QuorumKind.Weighted),
            2 when members >= 3 && !membership => new QuorumRule(QuorumKind.Flexible, (byte)(members - 1), 2),
            3 when members >= 3 && !membership => new QuorumRule(QuorumKind.Flexible, 1, (byte)members),
            4 when members >= 3 && !membership => new QuorumRule(QuorumKind.Flexible, (byte)members, 1),
            _ => default,
        };
}
