using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests.Scenario;

/// <summary>Runs the <see cref="UpgradeScenario"/>. QUORATE_TEST_SEEDS=FIRST..END replaces the seeds (README.md).</summary>
public sealed class ScenarioTests(ITestOutputHelper output)
{
    private const int Steps = 10;

    [Theory, NewestRelease, Trait("Tier", "Full")]
    public Task An_upgrade_from_the_newest_release_survives_drawn_actions(string release) => RunAsync(release, null, ..30);

    [Theory, NamedRelease("0.3.0"), Trait("Tier", "Full")]
    public Task An_upgrade_from_an_older_release_survives_drawn_actions(string release) => RunAsync(release, null, ..10);

    /// <summary>Release 0.4.0 admits an outdated member, and closes the way back without a client's command.</summary>
    [Theory, NamedRelease("0.3.0"), Trait("Tier", "Full")]
    public async Task The_scenario_finds_the_faults_of_release_040(string release)
    {
        string found = (await Assert.ThrowsAsync<AggregateException>(() => RunAsync(release, EarlierRelease.Named("0.4.0"), 2..8))).Message;
        output.WriteLine(found);
        Assert.Contains("An outdated member has become ready", found);
        Assert.Contains("or from a newer version", found);
    }

    private async Task RunAsync(string old, EarlierRelease? upgraded, Range seeds)
    {
        if (Environment.GetEnvironmentVariable("QUORATE_TEST_SEEDS")?.Split("..") is [var first, var end])
            seeds = int.Parse(first)..int.Parse(end);
        List<Exception> failures = [];
        await Parallel.ForAsync(seeds.Start.Value, seeds.End.Value, new ParallelOptions { MaxDegreeOfParallelism = 3 }, async (seed, _) =>
        {
            var log = new System.Collections.Concurrent.ConcurrentQueue<string>();
            var failure = await Record.ExceptionAsync(async () =>
            {
                await using var scenario = new UpgradeScenario(seed, EarlierRelease.Named(old), upgraded, log.Enqueue);
                await scenario.RunAsync(Steps);
            });
            output.WriteLine(string.Join('\n', log.Where(line => failure is not null || line.StartsWith("==="))));
            lock (failures)
                if (failure is not null)
                    failures.Add(new InvalidOperationException($"Seed {seed} has failed: {failure.Message}", failure));
        });
        if (failures.Count > 0)
            throw new AggregateException(failures);
    }
}
