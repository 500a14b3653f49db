using Xunit.Abstractions;

namespace Quorate.Integrations.Tests.Services.Search;

/// <summary>Draws sick instances and orders of handlers, and judges where the requests went and which of them failed.</summary>
public sealed class SickInstanceSearch(ITestOutputHelper output)
{
    /// <summary>Every fifth of the first 100 seeds is enough to draw each sickness and each order of handlers.</summary>
    [Fact]
    public Task Drawn_cases_keep_the_rules() =>
        AssertAsync(Enumerable.Range(0, (int)Amounts.Seeds(20, 960)).Select(static i => SickCase.Draw(i * (int)Amounts.Of(5, 1))));

    [Theory]
    [InlineData(Handlers.Resilience, Sickness.Errors, 3, 1)] // the circuit breaker opened for the whole service
    [InlineData(Handlers.Resilience, Sickness.Hangs, 3, 1)]
    [InlineData(Handlers.Resilience, Sickness.FailedCheck, 3, 3)] // the list was empty
    [InlineData(Handlers.DiscoveryThenResilience, Sickness.Errors, 2, 1)] // each retry returned to the sick instance
    [InlineData(Handlers.DiscoveryThenHedging, Sickness.Crash, 3, 1)]
    [InlineData(Handlers.Forwarder, Sickness.Errors, 3, 1)]
    [InlineData(Handlers.Forwarder, Sickness.Errors, 5, 3)] // the panic threshold
    public Task A_known_case_keeps_the_rules(Handlers handlers, Sickness sickness, int instances, int sick) =>
        AssertAsync([new(0, handlers, sickness, instances, sick)]);

    [Theory]
    [InlineData(Handlers.Resilience, Sickness.CutBody, Load.Steady)] // the headers counted as a success
    [InlineData(Handlers.Resilience, Sickness.StalledBody, Load.Steady)]
    [InlineData(Handlers.Resilience, Sickness.Errors, Load.Bursts)] // the end of an ejection restored the full share
    [InlineData(Handlers.Resilience, Sickness.Hangs, Load.Bursts)]
    [InlineData(Handlers.Resilience, Sickness.Slowness, Load.LongPolls)] // the slow instance was the least busy one
    [InlineData(Handlers.Resilience, Sickness.BadRequests, Load.LongPolls)]
    [InlineData(Handlers.Forwarder, Sickness.ImpatientUser, Load.Steady)] // one user ejected a healthy instance
    [InlineData(Handlers.Forwarder, Sickness.ThrottledUser, Load.Steady)]
    public Task A_known_load_keeps_the_rules(Handlers handlers, Sickness sickness, Load load) =>
        AssertAsync([new(0, handlers, sickness, 3, 1) { Load = load, IsPost = true }]);

    [Theory]
    [InlineData(Sickness.Errors, 1)] // a trial that was a stream never ended
    [InlineData(Sickness.BadRequests, 0.7)] // open streams counted as unanswered
    public Task Open_streams_keep_the_rules(Sickness sickness, double share) =>
        AssertAsync([new(0, Handlers.Resilience, sickness, 2, 1) { StreamShare = share }]);

    [Theory]
    [InlineData(280)] // the retries of a throttled user kept prolonging the pause of a healthy instance
    [InlineData(377)] // its responses with 429 made the pauses grow
    public Task A_known_seed_keeps_the_rules(int seed) => AssertAsync([SickCase.Draw(seed)]);

