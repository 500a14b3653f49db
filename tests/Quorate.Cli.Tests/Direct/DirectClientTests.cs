using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using static Quorate.Cli.Tests.Direct.ScriptedConnection;

namespace Quorate.Cli.Tests.Direct;

/// <summary>
/// Tests docs/reference/direct-client.md on real processes, some of whose client ports are replaced by scripts with their keys.
/// </summary>
public abstract class DirectClientTests(PbftProcesses pbft)
{
    private static readonly byte[] s_one = [1];

    public static TheoryData<string> AllLies => [.. Lies.All.Keys];

    public static TheoryData<string> LiesOfThePrimary => Amounts.Full ? AllLies : ["stale values", "silence"];

    protected PbftProcesses Pbft => pbft;

    /// <summary>Unless the script forwards a request, the primary receives it only from the backups, after half of their timeout.</summary>
    [Theory, MemberData(nameof(LiesOfThePrimary))]
    public Task The_primary_can_neither_mislead_nor_stall_the_client(string lie) => AssertToleratedAsync(pbft.Cluster.Leader(), lie);

    [Theory, MemberData(nameof(AllLies))]
    public Task A_backup_can_neither_mislead_nor_stall_the_client(string lie) => AssertToleratedAsync(pbft.Cluster.Follower(), lie);

    [Fact]
    public async Task A_member_counts_once_although_it_has_several_addresses_and_uses_the_names_of_others()
    {
        var faulty = Amounts.Full ? pbft.Cluster.Leader() : pbft.Cluster.Follower();
        int[] claimedIds = [faulty.Id, 1, 2, 3, 4];
        using var ports = new PbftProcesses.ScriptedPorts([
            .. claimedIds.Select(id => new ScriptedMember(pbft.Group, faulty, c => Lies.Forge(c, Lies.WrongValue, id))),
        ]);
        await AssertTruthAsync(pbft.ServersWith(faulty, ports.Members));
    }

    /// <summary>Shows that the forged replies of the other tests are convincing.</summary>
    [Fact]
    public async Task More_faulty_members_than_the_cluster_tolerates_do_mislead_the_client()
    {
        using var ports = pbft.InFrontOfAll(static c => Lies.Forge(c, Lies.WrongValue));
        await using var client = pbft.Connect(ports.Servers);
        Assert.Equal((99, 99), (await client.SetAsync("/missing", s_one), (await client.GetAsync("/missing"))!.Version));
    }

    [Fact]
    public async Task Authentic_replies_to_another_client_are_ignored()
    {
        using var ports = pbft.InFrontOfAll(static c =>
            c.Serve(request =>
            {
                c.Send(Lies.With(ReplyTo(request, Lies.WrongValue(request)), client: 5));
                c.Send(c.Forward(request));
            })
        );
        await AssertTruthAsync(ports.Servers);
    }

    [Fact]
    public async Task An_address_cannot_speak_for_one_member_after_another()
    {
        int connections = 0;
        using var relay = new ScriptedMember(pbft.Group, pbft.Cluster[0], Relay);
        string servers = string.Join(',', [relay.Address, .. Ports.Free(3).Select(static port => $"127.0.0.1:{port}")]);
        await using var client = pbft.Connect(servers);
        using var cancellation = new CancellationTokenSource();
        var read = client.GetAsync("/", cancellation.Token);
        await Wait.UntilAsync(() => Volatile.Read(ref connections) > 4 || read.IsCompleted);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);

