namespace Quorate.Client.Tests.Hosting;

public class InMemoryTests
{
    [Fact]
    public async Task An_in_memory_member_serves_several_clients_and_stops_with_its_own_client()
    {
        var one = QuorateInMemory.Start(out string connectionString);
        await using var two = QuorateClient.Create(connectionString + ";sessionTimeout=00:00:00.6");
        using var limit = new CancellationTokenSource(Wait.Timeout); // without a token, a call fails after the short session timeout
        await two.ConnectAsync(limit.Token);
        await using (await one.GetLock("a").AcquireAsync())
            Assert.Null(await two.GetLock("a").TryAcquireAsync(TimeSpan.Zero));
        await using var grant = await two.GetLock("a").AcquireAsync(limit.Token);
        await one.DisposeAsync();
        Assert.True(grant.Lost.WaitHandle.WaitOne(TimeSpan.FromSeconds(30)));
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => two.GetLock("a").AcquireAsync());
    }

    [Fact]
    public async Task Two_in_memory_members_are_independent()
    {
        await using var one = QuorateInMemory.Start();
        await using var other = QuorateInMemory.Start();
        await using var here = await one.GetLock("a").AcquireAsync();
        await using var there = await other.GetLock("a").TryAcquireAsync(TimeSpan.Zero);
        Assert.NotNull(there);
    }
}
