namespace Quorate.Tests.Hosting;

/// <summary>Tests a group with its own memory budget (docs/run/memory.md).</summary>
[Trait("Tier", "Slow")]
public sealed class GroupBudgetTests
{
    private const int ValueBytes = 50_000;

    /// <summary>Only member 2 has the budget, and the client writes through member 1.</summary>
    [Fact]
    public async Task A_full_group_refuses_only_its_own_data_until_some_is_deleted()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(2, static o =>
            o.Groups = o.Id == 2 ? "cache=2:partition-by=key:memoryBudget=1MiB,other=1" : "cache=2:partition-by=key,other=1"
        );
        await cluster.WaitForStatusAsync(1, static s => s.Groups is [{ State: "serving" }, { State: "serving" }]);
        await using var client = await cluster.ConnectAsync(cluster[1]);
        var cache = client.GetGroup("cache").GetMap<int, byte[]>("pages");
        int written = 0;

        var refusal = await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (; written < 100; written++)
                await cache.SetAsync(written, new byte[ValueBytes]);
        });

        Assert.Contains("the memory budget of group cache is used up at member 2", refusal.Message);
        Assert.InRange(written * ValueBytes, 900_000, 1_300_000);
        await cluster.WaitForStatusAsync(1, static s => s.Summary.Contains("the memory budget of group cache is used up"));
        await client.GetMap<int, byte[]>("pages").SetAsync(0, new byte[ValueBytes]);
        await client.GetGroup("other").GetMap<int, byte[]>("pages").SetAsync(0, new byte[ValueBytes]);
        await using var grant = await client.GetGroup("cache").GetLock("refresh").AcquireAsync();
        await Task.WhenAll(Enumerable.Range(0, written).Select(key => cache.RemoveAsync(key)));
        await cluster.WaitForStatusAsync(1, static s => s.MemoryWarnings.Count == 0);
        await cache.SetAsync(0, new byte[ValueBytes]);
    }

    [Theory]
    [InlineData("groups", "cache=4:memoryBudget=1048576", null)]
    [InlineData("groups", "cache=4:memory-budget=1048575", "memoryBudget is a size of at least 1MiB")]
    [InlineData("groups.cache.memoryBudget", "64 MiB", null)]
    [InlineData("groups", "cache:gossip:memoryBudget=1MiB", "a gossip group cannot have its own memoryBudget")]
    public void The_budget_is_validated(string name, string value, string? error)
    {
        var options = new QuorateOptions { Groups = GroupKeys.Join([new GivenSetting(name, value, "a test")]).Single().Value };

        if (error is not null)
            Assert.Contains(error, options.Check());
        else
            Assert.Equal((null, true), (options.Check(), options.WantedGroups() is [{ Name: "cache", MemoryBudget: > 0 }]));
    }
}
