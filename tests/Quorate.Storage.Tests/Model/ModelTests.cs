using System.Runtime.CompilerServices;

namespace Quorate.Storage.Tests;

/// <summary>Runs <see cref="ModelSimulation"/> with many seeds. QUORATE_STORAGE_SEEDS=FROM..TO selects other seeds.</summary>
public class ModelTests
{
    /// <summary>The cores also write local records (docs/internals/decisions/0051).</summary>
    [Fact]
    public void Recovery_neither_loses_records_nor_restores_released_ones()
    {
        var runs = Run(Amounts.Of(30, 100), records: true);
        AssertAverageAbove(5, runs, static r => r.Recoveries);
        AssertAverageAbove(0.05, runs, static r => r.RecordsLost);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public void Recovery_keeps_all_durable_writes_and_reports_exactly_the_injected_damage()
    {
        var runs = Run(Amounts.Of(60, 300), records: false);
        AssertAverageAbove(6.67, runs, static r => r.Recoveries);
        AssertAverageAbove(1.67, runs, static r => r.Corruptions);
        AssertAverageAbove(0.34, runs, static r => r.Marks);
        AssertAverageAbove(0.17, runs, static r => r.UnknownLosses);
        AssertAverageAbove(1.34, runs, static r => r.FullDisks);
        AssertAverageAbove(0.5, runs, static r => r.Failures);
        AssertAverageAbove(1, runs, static r => r.Installs);
        AssertAverageAbove(0.5, runs, static r => r.Adoptions);
        AssertAverageAbove(167, runs, static r => r.Fetched);
    }

    private static string? SelectedSeeds => Environment.GetEnvironmentVariable("QUORATE_STORAGE_SEEDS");

    private static List<ModelCounts> Run(ulong seeds, bool records)
    {
        string[] range = (SelectedSeeds ?? $"0..{seeds}").Split("..");
        var runs = new List<ModelCounts>();
        for (ulong seed = ulong.Parse(range[0]); seed < ulong.Parse(range[1]); seed++)
        {
            var simulation = new ModelSimulation(seed, records: records);
            if (Record.Exception(simulation.Run) is { } failure)
                FailWithTrace(seed, records, failure);
            runs.Add(simulation.Counts);
        }
        return runs;
    }

    /// <summary>Repeats a failed run with tracing, and reports the end of the trace.</summary>
    private static void FailWithTrace(ulong seed, bool records, Exception failure)
    {
        var traced = new ModelSimulation(seed, trace: true, records);
        if (Record.Exception(traced.Run) is null)
            Assert.Fail($"{traced} failed only in the first of two runs: {failure}");
        Assert.Fail($"{traced}: {failure.Message}\n{string.Join('\n', traced.Trace.TakeLast(150))}\n{failure}");
    }

    /// <summary>Checks that the default seeds reach an event often enough to test it.</summary>
    private static void AssertAverageAbove(
        double min,
        List<ModelCounts> runs,
        Func<ModelCounts, int> count,
        [CallerArgumentExpression(nameof(count))] string name = ""
    )
    {
        double average = runs.Average(count);
        Assert.True(SelectedSeeds is not null || average > min, $"{name} averages {average:F2} per run, but must exceed {min}");
    }
}
