using System.Net.Http.Json;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quorate.TestKit.Jute;

namespace Quorate.Contract.Tests.Client;

/// <summary>
/// docs/build/client.md, Slow links. Each transfer has a relay of its own at 2 Mbit/s, so the transfers of a test run at the same time.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class SlowLinkTests : IDisposable
{
    private const int Rate = 250_000;
    private const int Item = 100_000;

    private readonly Authority _authority = new();
    private readonly int _securePort = Ports.Free();
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(3));
    private ProcessCluster _cluster = null!;
    private QuorateClient _direct = null!;
    private TimeSpan _delay;
    private int _bytes;

    private CancellationToken Stop => _stop.Token;

    public void Dispose()
    {
        _direct?.Dispose();
        _cluster?.Dispose();
        _authority.Dispose();
        _stop.Dispose();
    }

    [Theory]
    [InlineData(1_000_000, 0), FullData(4_000_000, 0), FullData(4_000_000, 200)]
    public async Task Every_kind_of_transfer_completes_on_one_connection_while_locks_keep_working(int bytes, int delayMillis)
    {
        (_bytes, _delay) = (bytes, TimeSpan.FromMilliseconds(delayMillis));
        string[] tls =
        [
            $"secureClientPort={_securePort}",
            $"tlsCertificate={_authority.Issue("member")}",
            $"tlsAuthority={_authority.File}",
        ];
        _cluster = await ProcessCluster.StartAsync(1, new ClusterOptions { Settings = tls, ElectionTimeoutMs = null });
        _direct = QuorateClient.Create(_cluster.Servers);
        await _direct.Groups.CreateAsync("keyed", new QuorateGroupOptions { Partitions = 8, PartitionBy = QuoratePartitionBy.Key }, Stop);
        await _direct.Groups.CreateAsync("gossip", new QuorateGroupOptions { Protocol = "gossip" }, Stop);
        await Map(_direct, "large").SetAsync(0, new byte[bytes], Stop);
        await FillAsync(Map(_direct, "items"));
        await FillAsync(_direct.GetGroup("keyed").GetMap<int, byte[]>("items"));
        await using var backup = new Relay(_cluster[0].Address) { BytesPerSecond = Rate, Delay = _delay };
        await using var backupClient = QuorateClient.Create(backup.Address);
        using var copy = new MemoryStream();
        var backedUp = bytes > 1_000_000 ? backupClient.BackupAsync(copy, null, Stop) : Task.CompletedTask;
        await Wait.UntilAsync(() => backedUp.IsCompleted || copy.Length > 0);

        await Task.WhenAll(
            TransferAsync("read", c => Map(c, "large").GetAsync(0)),
            TransferAsync("write", c => Map(c, "written").SetAsync(0, new byte[bytes])),
            TransferAsync("TLS read", c => Map(c, "large").GetAsync(0), isSecure: true),
            TransferAsync("TLS write", c => Map(c, "written").SetAsync(1, new byte[bytes]), isSecure: true),
            TransferAsync("listing", c => TakeAllAsync(Map(c, "items").ReadAllAsync(Stop))),
            TransferAsync("listing by key", c => TakeAllAsync(c.GetGroup("keyed").GetMap<int, byte[]>("items").ReadAllAsync(Stop))),
            TransferAsync("initial state", c => TakeAllAsync(Map(c, "items").WatchAsync(Stop))),
            TransferAsync("events", c =>
                Task.WhenAll(TakeAllAsync(Map(c, "watched").WatchAsync(Stop)), FillAsync(Map(_direct, "watched")))
            ),
            TransferAsync("transaction", TransactAsync),
            TransactAcrossPartitionsAsync("across", Rate, _bytes - Item),
            TransactAcrossPartitionsAsync("slower", Rate / 10, 80_000), // the link delays even the renewals
            TransactAcrossPartitionsAsync("slowest", 12_000, 66_000), // the client's first window takes longer than the members wait
            TransferAsync("queue", QueueAsync),
            TransferAsync("topic", TopicAsync),
            TransferAsync("messages", c => RepeatAsync(_ => c.Messages.PublishAsync("news", new byte[Item], Stop))),
            WriteAndReleaseAsync(),
            GossipAsync(),
            TimeOutAsync(),
            HttpAsync(),
            ExportAndLoadAsync(),
            Task.Factory.StartNew(UploadZnode, TaskCreationOptions.LongRunning),
            backedUp
        );
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_backup_completes_although_one_response_outlasts_the_members_idle_timeout()
    {
        const int BytesPerSecond = 20_000;
        _cluster = await ProcessCluster.StartAsync(1);
        _direct = QuorateClient.Create(_cluster.Servers);
        await Map(_direct, "large").SetAsync(0, RandomNumberGenerator.GetBytes(40 * BytesPerSecond), Stop);
        await using var relay = new Relay(_cluster[0].Address) { BytesPerSecond = BytesPerSecond };
        await using var client = QuorateClient.Create(relay.Address);

        var result = await client.BackupAsync(Stream.Null, null, Stop);

        Assert.True(result.Bytes > 40 * BytesPerSecond);
        Assert.DoesNotContain("made no request in time", _cluster[0].Output());
    }

    /// <summary>Each write first has to register its fence or to look up its partition, and the release must wait for that.</summary>
    [Theory]
    [InlineData("default", true), InlineData("keyed", false)]
    public async Task A_release_follows_a_write_that_is_still_being_prepared(string group, bool isFenced)
    {
        _cluster = await ProcessCluster.StartAsync(1);
        _direct = QuorateClient.Create(_cluster.Servers);
        await _direct.Groups.CreateAsync("keyed", new QuorateGroupOptions { Partitions = 2, PartitionBy = QuoratePartitionBy.Key }, Stop);
        for (int round = 0; round < 10; round++)
        {
            await using var client = QuorateClient.Create(_cluster.Servers);
            var map = client.GetGroup(group).GetMap<string, int>("handed over");
            var grant = await client.GetGroup(group).GetLock("t:lock").AcquireAsync(Stop);
            long token = grant.Fence.Token;
            var waiting = _direct.GetGroup(group).GetLock("t:lock").AcquireAsync(Stop);
            var write = (isFenced ? map.FencedBy(grant) : map).SetAsync("{t}key", round, Stop);
            await grant.DisposeAsync();
            await using var next = await waiting;
            Assert.InRange(await write, token, next.Fence.Token);
        }
    }

    /// <summary>An older member cannot send a Pong ahead of a value, and this one takes longer than the session timeout.</summary>
    [Theory, NamedRelease("0.2.0"), Trait("Tier", "Full")]
    public async Task A_call_that_stalls_each_connection_to_an_older_member_fails_and_keeps_the_locks(string release)
    {
        _cluster = await ProcessCluster.StartAsync(1, new ClusterOptions { Program = EarlierRelease.Named(release).Command });
        _direct = QuorateClient.Create(_cluster.Servers);
        await Map(_direct, "large").SetAsync(0, new byte[4_000_000], Stop);
        await Map(_direct, "large").SetAsync(1, new byte[1_400_000], Stop);
        await using var relay = new Relay(_cluster[0].Address) { BytesPerSecond = Rate, QueueBytes = 16 * 1024 };
        await using var client = QuorateClient.Create(relay.Address);
        await using var grant = await client.GetLock("held").AcquireAsync(Stop);

        await Map(client, "large").GetAsync(1);
        Assert.Equal(1, relay.Connections);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => Map(client, "large").GetAsync(0).WaitAsync(Stop));
        Assert.True(grant.IsHeld);
    }

    private static QuorateMap<int, byte[]> Map(QuorateClient client, string name) => client.GetMap<int, byte[]>(name);

    private Task RepeatAsync(Func<int, Task> call) => Task.WhenAll(Enumerable.Range(0, _bytes / Item).Select(call));

    private Task FillAsync(QuorateMap<int, byte[]> map) => RepeatAsync(key => map.SetAsync(key, new byte[Item], Stop));

    private async Task TakeAllAsync<T>(IAsyncEnumerable<T> items)
    {
        await using var reader = items.GetAsyncEnumerator(Stop);
        for (int left = _bytes / Item; left > 0; left--)
            Assert.True(await reader.MoveNextAsync());
    }

    private Relay NewRelay(string target) => new(target) { BytesPerSecond = Rate, Delay = _delay };

    /// <summary>Runs a transfer while the client holds one lock, and acquires and releases another in the same partition.</summary>
    private async Task TransferAsync(string name, Func<QuorateClient, Task> transfer, bool isSecure = false)
    {
        await using var relay = NewRelay(isSecure ? $"127.0.0.1:{_securePort}" : _cluster[0].Address);
        await using var client = QuorateClient.Create(
            new QuorateClientOptions { ConnectionString = relay.Address, Tls = isSecure ? Tls() : null }
        );
        await using var held = await client.GetLock("held for " + name).AcquireAsync(Stop);
        int connections = relay.Connections + (name == "listing by key" ? 1 : 0); // a group's sessions share a second connection

        var running = transfer(client).WaitAsync(Stop);
        await Wait.UntilAsync(() => relay.Bytes > Item / 2 || running.IsCompleted);
        await (await client.GetLock(name).AcquireAsync(Stop)).DisposeAsync();
        Assert.False(running.IsCompletedSuccessfully, $"{name}: the lock waited for the transfer");
        await running;

        Assert.True(held.IsHeld, $"{name}: the lock is lost");
        Assert.True(relay.Connections == connections, $"{name}: the client connected {relay.Connections} times");
    }

    private SslClientAuthenticationOptions Tls()
    {
        using var pem = X509Certificate2.CreateFromPemFile(_authority.Issue("client", file: $"{Guid.NewGuid()}.pem"));
        return new()
        {
            ClientCertificates = [new X509Certificate2(pem)],
            RemoteCertificateValidationCallback = static (_, member, _, _) => member?.Subject == "CN=member", // the relay has another name
        };
    }

    private Task TransactAsync(QuorateClient client) =>
        client.TransactAsync(
            async (transaction, token) =>
            {
                await transaction.GetAsync(Map(client, "items"), 0, token);
                transaction.Set(Map(client, "transacted"), 0, new byte[_bytes - Item]);
            },
            Stop
        );

    /// <summary>The small part is prepared at once, and the members must not abort it while the large one is on its way.</summary>
    private async Task TransactAcrossPartitionsAsync(string name, int rate, int bytes)
    {
        await using var relay = NewRelay(_cluster[0].Address);
        relay.BytesPerSecond = rate;
        await using var client = QuorateClient.Create(relay.Address);
        await client.TransactAsync(
            (transaction, _) =>
            {
                transaction.Set(client.GetGroup("keyed").GetMap<int, byte[]>(name), 0, new byte[10]);
                transaction.Set(Map(client, name), 0, new byte[bytes]);
                return Task.CompletedTask;
            },
            Stop
        );
        Assert.NotNull(await _direct.GetGroup("keyed").GetMap<int, byte[]>(name).GetAsync(0, Stop));
    }

    private async Task QueueAsync(QuorateClient client)
    {
        var queue = client.GetWorkQueue<byte[]>("work");
        await RepeatAsync(async _ =>
        {
            await queue.AddAsync(new byte[Item / 2], Stop);
            await (await queue.TakeAsync(Stop)).CompleteAsync(Stop);
        });
    }

    private async Task TopicAsync(QuorateClient client)
    {
        var messages = await client.GetTopic<byte[]>("topic").SubscribeAsync(Stop);
        await RepeatAsync(_ => _direct.GetTopic<byte[]>("topic").PublishAsync(new byte[Item], Stop));
        await TakeAllAsync(messages);
    }

    /// <summary>The next holder sees a write that was started under the lock, although it was neither awaited nor fenced.</summary>
    private async Task WriteAndReleaseAsync()
    {
        await using var relay = NewRelay(_cluster[0].Address);
        await using var client = QuorateClient.Create(relay.Address);
        var grant = await client.GetLock("handed over").AcquireAsync(Stop);
        var write = Map(client, "handed over").SetAsync(0, new byte[_bytes], Stop);
        await grant.DisposeAsync();
        await using var next = await _direct.GetLock("handed over").AcquireAsync(Stop);
        Assert.Equal(1, await Map(_direct, "handed over").CountAsync(Stop));
        await write;
    }

    /// <summary>The largest value takes longer than the session timeout.</summary>
    private async Task GossipAsync()
    {
        await using var relay = NewRelay(_cluster[0].Address);
        relay.BytesPerSecond = Rate / 3;
        await using var client = QuorateClient.Create(relay.Address);
        var map = client.GetGossip("gossip").GetMap<int, byte[]>("large");
        await map.PutAsync(0, new byte[1_000_000]);
        if (_bytes > 1_000_000)
            Assert.NotNull(await map.GetAsync(0));
    }

    private async Task TimeOutAsync()
    {
        await using var relay = NewRelay(_cluster[0].Address);
        await using var client = QuorateClient.Create(relay.Address + ";operationTimeout=3s");
        await client.ConnectAsync(Stop);
        var late = await Assert.ThrowsAsync<QuorateUnavailableException>(() => Map(client, "late").SetAsync(0, new byte[4_000_000]));
        Assert.Contains("transferring a large value", late.Message, StringComparison.Ordinal);
    }

    private async Task HttpAsync()
    {
        await using var relay = NewRelay(_cluster[0].HttpAddress);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string value = new('x', 500_000);
        var address = new Uri($"http://127.0.0.1:{relay.Port}/api/maps/http/key");
        (await http.PutAsJsonAsync(address, value, Stop)).EnsureSuccessStatusCode();
        Assert.Contains(value, await http.GetStringAsync(address, Stop), StringComparison.Ordinal);
    }

    private async Task ExportAndLoadAsync()
    {
        if (_bytes <= 1_000_000)
            return;
        await using var relay = NewRelay(_cluster[0].Address);
        string file = Path.Join(_cluster.Directory, "items.jsonl");
        await RunAsync("export", file, "--map", "items");
        await RunAsync("load", file, "--map", "loaded");
        Assert.Equal(_bytes / Item, await Map(_direct, "loaded").CountAsync(Stop));

        Task RunAsync(params string[] arguments) =>
            Task.Run(() => ChildProcess.Run([TestedCommand.Path, .. arguments, "--servers", relay.Address], 120).AssertSuccess());
    }

    /// <summary>The request takes longer than the session timeout, and the client can send no ping meanwhile.</summary>
    private void UploadZnode()
    {
        var relay = new Relay(_cluster[0].Address) { BytesPerSecond = Rate * 2 / 3, Delay = _delay };
        try
        {
            using var session = new RawSession(relay.Port, timeOut: 4_000);
            session.Connection.Send(RawConnection.Request(1, Op.Create, Op.CreateBody("/large", new byte[1_000_000], Acl.Open, 0)));
            int pings = 0;
            Reply reply;
            while ((reply = Reply.Parse(session.Connection.ReadFrame(30)!)).Xid == -2)
                pings++;
            Assert.Equal((1, 0), (reply.Xid, reply.Err));
            Assert.InRange(pings, 2, int.MaxValue);
        }
        finally
        {
            relay.DisposeAsync().AsTask().Wait();
        }
    }
}
