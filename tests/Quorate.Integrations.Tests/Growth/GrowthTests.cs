using Xunit.Abstractions;

namespace Quorate.Integrations.Tests.Growth;

/// <summary>
/// Multiplies both the instances of an application and their items by four. The commands and the requests of an event may then grow by at
/// most half, per input or delivered event.
/// </summary>
public sealed class GrowthTests(ITestOutputHelper output)
{
    private const int Size = 4;
    private const int Factor = 4;
    private const double MaxGrowth = 1.5;

    /// <summary>Periodic reads in real time can only add to a count, so an event that exceeds its limit is measured again.</summary>
    private const int Attempts = 3;

    private static readonly Scenario s_replaceOne = new("replace one", static f => f.ReplaceAsync(1), static f => 2 * f.Size);
    private static readonly Scenario[] s_scenarios =
    [
        s_replaceOne,
        new("replace all", static f => f.ReplaceAsync(f.Instances), static f => 2 * f.Size * f.Instances),
        new("crash", static f => f.CrashAsync(), static f => 2 * f.Size),
        new("reconnect", static f => f.ReconnectAsync(), static f => f.Size * f.Instances),
    ];

    /// <summary>Every scheduler checks its job once in this time.</summary>
    private static readonly Scenario s_idle = new(
        "idle",
        static f => Task.Run(() => f.Clock.Advance(TimeSpan.FromSeconds(30))),
        static f => f.Size * f.Instances
    );

    [Theory, InlineData("jobs"), FullData("scoped jobs")]
    public Task The_work_for_jobs_grows_linearly(string application) =>
        AssertLinearAsync(Application.All[application], instances: 4, [.. s_scenarios, s_idle]);

    [Theory]
    [InlineData("one-off jobs without handlers")]
    [InlineData("services")]
    [InlineData("hubs")]
    [FullData("silos")]
    [InlineData("state machines")]
    [InlineData("elections")]
    [InlineData("settings")]
    public Task The_work_of_an_integration_grows_linearly(string application) =>
        AssertLinearAsync(Application.All[application], instances: 2, s_scenarios);

    [Fact]
    public Task The_work_of_a_scope_that_waits_for_unscoped_instances_grows_linearly()
    {
        int started = 0;
        var alternating = new Application(
            (fleet, builder) => Application.All[started++ % 2 == 0 ? "jobs" : "scoped jobs"].Configure(fleet, builder)
        );
        return AssertLinearAsync(alternating, instances: 4, [new("replace two", static f => f.ReplaceAsync(2), static f => 4 * f.Size)]);
    }

    [Fact]
    public async Task With_50_instances_of_40_jobs_a_replacement_takes_at_most_400_commands_and_an_idle_period_none()
    {
        await using var fleet = new Fleet(Application.All["scoped jobs"], size: 40);
        await fleet.StartAsync(instances: 50);

        var replacement = await fleet.MeasureAsync(s_replaceOne.Cause);
        var idle = await fleet.MeasureAsync(s_idle.Cause);

        output.WriteLine($"replacement: {replacement}\nidle: {idle}");
        Assert.InRange(replacement.Commands, 2 * fleet.Size, 400);
        Assert.Equal(0, idle.Commands);
    }

    private async Task AssertLinearAsync(Application application, int instances, Scenario[] scenarios)
    {
        await using Fleet small = new(application, Size),
            large = new(application, Factor * Size);
        await small.StartAsync(instances);
        await large.StartAsync(Factor * instances);
        var exceeded = new List<string>();
        foreach (var scenario in scenarios)
            if (!await IsLinearAsync(scenario, small, large))
                exceeded.Add(scenario.Name);
        Assert.Empty(exceeded);
    }

    private async Task<bool> IsLinearAsync(Scenario scenario, Fleet small, Fleet large)
    {
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            var (few, many) = (await MeasureAsync(scenario, small), await MeasureAsync(scenario, large));
            if (many.Commands <= MaxGrowth * few.Commands && many.Requests <= MaxGrowth * few.Requests)
                return true;
        }
        return false;
    }

    /// <summary>Returns the commands and requests per item.</summary>
    private async Task<(double Commands, double Requests)> MeasureAsync(Scenario scenario, Fleet fleet)
    {
        var frames = await fleet.MeasureAsync(scenario.Cause);
        double items = scenario.Inputs(fleet) + frames.Events;
        var (commands, requests) = (frames.Commands / items, frames.Requests / items);
        output.WriteLine($"{scenario.Name}, {fleet.Instances} x {fleet.Size}: {frames}, per item {commands:F2} and {requests:F2}");
        return (commands, requests);
    }

    /// <param name="Inputs">Counts the items that start, stop, reconnect or are due.</param>
    private sealed record Scenario(string Name, Func<Fleet, Task> Cause, Func<Fleet, int> Inputs);
}
