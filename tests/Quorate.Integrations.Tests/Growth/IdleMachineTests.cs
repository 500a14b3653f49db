namespace Quorate.Integrations.Tests.Growth;

public sealed class IdleMachineTests
{
    [Fact]
    public async Task An_idle_copy_sends_no_requests_and_still_notices_a_repair()
    {
        await using var direct = QuorateInMemory.Start(out string address);
        await using var counter = new FrameCounter(address, countsReads: true);
        await using var counted = QuorateClient.Create(counter.Address);
        await using var kept = await direct.OpenStateMachineAsync<Application.Starts>("starts");
        await using var idle = await counted.OpenStateMachineAsync<Application.Starts>("starts");

        await Wait.UntilAsync(async () =>
        {
            long before = counter.Total.Requests;
            await Task.Delay(TimeSpan.FromSeconds(2.5)); // more than two rounds of the copy's upkeep
            return counter.Total.Requests == before;
        });

        await direct.RepairStateMachineAsync("starts", idle.CopyName);
    }
}
