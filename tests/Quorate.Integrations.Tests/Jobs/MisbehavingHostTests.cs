namespace Quorate.Integrations.Tests.Jobs;

[Trait("Platform", "Linux")]
public sealed class MisbehavingHostTests : JobHost
{
    private const string Ran = "ran the job";

    [Fact]
    public async Task An_instance_with_a_blocked_thread_pool_gives_up_its_lock_its_occurrence_and_its_schedule()
    {
        using var blocked = new TestApplication($"ConnectionStrings:quorate={Address}", "job=@yearly");
        await WaitForAsync(static _ => true);
        await Wait.UntilAsync(async () => await Client.GetLock("jobs:Tick").GetHolderAsync() is not null);
        // With slow exceptions, the instance's withdrawal completes while its loop is still ending.
        await blocked.MisbehaveAsync(Misbehavior.BlockedPool | Misbehavior.SlowExceptions);

        await Jobs.TriggerAsync("Tick");
        await Client.GetCounter("jobs:starts").AddAsync(-2); // the next instance counts as the older release
        await StartAsync("@never", static o => o.Name = "Tick", TimeProvider.System);

        await Wait.UntilAsync(() => Runs.Length == 1);
        Assert.Equal((1, 0), (Runs[0].Attempt, blocked.Count(Ran)));
        await blocked.Process.WaitForOutputAsync("The thread pool is blocked");
        Assert.Equal(1, (await WaitForAsync(static job => job.Schedule == "@never")).Instances);
        await blocked.MisbehaveAsync(Misbehavior.None);
        await WaitForAsync(static job => job is { Schedule: "@yearly", Instances: 2 });
        await Wait.UntilAsync(async () => await Jobs.TriggerAsync("Tick") && blocked.Count(Ran) > 0);
    }
}
