using Quorate.Contract.Tests.Operations;
using Quorate.Simulation.Checkers;
using Quorate.TestKit.Application;
using Xunit.Abstractions;

namespace Quorate.Contract.Tests.StateMachines;

/// <summary>docs/build/state-machines.md: the commands and queries of all copies are linearizable.</summary>
public sealed class MachineHistoryTests(ITestOutputHelper output) : IDisposable
{
    private readonly List<TestApplication> _applications = [];

    private List<TestApplication> Running => _applications.FindAll(static application => !application.Process.HasExited);

    [Theory, InlineData(1), FullData(6)]
    public async Task Histories_are_linearizable_while_members_and_copies_are_killed_and_paused(int rounds)
    {
        await using var cluster = Procedures.StartCluster(3);
        await using var client = cluster.Connect();
        await using var own = await client.OpenAsync();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => StartAsync(cluster.Servers, "linearizable")));
        for (int round = 0; round < rounds; round++)
        {
            await DisruptLeadersAsync(cluster);
            await PauseCopyUntilTrimmedAsync(own);
            Running[0].Process.Kill();
            await StartAsync(cluster.Servers, "linearizable");
            await ProgressAsync(Running);
        }
        await own.CheckpointAsync();
        await client.UntilCopiesAgreeAsync(4);

        AssertHistory(LinearizabilityResult.Linearizable);
    }

    [Fact]
    public async Task The_check_finds_the_stale_results_of_local_queries()
    {
        await using var cluster = Procedures.StartCluster(1);
        await using var relay = new Relay(cluster.Servers);
        await Task.WhenAll(StartAsync(cluster.Servers, "local"), StartAsync(relay.Address, "local"));
        await ProgressAsync(Running);
        relay.Delay = TimeSpan.FromMilliseconds(100);
        await ProgressAsync(Running);

        AssertHistory(LinearizabilityResult.Broken);
    }

    public void Dispose() => _applications.ForEach(static application => application.Dispose());

    private static Task ProgressAsync(IEnumerable<TestApplication> applications) =>
        Task.WhenAll(
            applications.Select(static application =>
            {
                int target = RegisterHistory.CountCommands(application) + 20;
                return application.Process.WaitUntilAsync(() => RegisterHistory.CountCommands(application) >= target, "commands succeed");
            })
        );

    private async Task DisruptLeadersAsync(ProcessCluster cluster)
    {
        await ProgressAsync(Running);
        var leader = await cluster.LeaderAsync();
        leader.Kill();
        await ProgressAsync(Running);
        await leader.RestartAsync();
        leader = await cluster.LeaderAsync();
        leader.Pause();
        await ProgressAsync(Running);
        leader.Resume();
    }

    private async Task PauseCopyUntilTrimmedAsync(QuorateStateMachine<Registers> own)
    {
        Running[^1].Process.Signal(ChildProcess.SigStop);
        for (int snapshot = 0; snapshot < 3; snapshot++)
        {
            await Assert.ThrowsAsync<ArithmeticException>(() => own.ExecuteAsync(new ClearAndThrow()));
            await ProgressAsync(Running[..^1]);
            await own.CheckpointAsync();
        }
        Running[^1].Process.Signal(ChildProcess.SigCont);
    }

    private Task StartAsync(string servers, string queries)
    {
        _applications.Add(Copies.Start(servers));
        return _applications[^1].RunAsync("machine load " + queries);
    }

    private void AssertHistory(LinearizabilityResult expected)
    {
        Running.ForEach(static application => application.Process.Kill());
        List<Operation> history = [.. _applications.SelectMany(RegisterHistory.Of).OrderBy(static call => call.Called)];
        output.WriteLine($"{history.Count} calls, {history.Count(static call => call.Unknown)} with an unknown outcome");
        var result = Linearizability.Check(new RegisterHistory(), history, out var broken);
        Assert.True(result == expected, $"{result}\n{string.Join('\n', broken)}");
    }
}
