using Quorate;

namespace Samples.Tests;

public sealed class ShardedWorkerTests
{
    [Fact]
    public async Task Instances_divide_the_shards_again_when_one_joins_or_is_killed()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        var quorate = ("quorate", address + ";sessionTimeout=00:00:02");
        using var one = new Sample("ShardedWorker", quorate);
        Assert.Equal("0 1 2 3 4 5 6 7", await one.ReadAfterAsync("1 instances; this one owns shards"));
        using var two = new Sample("ShardedWorker", quorate);
        string[] shares = await Task.WhenAll(new[] { one, two }.Select(s => s.ReadAfterAsync("2 instances; this one owns shards")));
        Assert.Equal(["0 2 4 6", "1 3 5 7"], shares.Order());
        two.Dispose();
        Assert.Equal("0 1 2 3 4 5 6 7", await one.ReadAfterAsync("1 instances; this one owns shards"));
        var positions = cluster.GetMap<int, long>("importers:positions");
        await Wait.UntilAsync(async () => await positions.CountAsync() >= 8);
    }
}
