using Quorate.Hosting;

namespace Quorate.Client.Tests.Tls;

/// <summary>Tests what callers observe when the users of a real member change.</summary>
[Trait("Tier", "Slow")]
public sealed class RevocationTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_removed_user_loses_its_lock_before_it_passes_on_and_a_narrowed_user_loses_only_its_follow()
    {
        using var authority = new Authority();
        string secret = SecureMember.Secret,
            others = "anyone - read=* write=* hold=*\n";
        string file = authority.Write("users", $"{others}ann {secret} hold=*\nbob {secret} read=* hold=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var ann = QuorateClient.Create(cluster.ConnectionString + ";user=ann;password=right;sessionTimeout=00:00:04");
        await using var bob = QuorateClient.Create(cluster.ConnectionString + ";user=bob;password=right;sessionTimeout=00:00:30");
        await using var anyone = QuorateClient.Create(cluster.ConnectionString);
        using var limit = new CancellationTokenSource(s_limit);
        await using var ofAnn = await ann.GetLock("a").AcquireAsync(limit.Token);
        await using var ofBob = await bob.GetLock("b").AcquireAsync(limit.Token);
        await anyone.GetMap<string, string>("orders").SetAsync("k", "v");
        await using var follow = bob.GetMap<string, string>("orders").FollowAsync(limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await follow.MoveNextAsync());

        await File.WriteAllTextAsync(file, $"{others}bob {secret}\n");

        await EndsNotAllowedAsync(follow);
        await using (await anyone.GetLock("a").AcquireAsync(limit.Token))
            Assert.False(ofAnn.IsHeld);
        Assert.True(ofBob.IsHeld);
        await ofBob.DisposeAsync();
        await using (await anyone.GetLock("b").AcquireAsync(limit.Token))
            Assert.False(ofBob.IsHeld);
    }

    [Fact]
    public async Task A_removed_certificate_user_cannot_keep_its_lock_or_its_entry_as_anyone()
    {
        using var authority = new Authority();
        string others = $"anyone - read=* hold=open\nann {SecureMember.Secret} read=* hold=*\n";
        string file = authority.Write("users", $"{others}machine certificate write=* read=* hold=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        string secure = $"{cluster[1].SecureClients};tlsAuthority={authority.File};tlsCertificate={authority.Give("machine")}";
        await using var holder = QuorateClient.Create(secure + ";sessionTimeout=00:00:06");
        await using var writer = QuorateClient.Create(secure + ";sessionTimeout=00:00:06");
        await using var modest = QuorateClient.Create(secure + ";sessionTimeout=00:00:30");
        await using var ann = QuorateClient.Create(cluster.ConnectionString + ";user=ann;password=right");
        using var limit = new CancellationTokenSource(s_limit);
        await using var closed = await holder.GetLock("closed").AcquireAsync(limit.Token);
        await using var open = await modest.GetLock("open").AcquireAsync(limit.Token);
        await using var entry = await writer.GetMap<string, string>("hosts").RegisterAsync("k", "v", limit.Token);

        await File.WriteAllTextAsync(file, others);

        await using (await ann.GetLock("closed").AcquireAsync(limit.Token))
            Assert.False(closed.IsHeld);
        await Wait.UntilAsync(async () => await ann.GetMap<string, string>("hosts").GetAsync("k", limit.Token) is null);
        Assert.Null(await holder.GetMap<string, string>("hosts").GetAsync("k", limit.Token)); // it continues in a new session
        Assert.True(open.IsHeld);
    }

    [Fact]
    public async Task Writes_that_were_sent_before_the_login_was_refused_have_an_unknown_outcome()
    {
        using var authority = new Authority();
        string others = "anyone - read=*\n",
            file = authority.Write("users", $"{others}ann {SecureMember.Secret} write=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var proxy = new FaultyProxy(cluster.ConnectionString);
        await using var ann = QuorateClient.Create(proxy.Address + ";user=ann;password=right;sessionTimeout=00:00:40");
        await using var anyone = QuorateClient.Create(cluster.ConnectionString);
        using var limit = new CancellationTokenSource(s_limit);
        await ann.ConnectAsync(limit.Token);

        proxy.DropsAnswers = true;
        var write = ann.GetMap<int, int>("orders").SetAsync(1, 1, limit.Token);
        var registration = ann.GetMap<int, int>("orders").RegisterAsync(2, 2, limit.Token);
        await Wait.UntilAsync(async () => await anyone.GetMap<int, int>("orders").CountAsync(limit.Token) >= 2);
        await File.WriteAllTextAsync(file, others);
        proxy.DropsAnswers = false;

        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => write);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => registration);
    }

    [Fact]
    public async Task The_follows_and_watches_of_a_removed_user_end_with_an_error()
    {
        using var authority = new Authority();
        string secret = SecureMember.Secret,
            file = authority.Write("users", $"ann {secret} read=* write=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var ann = QuorateClient.Create(cluster.ConnectionString + ";user=ann;password=right");
        using var limit = new CancellationTokenSource(s_limit);
        var (map, log) = (ann.GetMap<string, string>("orders"), ann.GetLog<string>("events"));
        await map.SetAsync("k", "v");
        await log.AppendAsync("first");
        await using var follow = map.FollowAsync(limit.Token).GetAsyncEnumerator(limit.Token);
        await using var watch = map.WatchAsync(limit.Token).GetAsyncEnumerator(limit.Token);
        await using var read = log.ReadAsync(0, limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await follow.MoveNextAsync() && await watch.MoveNextAsync() && await read.MoveNextAsync());

        await File.WriteAllTextAsync(file, $"bob {secret}\n");

        await EndsNotAllowedAsync(follow);
        await EndsNotAllowedAsync(watch);
        await EndsNotAllowedAsync(read);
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

    [Fact]
    public async Task A_user_that_lost_its_permission_can_remove_its_registered_entry_and_no_other()
    {
        using var authority = new Authority();
        string secret = SecureMember.Secret,
            others = "anyone - read=* write=*\n";
        string file = authority.Write("users", $"{others}ann {secret} read=* write=*\n");
        await using var cluster = await SecureMember.StartAsync(authority, o => o.Users = file);
        await using var ann = QuorateClient.Create(cluster.ConnectionString + ";user=ann;password=right;sessionTimeout=00:00:30");
        await using var anyone = QuorateClient.Create(cluster.ConnectionString + ";sessionTimeout=00:00:30");
        using var limit = new CancellationTokenSource(s_limit);
        var (ofAnn, hosts) = (ann.GetMap<string, string>("hosts"), anyone.GetMap<string, string>("hosts"));
        var own = await ofAnn.RegisterAsync("own", "v", limit.Token);
        await using var foreign = await hosts.RegisterAsync("foreign", "v", limit.Token);
        await using var follow = ofAnn.FollowAsync(limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await follow.MoveNextAsync());
        await File.WriteAllTextAsync(file, $"{others}ann {secret}\n");
        await EndsNotAllowedAsync(follow);

        long version = (await hosts.GetAsync("foreign", limit.Token))!.Version;
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => ofAnn.TryRemoveAsync("foreign", version, limit.Token));
        await own.DisposeAsync();
        await Wait.UntilAsync(async () => await hosts.GetAsync("own", limit.Token) is null);
    }

    private static Task<QuorateNotAllowedException> EndsNotAllowedAsync<T>(IAsyncEnumerator<T> stream) =>
        Assert.ThrowsAsync<QuorateNotAllowedException>(async () =>
        {
            while (await stream.MoveNextAsync()) { }
        });
}
