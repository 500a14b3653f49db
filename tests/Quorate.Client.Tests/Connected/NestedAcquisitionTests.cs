namespace Quorate.Client.Tests.Connected;

public sealed class NestedAcquisitionTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    /// <summary>The correct waits start first, so their warnings would precede those of the deadlocks.</summary>
    [Fact, Trait("Tier", "Slow")]
    public async Task Only_code_that_waits_for_its_own_grant_is_reported()
    {
        await using var logged = new LoggedClient(member.Address);
        var client = logged.Client;
        using var stop = new CancellationTokenSource();
        Task HoldAsync(string name) => client.GetLock(name).RunAsync(static (_, token) => Task.Delay(Timeout.Infinite, token), stop.Token);
        var (document, election) = (client.GetReaderWriterLock("upgrade"), client.GetElection("leader"));

        List<Task> waits = [HoldAsync("contended"), HoldAsync("contended")];
        await using (await client.GetLock("released").AcquireAsync())
            waits.AddRange([HoldAsync("released"), HoldAsync("released")]);
        await using var otherKind = await client.GetReaderWriterLock("contended").AcquireReadLockAsync();
        await using var secondReader = await client.GetReaderWriterLock("contended").AcquireReadLockAsync();
        waits.Add(HoldAsync("contended"));

        waits.Add(client.GetLock("nested").RunAsync((_, _) => HoldAsync("nested"), stop.Token));
        waits.Add(election.RunAsync((_, token) => election.CampaignAsync(token), stop.Token));
        await using var reader = await document.TryAcquireReadLockAsync(TimeSpan.Zero);
        waits.Add(document.AcquireWriteLockAsync(stop.Token));

        await Wait.UntilAsync(async () => (await logged.WarningsAsync()).Length >= 3);
        Assert.Equal(["leader", "nested", "upgrade"], (await logged.WarningsAsync()).Select(static text => text.Split('"')[1]).Order());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waits));
    }

    [Fact]
    public async Task Only_the_outermost_locks_are_remembered()
    {
        await using var logged = new LoggedClient(member.Address);
        var grants = new List<ExclusiveGrant>();
        for (int i = 0; i <= NestedAcquisitions.MaxHeld; i++)
            grants.Add(await logged.Client.GetLock($"many{i}").AcquireAsync());
        GrantWaiter? Find(ExclusiveGrant grant) =>
            NestedAcquisitions.Record(
                new(logged.Client.DefaultGroup.PartitionOf(grant.Name), Wire.PrimitiveKind.Lock, grant.Name, "lock"),
                grant.Fence.Waiter!
            );

        Assert.NotNull(Find(grants[^2]));
        Assert.Null(Find(grants[^1]));
    }
}
