namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests partition groups on three real members, with the command and the .NET client.</summary>
[Trait("Tier", "Slow")]
public sealed class GroupsTests : IDisposable
{
    private readonly ProcessCluster _cluster = ProcessCluster.Start(
        3,
        new ClusterOptions { Settings = ["minSessionTimeout=3000", "maxSessionTimeout=5000"], ElectionTimeoutMs = 375 }
    );

    private string Servers => _cluster.Servers;

    public void Dispose() => _cluster.Dispose();

    private ProcessResult Run(params string[] arguments) => _cluster.Run(arguments);

    /// <summary>
    /// Transfers between two partitions of a group, and counts the payment in the default group. Some transactions have an id.
    /// </summary>
    private static Task<string> PayAsync(QuorateClient client, int i) =>
        client.TransactAsync(
            async (transaction, cancellationToken) =>
            {
                var (from, to) = (
                    client.GetGroup("orders").GetCounter($"account-{i % 8}"),
                    client.GetGroup("orders").GetCounter($"account-{(i + 1) % 8}")
                );
                long left = await transaction.GetAsync(from, cancellationToken);
                transaction.Add(from, -1 - Math.Abs(left % 2));
                transaction.Add(to, 1 + Math.Abs(left % 2));
                transaction.Add(client.GetCounter("payments"), 1);
                return i % 10 == 0 ? await transaction.GetIdAsync(cancellationToken) : "";
            }
        );

