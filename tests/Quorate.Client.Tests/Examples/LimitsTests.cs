namespace Quorate.Client.Tests.Examples;

/// <summary>Tests the documented limits: a request at the limit succeeds, and a request beyond it fails.</summary>
public class LimitsTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static string Text(int length) => new('x', length);

    [Fact]
    public async Task Keys_and_values_have_a_largest_size()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, byte[]>(Text(512));
        await map.SetAsync(Text(4096), new byte[4_180_000]);
        Assert.Equal(4_180_000, (await map.GetAsync(Text(4096)))!.Value.Length);
        await foreach (var entry in map.ReadAllAsync())
            Assert.Equal(4_180_000, entry.Value.Length);
        await foreach (var state in map.FollowAsync())
        {
            Assert.Equal(4_180_000, Assert.Single(state).Value.Length);
            break;
        }
        await Assert.ThrowsAsync<InvalidOperationException>(() => map.SetAsync(Text(4097), []));
        await Assert.ThrowsAsync<ArgumentException>(() => map.SetAsync("a", new byte[4_186_112]));
        await Assert.ThrowsAsync<InvalidOperationException>(() => map.SetAsync("a", [], TimeSpan.FromDays(366_000)));
        Assert.Throws<ArgumentException>(() => client.GetMap<string, byte[]>(Text(513)));
        var pairs = client.GetMultimap<string, string>("pairs");
        Assert.True(await pairs.AddAsync(Text(2000), Text(2000)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => pairs.AddAsync(Text(2000), Text(2100)));
    }

    [Fact]
    public async Task Candidate_names_barriers_and_counters_have_limits()
    {
        await using var client = member.Connect();
        await (await client.GetElection("names", Text(1024)).CampaignAsync()).DisposeAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetElection("names", Text(1025)).CampaignAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetBarrier("crowd", 1001).SignalAndWaitAsync());
        var counter = client.GetCounter("full");
        await counter.SetAsync(long.MaxValue);
        await Assert.ThrowsAsync<InvalidOperationException>(() => counter.IncrementAsync());
        Assert.Equal(long.MaxValue, await counter.GetAsync());
    }

    [Fact]
    public async Task A_transaction_changes_several_thousand_entries()
    {
        await using var client = member.Connect();
        var map = client.GetMap<int, string>("many");
        Task<bool> Write(int entries) =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    for (int i = 0; i < entries; i++)
                        transaction.Set(map, i, "");
                    return Task.FromResult(true);
                }
            );
        Assert.True(await Write(8_900));
        Assert.Equal(8_900, await map.CountAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => Write(9_300));
        Assert.Equal(8_900, await map.CountAsync());
    }
}
