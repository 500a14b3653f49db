using Quorate.Client.Core;
using Quorate.Testing;

namespace Quorate.Client.Tests.Groups;

/// <summary>A watch on the largest group (keys.md §5).</summary>
[Trait("Tier", "Slow")]
public sealed class WideWatchTests
{
    private const int Keys = 8_192,
        ValueBytes = 2_000;

    [Fact]
    public async Task A_stalled_reader_of_256_partitions_buffers_its_credit_and_then_misses_nothing()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var cluster = await QuorateInMemoryCluster.StartAsync(static _ => { }, 1, limit.Token);
        await using var client = cluster.ConnectWithLongSession();
        await client.Groups.CreateAsync("wide", new() { Partitions = 256, PartitionBy = QuoratePartitionBy.Key }, limit.Token);
        var map = (ConnectedMap<int, byte[]>)client.GetGroup("wide").GetMap<int, byte[]>("stock");
        using var follow = (MergedFollow)await map.Rows.FollowAsync(KeyRange.All, limit.Token);
        Assert.Empty(KeysIn(await follow.TakeAsync(limit.Token)));

        foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(1_024))
            await Task.WhenAll(keys.Select(key => map.SetAsync(key, new byte[ValueBytes], limit.Token)));
        await Wait.UntilAsync(() => follow.Parts.Count(static part => part.Backlog.IsPaused) >= 256);
        Assert.Equal(Keys, await map.CountAsync(limit.Token));
        Assert.InRange(follow.Parts.Sum(static part => part.Backlog.Bytes), 1 << 20, 2 << 20);

        for (HashSet<string> seen = []; seen.Count < Keys; )
            Assert.All(KeysIn(await follow.TakeAsync(limit.Token)), key => Assert.True(seen.Add(key)));
    }

    private static List<string> KeysIn(ByteWriter events)
    {
        var keys = new List<string>();
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
            if (RowEvent.Read(ref r) is { Kind: RowEventKind.Present } change)
                keys.Add(Convert.ToHexString(change.Key));
        return keys;
    }
}