        void Relay(ScriptedConnection accepted)
        {
            using var connection = new ScriptedConnection(
                accepted.Socket,
                pbft.Group,
                pbft.Cluster[Interlocked.Increment(ref connections) % 4]
            );
            connection.Welcome();
            var request = connection.Receive();
            connection.Send(ReplyTo(request, Lies.WrongValue(request)));
        }
    }

    [Fact]
    public async Task The_largest_request_succeeds_although_a_member_withholds_long_results()
    {
        var faulty = pbft.Cluster.Follower();
        using var port = new ScriptedMember(pbft.Group, faulty, Lies.All["silence"]);
        await using var client = pbft.Connect(pbft.ServersWith(faulty, port));
        string path = await client.CreateAsync(pbft.NewPath(), s_one);
        byte[] data = RandomNumberGenerator.GetBytes(1_048_575 - 14 - path.Length);
        await Assert.ThrowsAsync<ArgumentException>(() => client.SetAsync(path, (byte[])[.. data, 0]));
        await client.SetAsync(path, data);
        for (int i = 0; i < 4; i++) // the members take turns to send a long result
            Assert.Equal(SHA256.HashData(data), SHA256.HashData((await client.GetAsync(path))!.Data.Span));
        await client.DeleteAsync(path);
    }

    [Fact]
    public async Task A_write_whose_replies_are_lost_with_the_connections_takes_effect_once()
    {
        int losses = 8;
        using var ports = pbft.InFrontOfAll(c =>
            c.Serve(request =>
            {
                var reply = c.Forward(request);
                if (KindOf(request) == DirectKind.Write && Interlocked.Decrement(ref losses) >= 0)
                    c.Socket.Close();
                c.Send(reply);
            })
        );
        await using var client = pbft.Connect(ports.Servers);
        await using var other = pbft.Connect();
        string parent = await other.CreateAsync(pbft.NewPath(), s_one);
        Assert.Equal(parent + "/0000000000", await client.CreateAsync(parent + "/", s_one, new() { Sequential = true }));
        Assert.Equal(1, (await other.GetAsync(parent))!.ChildCount);
    }

    [Fact]
    public async Task Children_are_listed_in_order_also_when_the_request_is_repeated()
    {
        using var ports = pbft.InFrontOfAll(static c =>
            c.Serve(request =>
            {
                if (KindOf(request) == DirectKind.List)
                    c.Forward(request);
                c.Send(c.Forward(request));
            })
        );
        await using var client = pbft.Connect();
        await using var repeating = pbft.Connect(ports.Servers);
        string path = pbft.NewPath();
        Assert.Null(await client.GetChildrenAsync(path));
        Assert.Empty((await client.GetChildrenAsync(await client.CreateAsync(path, s_one)))!);
        foreach (string name in (string[])["b", "é", "a"])
            await client.CreateAsync($"{path}/{name}", s_one);
        Assert.Equal(["a", "b", "é"], await client.GetChildrenAsync(path));
        Assert.Equal(["a", "b", "é"], await repeating.GetChildrenAsync(path));
    }

    [Fact]
    public async Task Members_that_do_not_know_lists_are_reported()
    {
        byte[] touched = DirectAnswer.End(DirectAnswer.Begin(), session: true, 1);
        using var ports = pbft.InFrontOfAll(c => Lies.Forge(c, _ => touched));
        await using var client = pbft.Connect(ports.Servers);
        Assert.Contains("upgrading", (await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetChildrenAsync("/"))).Message);
    }

    /// <summary>Members answer like this once they have forgotten the session in which they executed the write.</summary>
    [Fact]
    public async Task A_write_is_not_repeated_in_a_new_session()
    {
        using var ports = pbft.InFrontOfAll(static c =>
            c.Serve(request =>
            {
                var reply = c.Forward(request);
                c.Send(KindOf(request) == DirectKind.Write ? ReplyTo(request, DirectSessions.NoSession(1)) : reply);
            })
        );
        await using var client = pbft.Connect(ports.Servers);
        string path = pbft.NewPath();
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => client.CreateAsync(path, s_one));
        Assert.NotNull(await client.GetAsync(path));
    }

    [Fact]
    public async Task A_canceled_write_cannot_take_effect_after_the_next_call()
    {
        var held = new TaskCompletionSource<PbftMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isFenced = new TaskCompletionSource();
        bool readWasFirst = false;
        using var ports = pbft.InFrontOfAll(c =>
            c.Serve(request =>
            {
                if (KindOf(request) == DirectKind.Write)
                {
                    held.TrySetResult(request);
                    return;
                }
                if (request is ClientRead && !isFenced.Task.IsCompleted)
                    readWasFirst = true;
                if (held.Task.IsCompleted && ReplyTo(request, []).Sequence > ReplyTo(held.Task.Result, []).Sequence)
                    isFenced.TrySetResult();
                c.Send(c.Forward(request));
            })
        );
        await using var client = pbft.Connect(ports.Servers);
        using var cancellation = new CancellationTokenSource();
        string path = pbft.NewPath();
        var write = client.CreateAsync(path, s_one, cancellationToken: cancellation.Token);
        await held.Task;
        await cancellation.CancelAsync();
        Assert.Equal(cancellation.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write)).CancellationToken);
        Assert.Null(await client.GetAsync(path));
        Assert.False(readWasFirst, "an unordered read preceded the request that prevents the write");

        using var keys = new Runtime.Signatures.Cryptography.ClientKeys(pbft.Group);
        using var primary = new Lab.Bench.DirectMember(new Address("127.0.0.1", pbft.Cluster.Leader().Port), keys, 1);
        primary.Send(await held.Task);
        primary.Flush();
        await using var other = pbft.Connect();
        await other.CreateAsync(pbft.NewPath(), s_one);
        Assert.Null(await other.GetAsync(path));
    }

    [Fact]
    public async Task A_timeout_reports_whether_a_write_may_have_taken_effect()
    {
        bool answersOpen = false;
        using var ports = pbft.InFrontOfAll(c =>
            c.Serve(request =>
            {
                if (Volatile.Read(ref answersOpen) && KindOf(request) != DirectKind.Write)
                    c.Send(ReplyTo(request, Lies.WrongValue(request)));
            })
        );
        var options = pbft.Options(ports.Servers);
        options.OperationTimeout = TimeSpan.FromMilliseconds(200);
        await using var client = QuorateDirectClient.Create(options);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetAsync("/"));
        var refused = await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.DeleteAsync("/a"));
        Assert.Contains(ports.Members[3].Address, refused.Message);
        Volatile.Write(ref answersOpen, true);
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => client.DeleteAsync("/a")) is QuorateOutcomeUnknownException);
    }

    [Fact]
    public async Task Silent_connections_are_replaced()
    {
        int connections = 0;
        using var ports = pbft.InFrontOfAll(c =>
        {
            bool isSilent = Interlocked.Increment(ref connections) <= 4;
            c.Serve(isSilent ? static _ => { } : request => c.Send(ReplyTo(request, Lies.WrongValue(request))));
        });
        var options = pbft.Options(ports.Servers);
        options.SessionTimeout = TimeSpan.FromMilliseconds(300);
        await using var client = QuorateDirectClient.Create(options);
        Assert.NotNull(await client.GetAsync("/"));
    }

    [Fact]
    public async Task Disposal_ends_pending_and_later_calls()
    {
        using var ports = pbft.InFrontOfAll(Lies.All["silence"]);
        var client = pbft.Connect(ports.Servers);
        Task[] calls = [client.GetAsync("/"), client.DeleteAsync("/a")];
        await client.DisposeAsync();
        await client.DisposeAsync();
        foreach (var call in calls.Append(client.GetAsync("/")))
            await Assert.ThrowsAsync<ObjectDisposedException>(() => call);
    }

    [Fact]
    public async Task Concurrent_calls_take_effect_once_and_errors_have_their_reasons()
    {
        await using var client = pbft.Connect();
        string path = await client.CreateAsync(pbft.NewPath(), s_one);
        Assert.Equal(
            Enumerable.Range(1, 10),
            (await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => client.SetAsync(path, s_one)))).Order()
        );
        await client.CreateAsync(path + "/child", default);

        Assert.Equal(ZnodeError.NodeExists, await ErrorOf(client.CreateAsync(path, s_one)));
        Assert.Equal(ZnodeError.NoNode, await ErrorOf(client.CreateAsync(path + "/a/b", s_one)));
        Assert.Equal(ZnodeError.BadVersion, await ErrorOf(client.SetAsync(path, s_one, expectedVersion: 9)));
        Assert.Equal(ZnodeError.BadVersion, await ErrorOf(client.DeleteAsync(path + "/child", expectedVersion: 1)));
        Assert.Equal(ZnodeError.NotEmpty, await ErrorOf(client.DeleteAsync(path)));
        await Assert.ThrowsAsync<ArgumentException>(() => client.GetAsync("relative"));
        await Assert.ThrowsAsync<ArgumentException>(() => client.DeleteAsync("/zookeeper"));
        await Assert.ThrowsAsync<ArgumentException>(() => client.SetOwnersAsync(path, ["ann"]));

        static async Task<ZnodeError> ErrorOf(Task call) => (await Assert.ThrowsAsync<QuorateZnodeException>(() => call)).Error;
    }

    [Fact]
    public async Task Only_owners_change_a_znode_and_a_key_keeps_its_identity_in_a_later_client()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var options = pbft.Options();
        options.Key = key;
        await using var first = QuorateDirectClient.Create(options);
        await using var stranger = pbft.Connect();
        string path = await first.CreateAsync(pbft.NewPath(), s_one, new() { Owners = [first.Identity] });
        await first.CreateAsync(path + "/child", s_one);
        Assert.NotNull(await stranger.GetAsync(path));
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => stranger.SetAsync(path, s_one));
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => stranger.DeleteAsync(path + "/child"));
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => stranger.SetOwnersAsync(path, []));

        // The first client stays open, as after a crash. The second closes its session, so the third opens a new one.
        for (int version = 1; version <= 2; version++)
        {
            await using var later = QuorateDirectClient.Create(options);
            Assert.Equal(version, await later.SetAsync(path, s_one));
            await later.SetOwnersAsync(path, [later.Identity, stranger.Identity]);
        }
        Assert.Equal(3, await stranger.SetAsync(path, s_one));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_client_continues_after_its_session_expired()
    {
        var options = pbft.Options();
        options.SessionTimeout = TimeSpan.FromSeconds(4);
        await using var client = QuorateDirectClient.Create(options);
        string path = await client.CreateAsync(pbft.NewPath(), s_one);
        await pbft.Cluster.WaitUntilAsync(() => pbft.Cluster[0].FourLetterWord("mntr").Contains("zk_global_sessions\t0\n"), seconds: 120);
        Assert.Equal(1, await client.SetAsync(path, s_one));
    }

    [Fact]
    public async Task The_client_continues_while_the_primary_is_paused()
    {
        await using var client = pbft.Connect();
        string path = await client.CreateAsync(pbft.NewPath(), s_one);
        var primary = pbft.Cluster.Leader();
        primary.Pause();
        try
        {
            Assert.Equal((1, 1), (await client.SetAsync(path, s_one), (await client.GetAsync(path))!.Version));
        }
        finally
        {
            primary.Resume();
        }
        await pbft.Cluster.WaitUntilAsync(() => primary.Role() == "follower");
    }

    [Fact]
    public async Task The_client_connects_with_TLS()
    {
        using var authority = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(pbft.Authority.File));
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        var options = pbft.Options(string.Join(',', pbft.SecureAddresses));
        options.Tls = new() { CertificateChainPolicy = trust };
        await using var client = QuorateDirectClient.Create(options);
        Assert.NotNull(await client.GetAsync("/"));
    }

    [Fact]
    public void Invalid_options_are_refused()
    {
        using var otherCurve = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        (Action<QuorateDirectClientOptions> Change, string Error)[] cases =
        [
            (static o => o.KeysFile = "", "--keys"),
            (static o => o.KeysFile += ".missing", ".missing"),
            (o => o.KeysFile = pbft.Cluster[0].PidFile, "line 1"),
            (static o => o.Servers = string.Join(',', o.Servers.Split(',')[1..]), "list all 4"),
            (static o => o.Servers += ",host", "the port is missing"),
            (o => o.Key = otherCurve, "P-256"),
            (static o => o.OperationTimeout = TimeSpan.Zero, "positive"),
        ];
        foreach (var (change, error) in cases)
        {
            var options = pbft.Options();
            change(options);
            Assert.Contains(error, Assert.Throws<QuorateConfigurationException>(() => QuorateDirectClient.Create(options)).Message);
        }
    }

    [Fact]
    public async Task The_keys_file_of_another_cluster_is_named_in_the_error()
    {
        var options = pbft.Options();
        options.KeysFile = Path.Join(pbft.Cluster.Directory, "other.keys");
        options.OperationTimeout = TimeSpan.FromMilliseconds(100);
        await File.WriteAllTextAsync(options.KeysFile, await File.ReadAllTextAsync(pbft.Keys) + "rotateEvery=128\n");
        await using var client = QuorateDirectClient.Create(options);
        await Wait.UntilAsync(async () =>
            (await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetAsync("/"))).Message.Contains("keys file")
        );
    }

    private async Task AssertToleratedAsync(ClusterMember faulty, string lie)
    {
        using var port = new ScriptedMember(pbft.Group, faulty, Lies.All[lie]);
        await AssertTruthAsync(pbft.ServersWith(faulty, port));
    }

    private async Task AssertTruthAsync(string servers)
    {
        await using var client = pbft.Connect(servers);
        string path = pbft.NewPath();
        Assert.Null(await client.GetAsync(path));
        Assert.Equal(path, await client.CreateAsync(path, s_one));
        for (byte version = 1; version <= 2; version++)
        {
            Assert.Equal(version, await client.SetAsync(path, new[] { version }));
            var entry = await client.GetAsync(path);
            Assert.Equal((version, version), (entry?.Version, entry?.Data.Span[0]));
        }
        await Assert.ThrowsAsync<QuorateZnodeException>(() => client.DeleteAsync(path, expectedVersion: 0));
        Assert.Contains(path[1..], (await client.GetChildrenAsync("/"))!);
    }
}

