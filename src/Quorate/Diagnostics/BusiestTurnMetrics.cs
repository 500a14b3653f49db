using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>The metrics of the turn that used the most processor time within a recent window.</summary>
internal static class BusiestTurnMetrics
{
    public static TimeSpan DefaultWindow => TimeSpan.FromMinutes(1);

    public static TimeSpan MaxWindow => TimeSpan.FromMicroseconds(BusiestTurns.KeptMicros);

    public static MetricFamily<TurnCost> Family { get; } =
        new(
            [new("part", "quorate.loop.part", static turn => turn.Part.ToString().ToLowerInvariant())],
            [
                new("quorate.loop.busiest_turn.cpu", "s", "the most processor time of one recent turn", false, t => t.CpuMicros / 1e6),
                new("quorate.loop.busiest_turn.work", "{unit}", "the metered work of the busiest turn", false, t => t.Work),
                new("quorate.loop.busiest_turn.gc", "s", "garbage collection during the busiest turn", false, t => t.PauseMicros / 1e6),
            ]
        );

    /// <summary>Returns the busiest turn of the window, or nothing on a system that does not report a thread's processor time.</summary>
    public static TurnCost[] Within(LoopMetrics metrics, TimeSpan window) =>
        metrics.CpuMicros < 0 ? [] : [BusiestTurns.Since(metrics.BusiestTurns, BootClock.Micros() - (long)window.TotalMicroseconds)];
}
