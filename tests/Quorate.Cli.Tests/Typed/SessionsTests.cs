using System.Text.Json.Nodes;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Lists and ends sessions, and breaks locks, with the client, the command line and HTTP (docs/run/stuck-locks.md).</summary>
[Trait("Tier", "Slow")]
public sealed class SessionsTests(ServedMember member) : IClassFixture<ServedMember>, IDisposable
{
    private readonly HttpClient _http = new();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(100));

    private CancellationToken Limit => _limit.Token;

    public void Dispose()
    {
        _http.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task A_lock_is_broken_in_each_kind_of_group()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await using var admin = cluster.Connect(configure: o => o.SessionTimeout = TimeSpan.FromSeconds(20));
        await using var app = cluster.Connect(configure: o => (o.ClientName, o.SessionTimeout) = ("app", TimeSpan.FromSeconds(4)));
        string[] groups = ["default", "raft", "zab", "multi-paxos", "primary-backup"];
        await Task.WhenAll(
            groups
                .Skip(1)
                .Select(protocol =>
                    admin.Groups.CreateAsync(
                        protocol,
                        new()
                        {
                            Protocol = protocol,
                            Partitions = 2,
                            Replicas = protocol == "zab" ? 1 : 3,
                            PartitionBy = protocol == "raft" ? QuoratePartitionBy.Key : QuoratePartitionBy.Name,
                        },
                        Limit
                    )
                )
        );
        await Task.WhenAll(
            groups.Select(async group =>
            {
                await using var grant = await app.GetGroup(group).GetLock("job").AcquireAsync(Limit);
                long token = grant.Fence.Token;
                var session = await admin.Sessions.ListAsync(group, Limit).SingleAsync(s => s.Resources.Count > 0);
                // A session has no name while its client changes members (docs/run/stuck-locks.md).
                while (session.ClientName.Length == 0)
                    session = (await admin.Sessions.GetAsync(session.Id, group, Limit))!;
                Assert.Equal(
                    (group, "app", new("lock", "job", "", false, token)),
                    (session.Group, session.ClientName, session.Resources[0])
                );
                var revocation = await admin.Sessions.BreakAsync(QuoratePrimitiveKind.Lock, "job", token, group, cancellationToken: Limit);
                Assert.Equal(session.Id, revocation!.SessionId);
                await using var next = await admin.GetGroup(group).GetLock("job").AcquireAsync(Limit);
                Assert.False(grant.IsHeld);
                Assert.Null(await admin.Sessions.GetAsync(session.Id));
                Assert.Null(await admin.Sessions.BreakAsync(QuoratePrimitiveKind.Lock, "job", token, group));
                Assert.Equal(next.Fence.Token, (await app.GetGroup(group).GetLock("job").GetHolderAsync(Limit))!.Token);
                var own = await app.Sessions.ListAsync(group, Limit).FirstAsync(s => s.IsOwn);
                Assert.NotNull(await app.Sessions.EndAsync(own.Id, Limit));
            })
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(50)]
    public async Task A_revoked_session_receives_no_further_work_items(int delayMillis)
    {
        string name = $"worker{delayMillis}";
        await using QuorateClient admin = Connect("admin", seconds: 20),
            worker = Connect(name, seconds: 20);
        var taking = worker.GetWorkQueue<int>(name).TakeAsync(Limit);
        var waiting = admin.Sessions.ListAsync("default").Where(s => s.ClientName == name && s.Resources.Count > 0);
        await Wait.UntilAsync(async () => await waiting.AnyAsync(Limit));
        await admin.Sessions.EndAsync((await waiting.SingleAsync(Limit)).Id, Limit);

        await admin.GetWorkQueue<int>(name).AddAsync(7, TimeSpan.FromMilliseconds(delayMillis), Limit);
        await using var item = await taking;
        Assert.Equal((7, 1), (item.Value, item.Attempt));
    }

    [Fact]
    public async Task An_id_without_its_partition_is_accepted_only_if_it_is_unique()
    {
        await using var app = Connect("ids", seconds: 20);
        await using var admin = Connect("admin", seconds: 20);
        await app.Groups.CreateAsync("twins", new() { Partitions = 2 }, Limit);
        var twins = await admin.Sessions.ListAsync("twins").Where(s => s.ClientName == "ids").ToListAsync();
        string bare = twins[0].Id.Split('@')[0];
        Assert.Contains(twins[1].Id, (await Assert.ThrowsAsync<ArgumentException>(() => admin.Sessions.GetAsync(bare))).Message);
        await Assert.ThrowsAsync<ArgumentException>(() => admin.Sessions.EndAsync(bare));
        await admin.Sessions.EndAsync(twins[1].Id);
        Assert.False((await admin.Sessions.GetAsync(twins[0].Id))!.IsRevoked);
        Assert.True((await admin.Sessions.GetAsync(twins[1].Id))!.IsRevoked);
    }

    [Fact]
    public async Task Readers_that_share_a_token_are_broken_by_their_session()
    {
        await using QuorateClient admin = Connect("admin"),
            one = Connect("one"),
            two = Connect("two");
        var writer = await admin.GetReaderWriterLock("rw").AcquireWriteLockAsync(Limit);
        var reading = Task.WhenAll(new[] { one, two }.Select(client => client.GetReaderWriterLock("rw").AcquireReadLockAsync(Limit)));
        await Wait.UntilAsync(async () =>
            await admin.Sessions.ListAsync("default").CountAsync(s => s.Resources is [{ Name: "rw", IsWaiting: true }]) >= 2
        );
        await writer.DisposeAsync();
        var readers = await reading;
        var session = await admin.Sessions.ListAsync("default").SingleAsync(s => s.ClientName == "two");
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            admin.Sessions.BreakAsync(QuoratePrimitiveKind.ReaderWriterLock, "rw", session.Resources[0].Token)
        );
        Assert.Contains("several holders", member.Run("break", "reader-writer-lock", "rw", "--yes").Error);
        var broken = member.Run("break", "reader-writer-lock", "rw", "--session", session.Id, "--yes", "--json");
        Assert.True((bool)JsonNode.Parse(broken.Output)!["released"]!, broken.Error);
        Assert.Equal([true, false], readers.Select(reader => reader.IsHeld));
    }

    [Fact]
    public async Task A_session_is_shown_in_pages_and_its_client_registers_again_after_its_end()
    {
        await using var app = Connect("worker");
        await app.GetWorkQueue<int>("mail").AddAsync(1);
        await using var item = await app.GetWorkQueue<int>("mail").TakeAsync(Limit);
        var map = app.GetMap<string, int>("services");
        var registered = await Task.WhenAll(Enumerable.Range(0, 1_000).Select(i => map.RegisterAsync($"s{i}", i)));
        string id = (await app.Sessions.ListAsync("default").SingleAsync(s => s.IsOwn)).Id;

        var first = await SendAsync("GET", "/api/sessions/" + id, 200);
        var second = await SendAsync("GET", $"/api/sessions/{id}?after={first["next"]}", 200);
        Assert.Equal(1_000, first["resources"]!.AsArray().Count);
        Assert.Equal(("work-queue", null), ((string)second["resources"]![0]!["kind"]!, second["next"]));
        Assert.Contains("typed \"worker\" from 127.0.0.1:", member.Run("sessions").Output);
        Assert.Contains(
            $"holds work-queue mail [{item.Id}]",
            member.Run("sessions", "show", id.Split('@')[0], "--group", "default").Output
        );

        var unconfirmed = member.Run("sessions", "end", id);
        Assert.Equal((2, true, true), (unconfirmed.Code, unconfirmed.Output.Contains("holds map services [s0]"), item.IsHeld));
        Assert.Contains("released after", member.Run("sessions", "end", id, "--yes").Output);
        Assert.False(item.IsHeld);
        await SendAsync("DELETE", "/api/sessions/" + id, 404);
        await Wait.UntilAsync(async () => await map.CountAsync(Limit) >= registered.Length);
    }

    [Fact]
    public async Task A_leader_and_the_holder_of_a_semaphore_are_broken_by_their_tokens()
    {
        await using QuorateClient leader = Connect("leader", seconds: 20),
            worker = Connect("limited", seconds: 20);
        await using var leadership = await leader.GetElection("boss").CampaignAsync(Limit);
        await using var permit = await worker.GetSemaphore("boss", 2).AcquireAsync(Limit);
        foreach (string kind in new[] { "election", "semaphore" })
        {
            var holder = (await SendAsync("GET", $"/api/break/{kind}/boss", 200))["holders"]![0]!;
            Assert.Equal(3, member.Run("break", kind, "boss", "--token", "1", "--yes").Code);
            var broken = member.Run("break", kind, "boss", "--token", (string)holder["token"]!, "--yes", "--no-wait");
            Assert.Contains($"session {holder["session"]} is revoked; what it holds is released in about 21.2 s", broken.Output);
        }
        await Wait.UntilAsync(() => !leadership.IsHeld && !permit.IsHeld);
    }

    [Fact]
    public async Task A_broken_lease_is_not_renewed_and_runs_out()
    {
        var token = (await SendAsync("POST", "/api/locks/long?lease=1h", 200))["fence"];
        await SendAsync("POST", "/api/break/lock/long", 400);
        await SendAsync("POST", "/api/break/map/long?token=1", 400);
        await SendAsync("POST", "/api/break/lock/long?token=1", 404);
        for (int i = 0; i < 2; i++)
            Assert.Null((await SendAsync("POST", $"/api/break/lock/long?token={token}", 202))["session"]);
        await SendAsync("PUT", $"/api/locks/long?fence={token}", 404);
        await SendAsync("POST", "/api/locks/long", 409);
        Assert.Single((await SendAsync("GET", "/api/break/lock/long", 200))["holders"]!.AsArray());

        token = (await SendAsync("POST", "/api/locks/short?lease=3s", 200))["fence"];
        await SendAsync("POST", $"/api/break/lock/short?token={token}", 202);
        await SendAsync("POST", "/api/locks/short?wait=50s", 200);
    }

    [Fact]
    public async Task The_member_keeps_its_leases_and_serves_HTTP_after_its_own_session_is_ended()
    {
        await using var app = Connect("other");
        await app.ConnectAsync();
        var token = (await SendAsync("POST", "/api/locks/kept?lease=1h", 200))["fence"];
        var sessions = new List<JsonNode>();
        for (string? after = ""; after is not null; )
        {
            var page = await SendAsync("GET", "/api/sessions?limit=1&after=" + after, 200);
            sessions.AddRange(page["sessions"]!.AsArray()!);
            after = (string?)page["next"];
        }
        Assert.Single(sessions, s => (string)s["client"]! == "other");
        await SendAsync("GET", "/api/sessions?limit=1001", 400);
        await SendAsync("GET", "/api/sessions?limit=1000&group=missing", 404);
        string path = "/api/sessions/" + sessions.First(s => ((string)s["client"]!).StartsWith("HTTP", StringComparison.Ordinal))["id"];
        await SendAsync("DELETE", path, 202);
        Assert.True((bool)(await SendAsync("GET", path, 200))["revoked"]!);
        await SendAsync("PUT", $"/api/locks/kept?fence={token}", 200);
    }

    private QuorateClient Connect(string name, int seconds = 4) =>
        QuorateClient.Create(
            new QuorateClientOptions
            {
                ConnectionString = member.Servers,
                ClientName = name,
                SessionTimeout = TimeSpan.FromSeconds(seconds),
            }
        );

    private async Task<JsonNode> SendAsync(string method, string path, int code)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{member.Http}{path}");
        using var response = await _http.SendAsync(request, Limit);
        string body = await response.Content.ReadAsStringAsync(Limit);
        Assert.True((int)response.StatusCode == code, $"{method} {path}: {response.StatusCode} {body}");
        return JsonNode.Parse(body)!;
    }
}