[Trait("Tier", "Slow")]
[Trait("Category", "Exclusive")]
public sealed class OrderedDirectClientTests(PbftProcesses pbft) : DirectClientTests(pbft), IClassFixture<PbftProcesses>;

[Trait("Tier", "Full")]
[Trait("Category", "Exclusive")]
public sealed class FastReadDirectClientTests(FastReadProcesses pbft) : DirectClientTests(pbft), IClassFixture<FastReadProcesses>
{
    [Fact]
    public async Task Members_answer_a_read_without_ordering_it()
    {
        using var ports = Pbft.InFrontOfAll(static c =>
            c.Serve(request =>
            {
                if (request is ClientRead)
                    c.Send(c.Forward(request));
            })
        );
        var options = Pbft.Options(ports.Servers);
        options.OperationTimeout = TimeSpan.FromMilliseconds(300);
        await using var client = QuorateDirectClient.Create(options);
        await using var writer = Pbft.Connect();
        string path = await writer.CreateAsync(Pbft.NewPath(), new byte[1]);
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => client.GetAsync(path)) is null);
    }

    [Fact]
    public async Task An_outdated_keys_file_is_reported()
    {
        using var ports = Pbft.InFrontOfAll(Lies.All["forged membership change"]);
        await using var client = Pbft.Connect(ports.Servers);
        Assert.Contains("members keys", (await Assert.ThrowsAsync<QuorateConfigurationException>(() => client.GetAsync("/"))).Message);
    }
}
