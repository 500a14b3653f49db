namespace Quorate.Protocols.Tests.Seeded;

/// <summary>What a seed's world may do to its members.</summary>
internal sealed record Weather
{
    public int Members { get; init; } = 3;
    public double Loss { get; init; }
    public double Duplicate { get; init; }

    /// <summary>A message that comes much later than the rest.</summary>
    public double Straggle { get; init; }
    public long DelayMicros { get; init; } = 1_000;
    public long DiskMicros { get; init; } = 8_000;
    public double DiskStall { get; init; }
    public long FaultMicros { get; init; } = 120_000;
    public long ProposeMicros { get; init; } = 12_000;
    public bool Snapshots { get; init; }
    public bool Membership { get; init; }
    public int Spares { get; init; }
    public bool Wipes { get; init; }
    public bool Damage { get; init; }
    public bool FalseHints { get; init; }
    public bool Safe { get; init; }
    public long ChaosMicros { get; init; } = 2_500_000;

    public static Weather Of(ulong seed)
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
        bool membership = chance.Chance(0.5);
        return new Weather
        {
            Members = members,
            Spares = membership ? (int)chance.Between(1, 3) : 0,
            Membership = membership,
            Snapshots = chance.Chance(0.5),
            Wipes = membership && chance.Chance(0.3),
            Damage = chance.Chance(0.3),
            FalseHints = chance.Chance(0.5),
            Safe = chance.Chance(0.5),
            Loss = chance.Chance(0.5) ? 0 : chance.Below(10) * 0.01,
            Straggle = chance.Chance(0.3) ? 0 : chance.Below(10) * 0.01,
            Duplicate = chance.Below(6) * 0.01,
            DelayMicros = chance.Between(100, 3_000),
            DiskMicros = chance.Between(500, 30_000),
            DiskStall = chance.Below(6) * 0.02,
            FaultMicros = chance.Between(40_000, 400_000),
            ProposeMicros = chance.Between(2_000, 30_000),
        };
    }
}