    [Fact]
    public async Task A_group_survives_the_loss_of_a_member_and_its_name_can_be_reused()
    {
        // On a slow machine, it also prints its progress.
        var created = Run("groups", "create", " orders ", "--protocol", "Raft", "--storage", "DISK");
        Assert.Equal((0, "created group orders\n"), (created.Code, created.Output));
        var options = new QuorateClientOptions { ConnectionString = Servers };
        await using var one = QuorateClient.Create(options);
        await using var two = QuorateClient.Create(options);
        var (mine, others) = (one.GetGroup("orders"), two.GetGroup(" Orders "));
        var grant = await mine.GetLock("night").AcquireAsync();
        var next = others.GetLock("night").AcquireAsync();
        var named = new List<string>();
        async Task UseAsync(int from)
        {
            for (int i = from; i < from + 50; i++)
            {
                await mine.GetMap<int, int>($"map-{i % 16}").SetAsync(i, i);
                Assert.Equal(i, await others.GetMap<int, int>($"map-{i % 16}").GetValueOrDefaultAsync(i));
                if (i % 5 == 0)
                    named.AddRange(await Task.WhenAll(PayAsync(one, i), PayAsync(two, i + 3)));
                await Task.WhenAll(mine.GetCounter($"sold-{i % 8}").IncrementAsync(), others.GetCounter($"sold-{i % 8}").IncrementAsync());
            }
        }
        await UseAsync(0);
        _cluster[0].Kill();
        await UseAsync(50);
        Assert.True(grant.IsHeld);
        Assert.False(next.IsCompleted);
        await grant.DisposeAsync();
        grant = await next;
        long[] sold = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => mine.GetCounter($"sold-{i}").GetAsync()));
        Assert.Equal(200, sold.Sum());
        long[] accounts = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => mine.GetCounter($"account-{i}").GetAsync()));
        Assert.Equal((0, 40), (accounts.Sum(), await two.GetCounter("payments").GetAsync()));
        foreach (string id in named.Where(static id => id.Length > 0))
            Assert.Equal(TransactionOutcome.Happened, await two.GetOutcomeAsync(id));
        _cluster[0].Start();

        var lost = new TaskCompletionSource();
        await using var registration = grant.Lost.Register(lost.SetResult);
        Assert.Equal(0, Run("groups", "delete", "orders", "--yes").Code);
        await lost.Task.WaitAsync(TimeSpan.FromSeconds(30));
        await one.Groups.CreateAsync("orders", new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token);
        Assert.Equal(0, await mine.GetCounter("sold-1").GetAsync());
        Assert.Equal(1, await others.GetCounter("sold-1").IncrementAsync());
        await using var again = await others.GetLock("night").AcquireAsync();
        Assert.True(again.Fence.Token > grant.Fence.Token);
        Assert.Contains("orders", Run("groups").Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_isolated_member_serves_a_gossip_group()
    {
        var created = Run("groups", "create", "presence", "--protocol", "Gossip");
        Assert.Equal((0, "created group presence\n"), (created.Code, created.Output));
        Assert.Matches("^(waiting for the members .*\n)*$", created.Error); // a slow machine causes a progress message
        Assert.Equal(new ProcessResult(0, "", ""), Run("gossip", "put", "rooms", "kitchen", "Ada", "--group", "presence"));
        WaitForAt(2, "Ada\n", "gossip", "get", "rooms", "kitchen");
        Assert.Equal(new ProcessResult(0, "Ada\n", ""), Run("gossip", "get", "rooms", "kitchen", "--group", " Presence "));
        await using var client = QuorateClient.Create(
            new QuorateClientOptions { ConnectionString = Servers, SessionTimeout = TimeSpan.FromSeconds(3) }
        );
        using var end = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using var rooms = client.GetGossip("presence").GetMap<string, string>("rooms").WatchAsync(end.Token).GetAsyncEnumerator();
        Assert.True(await rooms.MoveNextAsync());
        Assert.Equal(("kitchen", "Ada"), (rooms.Current.Key, rooms.Current.Value!.Newest));
        await FollowAsync(client.GetGossip("presence"), end.Token);
        foreach (var member in _cluster.Members.Take(2))
            member.Pause();

        // Two of the three addresses accept connections but never respond.
        Assert.Equal(new ProcessResult(0, "", ""), Run("gossip", "put", "rooms", "hall", "Grace", "--group", "presence"));
        Assert.Equal(new ProcessResult(0, "5\n", ""), Run("gossip", "count", "visits", "5", "--group", "presence"));
        Assert.Equal(new ProcessResult(0, "hall\tGrace\nkitchen\tAda\n", ""), Run("gossip", "list", "rooms", "--group", "presence"));

        Assert.True(await rooms.MoveNextAsync()); // regardless of the member that served the watch
        Assert.Equal(("hall", "Grace"), (rooms.Current.Key, rooms.Current.Value!.Newest));

        foreach (var member in _cluster.Members.Take(2))
            member.Resume();
        for (int i = 0; i < 2; i++)
        {
            WaitForAt(i, "Grace\n", "gossip", "get", "rooms", "hall");
            WaitForAt(i, "5\n", "gossip", "count", "visits", "0");
        }

        // The member's disk is replaced, so its run number restarts at one. Its writes must still count as new.
        _cluster[2].Kill();
        Directory.Delete(_cluster[2].Data, recursive: true);
        _cluster[2].Start();
        WaitForAt(2, "", "gossip", "put", "rooms", "attic", "Alan");
        WaitForAt(0, "Alan\n", "gossip", "get", "rooms", "attic");
    }

    /// <summary>Follows a counter that two members increment, and a flag that is raised twice. Only changes are reported.</summary>
    private async Task FollowAsync(QuorateGossip presence, CancellationToken end)
    {
        await using var sums = presence.GetCounter("calls").FollowAsync(end).GetAsyncEnumerator(end);
        Assert.Equal(0, await sums.NextAsync());
        foreach (var (member, sum) in new[] { (0, 7), (1, 14) })
        {
            RunAt(member, "gossip", "count", "calls", "7").AssertSuccess();
            Assert.Equal(sum, await sums.NextAsync());
        }
        var flag = presence.GetFlag("open");
        await using var states = flag.FollowAsync(end).GetAsyncEnumerator(end);
        Assert.False(await states.NextAsync());
        await flag.RaiseAsync(end);
        Assert.True(await states.NextAsync());
        var next = states.NextAsync();
        await flag.RaiseAsync(end);
        await flag.LowerAsync(end);
        Assert.False(await next);
    }

    private void WaitForAt(int member, string expected, params string[] arguments)
    {
        ProcessResult result = default;
        Wait.Until(
            () => (result = RunAt(member, arguments)).Code == 0 && result.Output == expected,
            details: () => $"Member {member + 1} returned {result}."
        );
    }

    private ProcessResult RunAt(int member, params string[] arguments) =>
        TestedCommand.Run([.. arguments, "--group", "presence", "--servers", _cluster[member].Address]);
}
