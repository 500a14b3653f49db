namespace Quorate.Contract.Tests.Primitives;

/// <summary>docs/memory.md: the .NET client handles the limits on unconfirmed responses by sending its requests again.</summary>
public sealed class ExhaustedMemoryTests
{
    [Fact]
    public async Task Concurrent_conditions_deletes_and_releases_each_take_effect_once()
    {
        using var cluster = Cluster.Start(1, "memoryBudget=1MiB");
        await using var client = cluster.Connect();
        var map = client.GetMap<int, string>("m");
        await Task.WhenAll(Enumerable.Range(1, 100).Select(key => map.SetAsync(key, "x")));
        await map.SetAsync(0, new string('x', 500_000));
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => map.TryAddAsync(0, "y"))), version => Assert.Null(version));

        var grants = new List<ExclusiveGrant>();
        var full = await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            while (grants.Count < 1_000) grants.Add(await client.GetLock($"{grants.Count}".PadRight(500, 'l')).AcquireAsync());
        });
        Assert.Contains("and its reserve are used up", full.Message, StringComparison.Ordinal);

        Assert.All(await Task.WhenAll(Enumerable.Range(1, 100).Select(key => map.RemoveAsync(key))), removed => Assert.True(removed));
        await Task.WhenAll(grants.Select(grant => grant.DisposeAsync().AsTask()));
        await Wait.UntilAsync(async () => await client.GetLock("0".PadRight(500, 'l')).GetHolderAsync() is null);
        Assert.Equal(1, await map.CountAsync());
    }
}
