using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>Chooses the protocol's limits for a simulated world.</summary>
internal static class PbftLimits
{
    public static PbftOptions For(PbftPlan plan, ref Prng random) =>
        plan.Busy
            ? new PbftOptions { MaxBatchBytes = PbftNode.MaxEntryBytes / 2, MaxEnvelopeBytes = PbftNode.MaxEntryBytes / 2 }
            : Draw(plan, ref random);

    /// <summary>Small limits, so that windows and queues fill up often.</summary>
    private static PbftOptions Draw(PbftPlan plan, ref Prng random) =>
        new()
        {
            CheckpointEvery = plan.CheckpointEvery,
            Window = (int)random.Between(2, 4) * plan.CheckpointEvery,
            RotateEvery = plan.RotateEvery,
            FastReads = plan.FastReads,
            MaxInFlight = plan.InFlight,
            MaxBatchBytes = (int)random.Between(100, 600),
            MaxEnvelopeBytes = 1_000,
            MaxOriginBytes = 3_000,
            MaxWaitingBytes = 20_000,
            MaxUndecidedBytes = 20_000,
            MaxDecisionBytes = (int)random.Between(200, 5_000),
            TrailingBytes = random.Below(3_000),
            HeartbeatMicros = 20_000,
            TimeoutMicros = 120_000,
            MaxTimeoutMicros = 480_000,
            ClockSkewMillis = 500,
            Abstaining = plan.Abstaining,
        };
}
