namespace Quorate.Client.Tests.Tls;

/// <summary>Tests what happens to locks, entries and streams when the users of a real member change.</summary>
[Trait("Tier", "Slow")]
[Trait("Platform", "NotWine")]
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
        string secure = $"{cluster[1].SecureClients};tlsAuthority={authority.File};tlsCertificate={authority.Issue("machine")}";
        await using var holder = QuorateClient.Create(secure + ";sessionTimeout=00:00:04");
        await using var writer = QuorateClient.Create(secure + ";sessionTimeout=00:00:04");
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
