namespace Quorate.Client.Tests.Data;

/// <summary>Cuts the connection during writes. Each write must be applied once, and its caller must receive the result.</summary>
[Trait("Tier", "Slow")]
public class DisconnectionTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static ConnectedClient Connect(Relay proxy, double seconds = 10) =>
        new(new() { ConnectionString = proxy.Address, SessionTimeout = TimeSpan.FromSeconds(seconds) });

    /// <summary>Adds a million times with QUORATE_FULL=1.</summary>
    [Fact]
    public async Task Each_addition_counts_once_while_the_connection_is_cut_again_and_again()
    {
        const int Callers = 500;
        int each = (int)Amounts.Of(20, 2000);
        await using var proxy = new Relay(member.Address);
        await using var client = Connect(proxy);
        var counter = client.GetCounter("cut");
        int[] answers = new int[Callers * each];
        int added = 0;
        async Task Add()
        {
            for (int i = 0; i < each; i++)
            {
                Interlocked.Increment(ref answers[await counter.IncrementAsync() - 1]);
                if (Interlocked.Increment(ref added) % 2503 == 0)
                    proxy.Cut();
            }
        }
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(Add)));
        Assert.Equal(answers.Length, await counter.GetAsync());
        Assert.All(answers, times => Assert.Equal(1, times)); // each caller received the result of its own addition
        Assert.True(proxy.Cuts > answers.Length / 5000, $"{proxy.Cuts} cuts");
    }

    [Fact]
    public async Task The_version_of_a_write_is_returned_although_its_response_was_lost()
    {
        await using var proxy = new Relay(member.Address);
        await using var client = Connect(proxy);
        var map = client.GetMap<int, int>("versions");
        int writers = (int)Amounts.Of(10, 50);
        int written = 0;
        async Task Write(int key)
        {
            long? version = await map.TryAddAsync(key, 0);
            for (int i = 1; i <= 300; i++)
            {
                version = await map.TryUpdateAsync(key, i, version!.Value);
                Assert.NotNull(version); // no other caller writes this key, so the version cannot have changed
                if (Interlocked.Increment(ref written) % 251 == 0)
                    proxy.Cut();
            }
            Assert.Equal(new Entry<int, int>(key, 300, version!.Value), await map.GetAsync(key));
        }
        await Task.WhenAll(Enumerable.Range(0, writers).Select(Write));
        Assert.True(proxy.Cuts > writers * 3 / 5, $"{proxy.Cuts} cuts");
    }

    [Fact]
    public async Task Read_modify_write_updates_are_applied_once()
    {
        await using var proxy = new Relay(member.Address);
        await using var one = Connect(proxy);
        await using var two = Connect(proxy);
        int each = (int)Amounts.Of(25, 100);
        int changed = 0;
        async Task Change(QuorateClient client)
        {
            for (int i = 0; i < each; i++)
            {
                await client.GetVariable<int>("sum").UpdateAsync(old => (old?.Value ?? 0) + 1);
                if (Interlocked.Increment(ref changed) % 23 == 0)
                    proxy.Cut();
            }
        }
        await Task.WhenAll(Change(one), Change(two), Change(one), Change(two));
        Assert.Equal(4 * each, (await one.GetVariable<int>("sum").GetAsync())!.Value);
    }

    [Fact]
    public async Task A_registered_entry_comes_back_after_a_lost_session()
    {
        await using var proxy = new Relay(member.Address);
        await using var client = Connect(proxy, seconds: 0.6);
        await using var watcher = member.Connect();
        var map = watcher.GetMap<string, string>("back");
        using var limit = new CancellationTokenSource(Wait.Timeout); // without a token, a call fails after the short session timeout
        await using var entry = await client.GetMap<string, string>("back").RegisterAsync("a", "10.0.0.1:80", limit.Token);
        var own = client.GetMap<string, string>("back");
        await using var before = await own.RegisterUpdatableAsync("before", "first", limit.Token);
        await using var during = await own.RegisterUpdatableAsync("during", "first", limit.Token);
        await before.UpdateAsync("latest", limit.Token);
        var held = await client.GetLock("back").AcquireAsync(limit.Token);
        long first = (await map.GetAsync("a"))!.Version;
        long updated = (await map.GetAsync("before"))!.Version;
        proxy.IsOpen = false;
        proxy.Cut();
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => during.UpdateAsync("latest"));
        Assert.True(held.Lost.WaitHandle.WaitOne(TimeSpan.FromSeconds(30)));
        proxy.IsOpen = true;
        await Wait.UntilAsync(async () => await map.GetAsync("a") is { } again && again.Version != first);
        foreach (string key in (string[])["before", "during"])
            await Wait.UntilAsync(async () => await map.GetAsync(key) is { Value: "latest" } again && again.Version > updated);
    }
}
