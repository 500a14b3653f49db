using System.Diagnostics;
using System.Globalization;
using Quorate.Simulation;

namespace Quorate.Benchmarks;

/// <summary>
/// How fast worlds go by on one core: simulated seconds and checked operations a second, of the clock and of the processor (what the collector and the compiler do beside it counted in). One world at a time on one thread,
/// the first of each kind not counted. `dotnet run -c Release --project bench/Quorate.Benchmarks -- worlds [calm|busy|core|served]`.
/// </summary>
internal static class WorldSpeed
{
    private sealed record Load(string Name, SimOptions Options, int Worlds);

    private static readonly Load[] s_loads =
    [
        new(
            "calm, 3 members",
            new SimOptions
            {
                World = WorldKind.Calm,
                Members = 3,
                FaultMicros = 600_000_000,
            },
            5
        ),
        new(
            "calm, 5 members",
            new SimOptions
            {
                World = WorldKind.Calm,
                Members = 5,
                FaultMicros = 300_000_000,
            },
            5
        ),
        new(
            "busy, 3 members",
            new SimOptions
            {
                World = WorldKind.Busy,
                Members = 3,
                FaultMicros = 2_000_000,
            },
            3
        ),
        new(
            "busy, 5 members",
            new SimOptions
            {
                World = WorldKind.Busy,
                Members = 5,
                FaultMicros = 2_000_000,
            },
            3
        ),
        new("core, as drawn", new SimOptions { World = WorldKind.Core }, 100),
        new("served, as drawn", new SimOptions { World = WorldKind.Served }, 40),
    ];

    public static int Measure(string only)
    {
        Console.WriteLine(
            "| worlds | seeds | simulated s | operations checked | simulated s a second | operations a second | a second of processor: simulated s | operations |"
        );
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        int broken = 0;
        foreach (var load in s_loads)
            if (load.Name.StartsWith(only, StringComparison.Ordinal))
                broken += Measure(load);
        return broken == 0 ? 0 : 1;
    }

    private static int Measure(Load load)
    {
        int broken = 0;
        _ = SimRun.Run(0, load.Options);
        using var self = Process.GetCurrentProcess();
        var processor = self.TotalProcessorTime;
        long start = Stopwatch.GetTimestamp(),
            micros = 0,
            operations = 0;
        for (int seed = 1; seed <= load.Worlds; seed++)
        {
            var outcome = SimRun.Run((ulong)seed, load.Options);
            micros += outcome.SimulatedMicros;
            operations += outcome.Operations;
            if (outcome.Broken is null)
                continue;
            broken++;
            Console.Error.WriteLine($"seed {seed} of {load.Name}: {outcome.Broken}: {outcome.Detail}");
        }
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        self.Refresh();
        double busy = (self.TotalProcessorTime - processor).TotalSeconds;
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| {load.Name} | 1..{load.Worlds} | {micros / 1e6:#,0} | {operations:#,0} | {micros / 1e6 / seconds:#,0} | {operations / seconds:#,0} | {micros / 1e6 / busy:#,0} | {operations / busy:#,0} |"
            )
        );
        return broken;
    }
}
