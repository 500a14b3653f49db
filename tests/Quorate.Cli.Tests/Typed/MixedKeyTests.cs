using Quorate.Http.Data;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests keys of the wrong type in a group that is partitioned by key (keys.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class MixedKeyTests
{
    [Fact]
    public async Task Members_refuse_a_key_of_another_type_from_any_client_until_the_map_is_deleted()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3);
        await using var client = cluster.Connect();
        await using var stranger = cluster.Connect();
        await client.Groups.CreateAsync("g", new QuorateGroupOptions { Partitions = 8, PartitionBy = QuoratePartitionBy.Key });
        var (group, other) = (client.GetGroup("g"), stranger.GetGroup("g"));
        var (strings, integers) = (group.GetMap<string, int>("m"), other.GetMap<int, int>("m"));
        await group.GetCounterMap<string>("c").AddAsync("first", 1);
        await strings.SetAsync("first", 1);
        foreach (var member in cluster.Members)
            await cluster.WaitUntilAsync(() => member.QueryAsync(static running => running.Groups!.All.Any(HasEntry)));

        for (int key = 0; key < 16; key++)
        {
            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => integers.SetAsync(key, 1));
            Assert.Contains("keys of type string", refusal.Message);
            await Assert.ThrowsAsync<InvalidOperationException>(() => integers.RegisterAsync(key, 1));
            await Assert.ThrowsAsync<InvalidOperationException>(() => other.GetCounterMap<int>("c").AddAsync(key, 1));
            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                other.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Set(integers, key, 1);
                        return Task.CompletedTask;
                    }
                )
            );
        }

        // The member of the write has often not applied the deletion yet.
        for (int round = 0; round < 30; round++)
        {
            await strings.DeleteAsync();
            await integers.SetAsync(round, 1);
            await integers.DeleteAsync();
            await strings.SetAsync($"k{round}", 1);
        }
    }

    [Fact]
    public async Task A_key_of_another_type_is_refused_or_can_be_found_and_removed()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3);
        await using var client = cluster.Connect();
        await using var stranger = cluster.Connect();
        await client.Groups.CreateAsync(
            "g",
            new QuorateGroupOptions
            {
                Partitions = 8,
                Replicas = 1,
                PartitionBy = QuoratePartitionBy.Key,
            }
        );
        var group = client.GetGroup("g");
        var map = group.GetMap<string, int>("m");
        Task<TextMap> OpenAsync(string type, string key = "") => TextMap.OpenAsync(group, "m", type, "--key-type", default, key);
        await map.SetAsync("first", 1);
        for (int key = 0; key < 16; key++)
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => group.GetMap<int, int>("m").SetAsync(key, 1));
            await Assert.ThrowsAsync<FormatException>(() => OpenAsync("integer", $"{key}"));
        }

        // A client that has not written to the map is refused only by the member that has the entry.
        int stray = 0;
        while (await Record.ExceptionAsync(() => stranger.GetGroup("g").GetMap<int, int>("m").SetAsync(stray, 1)) is not null)
            Assert.InRange(++stray, 1, 50);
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

        Assert.True(await (await OpenAsync("integer", $"{stray}")).All.ContainsKeyAsync($"{stray}"));
        Assert.True(await (await OpenAsync("bytes", hex)).All.RemoveAsync(hex));
        await map.SetManyAsync(Enumerable.Range(0, 40).Select(i => KeyValuePair.Create($"k{i}", i)));
        Assert.Equal(41, await map.ReadAllAsync().CountAsync());
        await map.DeleteAsync();
        await group.GetMap<int, int>("m").SetAsync(1, 1);
    }

    private static bool HasEntry(Runtime.Partition replica)
    {
        var rows = ((Primitives.PartitionStateMachine)replica.Sessions.Machine).Store.Stored;
        byte[] key = [(byte)Wire.PrimitiveKind.Map, .. "m\0first"u8];
        return replica.Sessions.Serving && rows.Find(key) != 0;
    }
}
