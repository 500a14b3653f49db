using Quorate.Http.Data;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests keys of the wrong type in a group that is partitioned by key (keys.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class MixedKeyTests
{
    [Fact]
    public async Task A_key_of_another_type_is_refused_or_can_be_found_and_removed()
    {
        await using var cluster = await EmbeddedCluster.StartAsync();
        await using var client = cluster.Connect();
        await using var stranger = cluster.Connect();
        await client.Groups.CreateAsync("g", new QuorateGroupOptions { Partitions = 8, PartitionBy = QuoratePartitionBy.Key });
        var group = client.GetGroup("g");
        var map = group.GetMap<string, int>("m");
        Task<TextMap> OpenAsync(string type, string key = "") => TextMap.OpenAsync(group, "m", type, "--key-type", default, key);
        await map.SetAsync("first", 1);
        for (int key = 0; key < 16; key++)
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => group.GetMap<int, int>("m").SetAsync(key, 1));
            await Assert.ThrowsAsync<FormatException>(() => OpenAsync("integer", $"{key}"));
        }

        // A client that has not written to the map is refused only by a partition with entries.
        await stranger.GetGroup("g").GetMap<int, int>("m").SetAsync(1, 1);
        var refusals = new List<string>();
        for (int i = 0; i < 40; i++)
            if (await Record.ExceptionAsync(() => map.SetAsync($"k{i}", i)) is { } refusal)
                refusals.Add(refusal.Message);
        Assert.NotEmpty(refusals);
        Assert.All(refusals, message => Assert.Contains("--key-type bytes", message));
        Assert.All(refusals, message => Assert.DoesNotContain("delete the map", message));
        for (int i = 0; i < 40; i++)
            Assert.Equal(Wire.KeyFamily.String, (await OpenAsync("", $"k{i}")).Keys.Family);
        var listing = await Assert.ThrowsAsync<FormatException>(async () => await (await OpenAsync("")).All.ReadAllAsync().ToListAsync());
        string hex = System
            .Text.RegularExpressions.Regex.Match(listing.Message, @"remove ""m"" (\w+) --key-type bytes --group g")
            .Groups[1]
            .Value;

        Assert.True(await (await OpenAsync("integer", "1")).All.ContainsKeyAsync("1"));
        Assert.True(await (await OpenAsync("bytes", hex)).All.RemoveAsync(hex));
        await map.SetManyAsync(Enumerable.Range(0, 40).Select(i => KeyValuePair.Create($"k{i}", i)));
        Assert.Equal(41, await map.ReadAllAsync().CountAsync());
        await map.DeleteAsync();
        await group.GetMap<int, int>("m").SetAsync(1, 1);
    }
}