    private async Task AssertAsync(IEnumerable<SickCase> cases)
    {
        await using var client = QuorateInMemory.Start(out _);
        var violations = new List<string>();
        foreach (var drawn in cases)
        {
            await using var caller = new SimulatedCaller(drawn, client);
            var requests = await Task.Run(caller.RunAsync); // without a synchronization context, continuations run at once
            requests.RemoveAll(static one => one.Kind != RequestKind.Ordinary);
            output.WriteLine($"{drawn}: {requests.Count(HasFailed)} of {requests.Count} requests failed");
            violations.AddRange(Judge(drawn, requests).OfType<string>().Select(violation => $"{violation}: {drawn}"));
        }
        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    private static IEnumerable<string?> Judge(SickCase drawn, List<SimulatedRequest> all)
    {
        SimulatedRequest[] Between(int start, int end) => [.. all.Where(one => one.Second >= start && one.Second < end)];
        const int End = SimulatedCaller.SickSeconds;
        const int Last = End + SimulatedCaller.RecoverySeconds;

        yield return Forbid(all, static one => one.Attempts.Contains(-1), "found no instance");
        yield return Forbid(all, one => one.Attempts.Contains(drawn.Instances), "reached an instance that has never been ready");
        if (drawn.Instances > 2 ? drawn.Sickness != Sickness.Crash || drawn.Sick == 1 : drawn.Sick == 1)
            yield return Forbid(all, Returns, "returned to the instance of the previous attempt");
        if (drawn.Sickness == Sickness.FailedCheck && drawn.Sick < drawn.Instances)
            yield return Forbid(Between(0, End), one => one.Attempts.Any(i => i < drawn.Sick), "passed over a ready instance");

        bool isThrottling = drawn is { Sickness: Sickness.Errors or Sickness.SomeErrors, Status: 429 }; // that ejects no instance
        bool failsAtOnce = drawn is { Sickness: Sickness.Errors or Sickness.CutBody, LatencyMillis: 25, Load: Load.Steady };
        if (drawn.AllAreHealthy || drawn.Sickness is Sickness.FlappingCheck or Sickness.FailedCheck or Sickness.Slowness)
            yield return Forbid(all, HasFailed, "failed although every instance serves");
        else if (drawn.Sick == 1 && (drawn.IsHidden || (failsAtOnce && !isThrottling)))
        {
            yield return Limit(Between(0, 10), 0.01, "in the first ten seconds");
            yield return Limit(Between(10, End), 0.001, "after the first ten seconds");
        }
        else if (drawn is { Sick: 1, Load: not Load.Bursts } && !isThrottling)
            yield return Limit(Between(0, End), 0.02, "without retries");

        if (drawn is { Sick: 1, Sickness: Sickness.Errors or Sickness.Hangs or Sickness.CutBody } && !isThrottling)
            yield return Share(Between(25, End), 0, 0.003); // only trials
        if (drawn is { Sick: 1, Sickness: Sickness.Slowness or Sickness.StalledBody })
            yield return Share(Between(0, End), 0, 1.1 / drawn.Instances);
        for (int i = 0; drawn.AllAreHealthy && i < drawn.Instances; i++)
            yield return Share(Between(0, End), i, 1.25 / drawn.Instances);

        bool needsAll = drawn is { AllAreHealthy: true, Load: not Load.LongPolls }; // several new polls in a row look like a hang
        if (drawn.AllAreHealthy || drawn.Sickness is Sickness.Errors or Sickness.SomeErrors)
            for (int second = 0; second < End; second += 5)
                yield return Spread(Between(second, second + 5), needsAll ? drawn.Instances : (drawn.Instances + 1) / 2);

        yield return Forbid(Between(Last - 10, Last), HasFailed, "failed after the recovery");
        if (drawn.Sickness != Sickness.Crash) // only a probe, in real time, shows that a port is open again
            yield return Spread(Between(Last - 10, Last), drawn.Instances);
        for (int i = 0; drawn.Sickness != Sickness.Crash && i < drawn.Instances; i++)
            yield return Share(Between(Last - 10, Last), i, 1.5 / drawn.Instances);
    }

    private static bool HasFailed(SimulatedRequest request) => !request.Succeeded.Result;

    private static bool Returns(SimulatedRequest request) =>
        request.Attempts.Zip(request.Attempts.Skip(1)).Any(static pair => pair.First == pair.Second && pair.First >= 0);

    private static string? Forbid(IEnumerable<SimulatedRequest> requests, Func<SimulatedRequest, bool> isWrong, string what) =>
        requests.Count(isWrong) is > 0 and var count ? $"{count} requests {what}" : null;

    private static string? Limit(SimulatedRequest[] requests, double share, string when) =>
        requests.Count(HasFailed) is var failed && failed >= share * requests.Length
            ? $"{failed} of {requests.Length} requests failed {when}"
            : null;

    private static string? Share(SimulatedRequest[] requests, int instance, double limit) =>
        requests.Count(one => one.Attempts.Contains(instance)) is var count && count > limit * requests.Length
            ? $"{count} of {requests.Length} requests from second {requests[0].Second} reached instance {instance}"
            : null;

    /// <summary>Requires that requests reach enough instances, unless a circuit breaker has refused some of them.</summary>
    private static string? Spread(SimulatedRequest[] requests, int expected)
    {
        int used = requests.SelectMany(static one => one.Attempts).Distinct().Count();
        return used >= expected || requests.Any(static one => one.Attempts.IsEmpty)
            ? null
            : $"the requests from second {requests[0].Second} reached only {used} instances";
    }
}
