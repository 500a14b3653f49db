using System.Text.Json;

namespace Quorate.Integrations.Tests.Jobs;

/// <summary>Tests which changes of the instances wake a scheduler. The clock does not advance, so nothing else does.</summary>
public sealed class WakeupTests : JobHost
{
    private const string Own = "0 3 * * *";
    private const string Other = "0 4 * * *";

    private QuorateMap<long, byte[]> Instances => Client.GetMap<long, byte[]>("jobs:instances");

    [Fact]
    public async Task The_newest_instance_restores_its_schedule_after_an_instance_that_it_has_not_seen()
    {
        await StartAsync(Own);
        await WaitForAsync(static job => job.Schedule == Own);
        await StoreEarlierScheduleAsync(Other, Start);

        await RegisterAsync(-1, Own);

        await WaitForAsync(static job => job.Schedule == Own);
    }

    [Fact]
    public async Task An_older_instance_schedules_as_soon_as_the_newest_has_its_schedule()
    {
        await RegisterAsync(100, Own);
        await RegisterAsync(101, Other);
        await StoreEarlierScheduleAsync(Other, Start);
        await Instances.SetAsync(-1, []);
        await StartAsync(Own);
        await Wait.UntilAsync(() => Log.Contains("does not describe an instance"), "the instance has read the others");

        await Instances.RemoveAsync(101);

        await WaitForAsync(static job => job.Schedule == Own);
    }

    /// <summary>Registers an instance that never schedules anything.</summary>
    private Task RegisterAsync(long number, string expression) =>
        Instances.SetAsync(
            number,
            JsonSerializer.SerializeToUtf8Bytes(new { jobs = new { Report = new { expression, timeZone = "UTC" } } })
        );
}
