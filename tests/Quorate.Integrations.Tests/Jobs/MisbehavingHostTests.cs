namespace Quorate.Integrations.Tests.Jobs;

[Trait("Platform", "Linux")]
public sealed class MisbehavingHostTests : JobHost
{
    private const string Ran = "ran the job";

    [Fact]
    public async Task An_instance_with_a_blocked_thread_pool_gives_up_its_lock_and_its_occurrence()
    {
        using var blocked = new TestApplication($"ConnectionStrings:quorate={Address}", "job=@yearly");
        await WaitForAsync(static _ => true);
        await Wait.UntilAsync(async () => await Client.GetLock("jobs:Tick").GetHolderAsync() is not null);
        await blocked.MisbehaveAsync(Misbehavior.BlockedPool);

        await Jobs.TriggerAsync("Tick");
        await StartAsync("@yearly", static o => o.Name = "Tick", TimeProvider.System);

        await Wait.UntilAsync(() => Runs.Length == 1);
        Assert.Equal((1, 0), (Runs[0].Attempt, blocked.Count(Ran)));
        await blocked.MisbehaveAsync(Misbehavior.None);
        await Wait.UntilAsync(async () => await Jobs.TriggerAsync("Tick") && blocked.Count(Ran) > 0);
    }
}
