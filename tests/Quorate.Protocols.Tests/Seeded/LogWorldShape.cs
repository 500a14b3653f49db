namespace Quorate.Protocols.Tests.Seeded;

/// <summary>What a seed's world may do, whatever the protocol.</summary>
internal abstract record LogWorldShape
{
    public int Members { get; init; } = 3;
    public int Spares { get; init; }
    public double Loss { get; init; } = 0.02;
    public double Duplicate { get; init; } = 0.02;

    /// <summary>A message that comes much later than the rest.</summary>
    public double Straggle { get; init; } = 0.03;
    public long DiskMicros { get; init; } = 8_000;
    public double DiskStall { get; init; } = 0.02;
    public long FaultMicros { get; init; } = 120_000;
    public long ProposeMicros { get; init; } = 12_000;
    public bool Snapshots { get; init; }
    public bool Membership { get; init; }
    public bool Wipes { get; init; }
    public bool Damage { get; init; }
    public bool FalseHints { get; init; } = true;
    public long ChaosMicros { get; init; } = 2_500_000;
}
