using Quorate.Cli.Recover;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Recovery;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests runs of <c>quorate recover --join</c> that are interrupted or overlap (joining.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class SuspensionTests : RunningInstances
{
    private const long MinuteMicros = 60_000_000;

    private static readonly RecoveryOrder s_empty = new(RecoverySource.Empty, 0, 0, false, false);

    public SuspensionTests() => _secret = "";

    private QuorateOptions Command => new() { Join = string.Join(',', _peers), ClusterName = "shop" };

    [Theory, InlineData(false), FullData(true)]
    public async Task A_suspension_ends_a_minute_after_the_last_request(bool usesRealTime)
    {
        var member = await StartReadyAsync(0);
        long token = await WriteAsync(member);
        var suspension = ((IRunnable)member).Runner.Suspension;
        using var run = new RecoveryClient(Command);
        await run.CallAsync(_peers[0], new(RecoveryStep.SuspendServing));
        long beforeRequest = BootClock.Micros();
        await run.CallAsync(_peers[0], new(RecoveryStep.WriteFile, File: new(RecoveryDirectory.BackupName, 1)));
        suspension.Tick(beforeRequest + MinuteMicros - 1);
        await run.CallAsync(_peers[0], new(RecoveryStep.Renew));

        if (usesRealTime)
            await Wait.UntilAsync(() => member.IsServing, seconds: 120);
        else
            suspension.Tick(BootClock.Micros() + MinuteMicros);

        await AssertRefusedAsync("no longer suspended", run.CallAsync(_peers[0], new(RecoveryStep.Create, Order: s_empty)));
        await AssertDataAsync(member, 1, token);
        Assert.Empty(Directory.GetDirectories(member.Options.Data, "recovery.*"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_stop_during_a_suspension_fails_if_the_disk_will_not_return(bool isDisposable)
    {
        var member = await StartReadyAsync(0, options => options.Disposable = isDisposable);
        using var run = new RecoveryClient(Command);
        await run.CallAsync(_peers[0], new(RecoveryStep.SuspendServing));

        await member.StopAsync();

        Assert.Equal(isDisposable, await member.Ended is TimeoutException);
    }

    [Fact]
    public async Task A_second_run_neither_uses_nor_ends_the_suspension_of_the_first()
    {
        var voter = await StartReadyAsync(0);
        await StartReadyAsync(1);
        long token = await WriteAsync(voter);
        using var first = new RecoveryClient(Command);
        using var second = new RecoveryClient(Command);
        var survey = await InstanceSurvey.TakeAsync(second, Command);

        await first.CallAsync(_peers[1], new(RecoveryStep.SuspendServing));

        Assert.Contains("another run", Recover().Error);
        await AssertRefusedAsync(
            "another run",
            new RecoverySteps(second, survey, default).RetireAsync(survey.Clusters[0], survey.Clusters[0])
        );
        await AssertRefusedAsync("no longer suspended", second.CallAsync(_peers[1], new(RecoveryStep.Create, Order: s_empty)));
        await first.CallAsync(_peers[1], new(RecoveryStep.Renew));
        await AssertDataAsync(voter, 1, token);
    }

    [Fact]
    public async Task A_run_that_is_confirmed_late_does_not_replace_the_cluster_of_another_run()
    {
        await LoseAsync(await StartReadyAsync(0), await StartReadyAsync(1));
        using var late = new RecoveryClient(Command);
        var survey = await InstanceSurvey.TakeAsync(late, Command);

        Recover("--use", "copies", "--gone", _peers[0], "--max-lease", "600", "--yes").AssertSuccess();

        await AssertRefusedAsync(
            "has been replaced",
            new RecoverySteps(late, survey, default).CreateAsync(survey.Instances[0], s_empty, null)
        );
    }

    [Fact]
    public async Task Two_runs_do_not_retire_both_clusters()
    {
        var kept = await StartReadyAsync(0, o => o.Join = _peers[0]);
        long token = await WriteAsync(kept);
        var retired = await StartReadyAsync(1, o => o.Join = _peers[1]);
        using var late = new RecoveryClient(Command);
        var survey = await InstanceSurvey.TakeAsync(late, Command);
        var clusters = survey.Instances.ToDictionary(static i => i.Address, static i => i.Card.Sighting!);

        Recover("--retire", (await retired.StatusAsync()).Cluster, "--accept-lower-tokens", "--yes").AssertSuccess();

        var opposite = new RecoverySteps(late, survey, default).RetireAsync(clusters[_peers[0]], clusters[_peers[1]]);
        await AssertRefusedAsync("has been replaced", opposite);
        await AssertDataAsync(kept, 1, token);
    }

    private static async Task AssertRefusedAsync(string reason, Task step) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<CommandException>(() => step)).Message);
}
