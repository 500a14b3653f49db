namespace Quorate.Contract.Tests.Client;

/// <summary>
/// docs/build/gossip.md. Restarts and cut links are in Interop's GossipTests, GossipRestartTests and PartitionTests, and in
/// <see cref="FailoverTests"/>.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class GossipTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private const int Largest = 1_048_567;

    [Fact]
    public async Task Every_kind_converges_at_every_member_and_a_counter_never_overshoots()
    {
        QuorateGossip[] members = [At(0), At(1), At(2)];
        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => members[i % 3].GetCounter(Name).AddAsync(1, Stop)));
        await members[0].GetMap<int, int>(Name).PutAsync(1, 7, null, Stop);
        await members[1].GetSet<int>(Name).AddAsync(7, Stop);
        await members[2].GetRegister<int>(Name).PutAsync(7, null, Stop);
        await members[0].GetFlag(Name).RaiseAsync(Stop);
        foreach (var member in members)
        {
            Assert.Equal(300, await member.GetCounter(Name).FollowAsync(Stop).FirstAsync(sum => sum >= 300, Stop));
            Assert.Equal(7, (await member.GetMap<int, int>(Name).WatchAsync(Stop).FirstAsync(Stop)).Value!.Newest);
            Assert.Equal(new(7, true), await member.GetSet<int>(Name).WatchAsync(Stop).FirstAsync(Stop));
            Assert.Equal(7, (await member.GetRegister<int>(Name).FollowAsync(Stop).FirstAsync(seen => seen is not null, Stop))!.Newest);
            await member.GetFlag(Name).FollowAsync(Stop).FirstAsync(isRaised => isRaised, Stop);
        }
    }

    [Fact]
    public async Task A_slow_watcher_receives_the_latest_state_and_removals()
    {
        var (map, watched) = (At(0).GetMap<int, int>(Name), At(1).GetMap<int, int>(Name));
        await map.PutAsync(1, 0, null, Stop);
        await using var changes = watched.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        await changes.NextAsync();
        for (int i = 1; i <= 50; i++)
            await map.PutAsync(1, i, null, Stop);
        while (changes.Current.Value?.Newest != 50)
            await changes.NextAsync();
        await map.RemoveAsync(1, null, Stop);
        while (changes.Current.Value is not null)
            await changes.NextAsync();
        Assert.Null(await watched.SeeAsync(1, Stop));
    }

    [Fact]
    public async Task Concurrent_values_stay_until_they_are_merged_and_survive_a_concurrent_removal()
    {
        var (first, second) = (At(0).GetMap<int, int>(Name), At(1).GetMap<int, int>(Name));
        await first.PutAsync(1, 0, null, Stop);
        var old = await first.SeeAsync(1, Stop);
        await first.PutAsync(1, 3, old, Stop);
        await second.PutAsync(1, 4, old, Stop);
        await second.RemoveAsync(1, old, Stop);
        await Wait.UntilAsync(async () => await first.SeeAsync(1, Stop) is { Values: [3, 4] or [4, 3] });
        Assert.Equal(7, await first.MergeAsync(1, values => values.Sum(), Stop));
        await Wait.UntilAsync(async () => await second.SeeAsync(1, Stop) is { Values: [7] });
    }

    [Fact]
    public async Task A_name_and_a_key_have_at_most_4094_bytes_together()
    {
        var map = At(0).GetMap<string, int>(Name);
        string key = Names.Text(4094 - Name.Length);
        await map.PutAsync(key, 1, null, Stop);
        await Assert.ThrowsAsync<InvalidOperationException>(() => map.PutAsync(key + "x", 2, null, Stop));
        Assert.Equal(key, (await map.SeeAllAsync(Stop).SingleAsync(Stop)).Key);
        Assert.Equal(key, (await At(1).GetMap<string, int>(Name).WatchAsync(Stop).FirstAsync(Stop)).Key);
    }

    [Fact]
    public async Task A_listing_continues_after_a_page_that_ends_with_the_longest_key()
    {
        var map = At(0).GetMap<string, int>(Name);
        string[] keys = [.. Enumerable.Range(1_000, 300).Select(i => $"{i}".PadRight(4094 - Name.Length, 'k'))];
        foreach (string key in keys)
            await map.PutAsync(key, 1, null, Stop);
        Assert.Equal(keys, await map.SeeAllAsync(Stop).Select(entry => entry.Key).ToArrayAsync(Stop));
    }

    [Fact]
    public async Task A_value_has_at_most_1048567_bytes_less_16_for_each_that_it_replaces()
    {
        var register = At(0).GetRegister<byte[]>(Name);
        await register.PutAsync(new byte[Largest], null, Stop);
        foreach (int bytes in new[] { Largest + 1, 5_000_000 })
            await Assert.ThrowsAsync<InvalidOperationException>(() => register.PutAsync(new byte[bytes], null, Stop));
        var seen = await At(1).GetRegister<byte[]>(Name).FollowAsync(Stop).FirstAsync(value => value is not null, Stop);
        Assert.Equal(Largest, seen!.Newest.Length);
        await Assert.ThrowsAsync<InvalidOperationException>(() => register.PutAsync(new byte[Largest - 15], seen, Stop));
        await register.PutAsync(new byte[Largest - 16], seen, Stop);
        Assert.Equal(Largest - 16, Assert.Single((await register.SeeAsync(Stop))!.Values).Length);
    }

    [Theory]
    [InlineData(100, 1, false)]
    [InlineData(4, 3584 * 256 - 28, true)] // a value takes 28 more bytes in its entry
    public async Task An_entry_takes_100_unseen_values_and_3584_KiB_until_it_is_merged(int count, int bytes, bool isLarge)
    {
        var map = At(0).GetMap<int, byte[]>(Name);
        await map.PutAsync(1, [], null, Stop);
        var old = await map.SeeAsync(1, Stop);
        for (int i = 1; i < count; i++)
            await map.PutAsync(1, new byte[bytes], old, Stop);
        if (isLarge)
            await Assert.ThrowsAsync<InvalidOperationException>(() => map.PutAsync(1, new byte[bytes + 1], old, Stop));
        await map.PutAsync(1, new byte[bytes], old, Stop);
        await Assert.ThrowsAsync<InvalidOperationException>(() => map.PutAsync(1, [], old, Stop));
        var other = At(1).GetMap<int, byte[]>(Name);
        await Wait.UntilAsync(async () => (await other.SeeAsync(1, Stop))?.Values.Count == count);
        await map.MergeAsync(1, _ => [], Stop);
        await map.PutAsync(1, [], old, Stop);
        Assert.Equal(2, (await map.SeeAsync(1, Stop))!.Values.Count);
    }

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(long.MinValue, -1)]
    public async Task A_counter_stays_in_the_range_of_a_long_at_every_member(long end, long step)
    {
        var (first, second) = (At(0).GetCounter(Name), At(1).GetCounter(Name));
        Assert.Equal(end, await first.AddAsync(end, Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() => first.AddAsync(step, Stop));
        await second.FollowAsync(Stop).FirstAsync(sum => sum == end, Stop);
        await Assert.ThrowsAsync<InvalidOperationException>(() => second.AddAsync(step, Stop));
        Assert.Equal(end - step, await second.AddAsync(-step, Stop));
    }

    private QuorateGossip At(int index) => ConnectTo(index).GetGossip(SharedCluster.GossipGroup);
}
