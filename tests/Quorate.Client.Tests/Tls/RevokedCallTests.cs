namespace Quorate.Client.Tests.Tls;

/// <summary>Tests how the calls that are in progress end when their user is removed or loses a permission.</summary>
[Trait("Tier", "Slow")]
[Trait("Platform", "NotWine")]
public sealed class RevokedCallTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Writes_that_were_sent_before_the_login_was_refused_have_an_unknown_outcome()
    {
        using var authority = new Authority();
        string others = "anyone - read=*\n",
            file = authority.Write("users", $"{others}ann {SecureMember.Secret} write=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var proxy = new Relay(cluster.ConnectionString);
        await using var ann = QuorateClient.Create(proxy.Address + ";user=ann;password=right;sessionTimeout=00:00:20");
        await using var anyone = QuorateClient.Create(cluster.ConnectionString);
        using var limit = new CancellationTokenSource(s_limit);
        await ann.ConnectAsync(limit.Token);

        (proxy.DropsAnswers, proxy.Delay) = (true, TimeSpan.FromMilliseconds(200)); // responses are still in transit below
        var write = ann.GetMap<int, int>("orders").SetAsync(1, 1, limit.Token);
        var registration = ann.GetMap<int, int>("orders").RegisterAsync(2, 2, limit.Token);
        await Wait.UntilAsync(async () => await anyone.GetMap<int, int>("orders").CountAsync(limit.Token) >= 2);
        int connections = proxy.Connections;
        await File.WriteAllTextAsync(file, others);
        await Wait.UntilAsync(() => proxy.Connections > connections, "the client has given up the silent connection");
        proxy.Cut();
        proxy.DropsAnswers = false;

        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => write);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => registration);
    }

    [Fact]
    public async Task A_cached_read_fails_after_the_permission_was_revoked()
    {
        using var authority = new Authority();
        string file = authority.Write("users", $"ann {SecureMember.Secret} read=* write=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var ann = QuorateClient.Create(cluster.ConnectionString + ";user=ann;password=right");
        var map = ann.GetMap<int, int>("prices");
        await map.SetAsync(1, 1);
        await using var cache = map.CreateCache(new() { MaxStaleness = TimeSpan.FromSeconds(1) });
        Assert.Equal(1, (await cache.GetAsync(1))?.Value);

        await File.WriteAllTextAsync(file, $"ann {SecureMember.Secret} read=other\n");

        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => cache.GetAsync(1)) is QuorateNotAllowedException);
    }

    [Fact]
    public async Task The_waiting_calls_of_a_removed_user_do_not_report_that_nothing_happened()
    {
        using var authority = new Authority();
        string secret = SecureMember.Secret,
            file = authority.Write("users", $"ann {secret} read=* write=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var ann = QuorateClient.Create(cluster.ConnectionString + ";user=ann;password=right");
        using var limit = new CancellationTokenSource(s_limit);
        var full = ann.GetQueue<int>("full", capacity: 1);
        await full.EnqueueAsync(1, limit.Token);
        var (adding, arriving) = (full.EnqueueAsync(2, limit.Token), ann.GetBarrier("pair", 2).SignalAndWaitAsync(limit.Token));
        await ann.GetCounter("after both").IncrementAsync(limit.Token);

        await File.WriteAllTextAsync(file, $"bob {secret}\n");

        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => adding);
        await Assert.ThrowsAsync<QuorateLostException>(() => arriving);
    }

    [Fact]
    public async Task The_waiting_calls_of_a_user_that_keeps_only_read_permission_are_withdrawn()
    {
        using var authority = new Authority();
        string secret = SecureMember.Secret,
            others = "anyone - read=* write=* hold=*\n";
        string file = authority.Write("users", $"{others}ann {secret} read=* write=* hold=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var ann = QuorateClient.Create(cluster.ConnectionString + ";user=ann;password=right");
        await using var anyone = QuorateClient.Create(cluster.ConnectionString);
        using var limit = new CancellationTokenSource(s_limit);
        await using var held = await anyone.GetLock("w").AcquireAsync(limit.Token);
        await using var leads = await anyone.GetElection("w").CampaignAsync(cancellationToken: limit.Token);
        await ann.GetQueue<int>("w", capacity: 1).EnqueueAsync(1, limit.Token);
        Task[] waits =
        [
            ann.GetLock("w").AcquireAsync(limit.Token),
            ann.GetElection("w").CampaignAsync(cancellationToken: limit.Token),
            ann.GetQueue<int>("w", capacity: 1).EnqueueAsync(2, limit.Token),
            ann.GetWorkQueue<int>("w").TakeAsync(limit.Token),
            ann.GetBarrier("w", 2).SignalAndWaitAsync(limit.Token),
        ];
        await ann.GetCounter("after all").IncrementAsync(limit.Token);

        await File.WriteAllTextAsync(file, $"{others}ann {secret} read=*\n");

        foreach (var wait in waits)
            Assert.Matches("permission to (hold|write)", (await Assert.ThrowsAsync<QuorateNotAllowedException>(() => wait)).Message);
        Assert.Equal(1, await anyone.GetQueue<int>("w", capacity: 1).DequeueAsync(limit.Token));
        Assert.Equal(0, await anyone.GetQueue<int>("w", capacity: 1).CountAsync(limit.Token));
    }
}
