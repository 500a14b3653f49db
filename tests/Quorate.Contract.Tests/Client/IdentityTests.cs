namespace Quorate.Contract.Tests.Client;

/// <summary>docs/build/client.md: which cluster the client uses.</summary>
public sealed class IdentityTests : IDisposable
{
    private static readonly string[] s_settings =
    [
        "electionTimeoutMs=500",
        "minSessionTimeout=4s",
        "maxSessionTimeout=8s",
        "groups=orders=2,presence=1:gossip",
    ];

    private readonly ProcessCluster _cluster = ContractCluster.Start(1, s_settings);
    private readonly CancellationTokenSource _timeout = new(3 * Wait.Timeout);
    private readonly ClientLog _log = new();

    private CancellationToken Stop => _timeout.Token;

    [Fact]
    public async Task A_client_never_fails_over_to_an_unrelated_cluster()
    {
        using var other = ContractCluster.Start(1, s_settings);
        await WaitForGroupsAsync(other);
        other[0].Stop();
        await WaitForGroupsAsync(_cluster);
        await using var client = Connect($"{_cluster.Servers},{other.Servers};sessionTimeout=4s");
        var (variable, flag) = (client.GetVariable<int>("mine"), client.GetGossip("presence").GetFlag("mine"));
        await variable.SetAsync(7, Stop);
        await flag.RaiseAsync(Stop);

        other[0].Start();
        other[0].WaitUntilServing(60);
        _cluster[0].Kill();
        await _log.WaitForAsync(2007, other.Servers);
        var seeing = flag.SeeAsync();
        var error = await Assert.ThrowsAsync<QuorateUnavailableException>(() => variable.GetAsync());
        Assert.Contains("belongs to cluster", error.Message);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => seeing);

        _cluster[0].Start();
        Assert.Equal(7, (await variable.GetAsync(Stop))!.Value);
    }

    [Fact]
    public async Task After_a_wipe_everything_that_the_client_kept_is_reloaded_or_ends()
    {
        await WaitForGroupsAsync(_cluster);
        await using var client = Connect(_cluster.Servers);
        QuorateGroup[] groups = [client, client.GetGroup("orders")];
        var checks = new List<Func<Task>>();
        foreach (var group in groups)
            checks.Add(await KeepStateAsync(group));

        // The new cluster is filled at other ports, so that the client first meets it with the same versions and other values.
        using (var successor = ContractCluster.Start(1, s_settings))
        {
            await WaitForGroupsAsync(successor);
            await using (var writer = successor.Connect())
                foreach (var group in new[] { writer, writer.GetGroup("orders") })
                    await FillAsync(group, "new", 2, writes: 40);
            successor[0].Stop();
            _cluster[0].Kill();
            Directory.Delete(_cluster[0].Data, recursive: true);
            Directory.Move(successor[0].Data, _cluster[0].Data);
        }
        _cluster[0].Start();

        await _log.WaitForAsync(2007, "was replaced");
        foreach (var check in checks)
            await check();
        await client.GetGossip("presence").GetFlag("new").RaiseAsync(Stop);
    }

    public void Dispose()
    {
        _timeout.Dispose();
        _log.Dispose();
        _cluster.Dispose();
    }

    /// <summary>Makes the client keep one of everything, and returns the checks for after the wipe.</summary>
    private async Task<Func<Task>> KeepStateAsync(QuorateGroup group)
    {
        await FillAsync(group, "old", 1, writes: 1);
        var rates = group.GetMap<string, int>("rates").FollowAsync(Stop).GetAsyncEnumerator(Stop);
        var records = group.GetLog<int>("events").ReadAsync(1, Stop).GetAsyncEnumerator(Stop);
        var grant = await group.GetLock("night").AcquireAsync(Stop);
        var registration = await group.GetMap<string, int>("alive").RegisterAsync("me", 1, Stop);
        var ids = group.GetIdGenerator("ids");
        await ids.NextAsync(Stop);
        Assert.Equal((1, 1), ((await rates.NextAsync())["eur"], (await records.NextAsync()).Value));
        return async () =>
        {
            Assert.Equal(new Dictionary<string, int> { ["eur"] = 2, ["new"] = 2 }, await rates.NextAsync());
            await Assert.ThrowsAsync<QuorateClusterReplacedException>(() => records.NextAsync());
            await Assert.ThrowsAsync<QuorateLostException>(() => group.GetCounter("n").FencedBy(grant).IncrementAsync(Stop));
            await Wait.UntilAsync(async () => await group.GetMap<string, int>("alive").CountAsync(Stop) == 1);
            Assert.InRange(await ids.NextAsync(Stop), 41, long.MaxValue);
            foreach (var kept in new IAsyncDisposable[] { rates, records, grant, registration })
                await kept.DisposeAsync();
        };
    }

    private async Task FillAsync(QuorateGroup group, string key, int value, int writes)
    {
        await group.GetMap<string, int>("rates").SetAsync("eur", value, Stop);
        await group.GetMap<string, int>("rates").SetAsync(key, value, Stop);
        for (int i = 0; i < writes; i++)
        {
            await group.GetLog<int>("events").AppendAsync(value, Stop);
            await group.GetIdGenerator("ids").NextAsync(Stop);
        }
    }

    private QuorateClient Connect(string servers) =>
        _cluster.Connect(options => (options.ConnectionString, options.LoggerFactory) = (servers, _log));

    private async Task WaitForGroupsAsync(ProcessCluster cluster)
    {
        await using var client = cluster.Connect();
        await Wait.UntilAsync(async () =>
            (await client.Groups.ListAsync(Stop)).Count(group =>
                group is { Name: "orders" or "presence", State: QuorateGroupState.Serving }
            ) == 2
        );
    }
}
