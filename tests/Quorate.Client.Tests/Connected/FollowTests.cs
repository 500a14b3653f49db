namespace Quorate.Client.Tests.Connected;

/// <summary>Tests watches and follows against a real member.</summary>
[Trait("Tier", "Slow")]
public class FollowTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private static Task<T> Next<T>(IAsyncEnumerator<T> stream) => stream.NextAsync().WaitAsync(s_timeout);

    [Fact]
    public async Task Following_a_map_yields_complete_immutable_states()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("states");
        await map.SetAsync("b", 2);
        await using var states = map.FollowAsync().GetAsyncEnumerator();
        Assert.Equal([new("b", 2)], await Next(states));
        await map.SetAsync("a", 1);
        var second = await Next(states);
        Assert.Equal([new("a", 1), new("b", 2)], second);
        await map.RemoveAsync("b");
        Assert.Equal([new("a", 1)], await Next(states));
        Assert.Equal(2, second["b"]); // an earlier state does not change
        await using var part = map.From("b").FollowAsync().GetAsyncEnumerator();
        Assert.Empty(await Next(part));
    }

    [Fact]
    public async Task A_watch_reports_existing_entries_and_every_change()
    {
        await using var client = member.Connect();
        var map = client.GetMap<int, string>("changes");
        long first = await map.SetAsync(1, "one");
        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        Assert.Equal(new(1, new(1, "one", first), Existing: true), await Next(changes));
        long second = await map.SetAsync(2, "two");
        await map.RemoveAsync(1);
        Assert.Equal(new(2, new(2, "two", second), Existing: false), await Next(changes));
        Assert.Equal(new(1, null, Existing: false), await Next(changes));
    }

    [Fact]
    public async Task Previous_entries_are_correct_across_reconnects_even_if_the_reader_modifies_a_value()
    {
        await using var proxy = new Relay(member.Address);
        await using var watcher = QuorateClient.Create(proxy.Address);
        await using var client = member.Connect();
        var map = client.GetMap<int, int[]>("previous");
        long version = await map.SetAsync(1, [0]);
        await using var changes = watcher.GetMap<int, int[]>("previous").WatchWithPreviousAsync().GetAsyncEnumerator();
        Assert.Null((await Next(changes)).Previous);
        for (int value = 1; value <= 12; value++)
        {
            changes.Current.Entry!.Value[0] = -1;
            if (value % 3 == 0)
                await proxy.CutAgainAsync();
            await map.SetAsync(1, [value]);
            var change = await Next(changes);
            Assert.Equal((value - 1, version, value), (change.Previous!.Value[0], change.Previous.Version, change.Entry!.Value[0]));
            version = change.Entry.Version;
        }
    }

    [Fact]
    public async Task One_entry_and_a_variable_are_followed()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("entries");
        await using var entry = map.FollowAsync("a").GetAsyncEnumerator();
        Assert.Null(await Next(entry));
        await map.SetAsync("b", 1);
        await map.SetAsync("a", 2);
        Assert.Equal(2, (await Next(entry))!.Value);
        await map.RemoveAsync("a");
        Assert.Null(await Next(entry));

        var variable = client.GetVariable<string>("followed");
        await variable.SetAsync("x");
        await using var values = variable.FollowAsync().GetAsyncEnumerator();
        Assert.Equal("x", (await Next(values))!.Value);
        long version = await variable.SetAsync("y");
        Assert.Equal(new Versioned<string>("y", version), new Versioned<string>((await Next(values))!.Value, values.Current!.Version));
    }

    /// <summary>Writes several times the reader's credit. The reader must receive each change exactly once.</summary>
    [Fact]
    public async Task A_slow_reader_gets_every_change_in_order()
    {
        const int Writes = 300;
        await using var client = member.Connect();
        var map = client.GetMap<int, byte[]>("slow");
        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        var first = Next(changes);
        for (int i = 0; i < Writes; i++)
        {
            byte[] value = new byte[20_000];
            value[0] = (byte)i;
            await map.SetAsync(i % 7, value);
        }
        var received = new List<byte> { (await first).Entry!.Value[0] };
        while (received.Count < Writes)
            received.Add((await Next(changes)).Entry!.Value[0]);
        Assert.Equal(Enumerable.Range(0, Writes).Select(i => (byte)i), received);
    }

    [Fact]
    public async Task A_follower_of_an_election_sees_each_new_leader_and_the_absence_of_one()
    {
        await using var client = member.Connect();
        await using var other = member.Connect();
        await using var leaders = client.GetElection("followed").FollowLeaderAsync().GetAsyncEnumerator();
        Assert.Null(await Next(leaders));
        var one = await other.GetElection("followed", "one").CampaignAsync();
        var holder = await Next(leaders);
        Assert.Equal(("one", one.Term), (holder!.Name, holder.Token));
        await using var late = client.GetElection("followed").FollowLeaderAsync().GetAsyncEnumerator();
        Assert.Equal(holder, await Next(late));
        var two = other.GetElection("followed", "two").CampaignAsync(); // it is queued before the first one leaves
        await one.DisposeAsync();
        Assert.Equal("two", (await Next(leaders))!.Name);
        Assert.Equal("two", (await Next(late))!.Name);
        await (await two).DisposeAsync();
        Assert.Null(await Next(leaders));
    }

    /// <summary>Cuts the watcher's connection repeatedly while the map changes. Every change must arrive once and in order.</summary>
    [Fact]
    public async Task Cut_connections_leave_no_gap()
    {
        int writes = (int)Amounts.Of(140, 400);
        await using var proxy = new Relay(member.Address);
        await using var client = member.Connect();
        await using var cut = QuorateClient.Create(new QuorateClientOptions { ConnectionString = proxy.Address });
        var map = client.GetMap<int, int>("cut");
        await using var changes = cut.GetMap<int, int>("cut").WatchAsync().GetAsyncEnumerator();
        await map.SetAsync(0, 0);
        var received = new List<int> { (await Next(changes)).Entry!.Value };
        var writing = Task.Run(async () =>
        {
            for (int i = 1; i < writes; i++)
            {
                await map.SetAsync(i % 5, i);
                if (i % 20 == 0)
                    await proxy.CutAgainAsync();
            }
        });
        while (received.Count < writes)
            received.Add((await Next(changes)).Entry!.Value);
        await writing;
        Assert.Equal(Enumerable.Range(0, writes), received);
        Assert.Equal((writes / 20) - 1, proxy.Cuts);
    }

    [Fact]
    public async Task A_follow_ends_with_its_token_and_with_its_client()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("ends");
        using var cancellation = new CancellationTokenSource();
        await using var states = map.FollowAsync(cancellation.Token).GetAsyncEnumerator();
        await Next(states);
        var next = Next(states);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);

        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        var change = Next(changes);
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => change);
    }
}
