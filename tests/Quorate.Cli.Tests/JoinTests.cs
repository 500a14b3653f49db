using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>Tests instances that find their cluster by themselves (docs/joining.md). The simulator tests the rules under faults.</summary>
[Trait("Tier", "Slow")]
public sealed class JoinTests : IAsyncLifetime
{
    private const string Secret = "the secret of the tests";

    private readonly EmbeddedCluster _cluster = new();
    private readonly string[] _peers = [.. Ports.Free(5).Select(static port => $"127.0.0.1:{port}")];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task Disposable_instances_hand_over_their_data_until_one_is_left()
    {
        static void Disposable(QuorateOptions o) => (o.Disposable, o.Voters, o.MaxMembers) = (true, 1, 2);
        var first = Start(0, Disposable);
        await _cluster.WaitUntilReadyAsync(first);
        await WriteAsync(first);
        var second = Start(1, Disposable);
        await _cluster.WaitUntilReadyAsync(second);
        var standby = Start(2, Disposable);
        await standby.Ready.WaitAsync(Wait.Timeout);
        Assert.Equal(("standby", "ok", true), (await standby.StatusAsync()) is var s ? (s.Role, s.Level, standby.IsLive) : default);

        await Task.WhenAll(first.StopAsync(), second.StopAsync());

        await AssertWrittenAsync(standby);
        Assert.Equal("standalone", (await standby.StatusAsync()).Role);
        Assert.Equal([null, null], await Task.WhenAll(first.Ended, second.Ended));
    }

    [Fact]
    public async Task A_member_that_is_removed_joins_again_in_the_same_process()
    {
        string audit = _cluster.PathOf("audit");
        var leader = Start(0, o => (o.Voters, o.AuditLog) = (1, audit));
        await _cluster.WaitUntilReadyAsync(leader);
        await WriteAsync(leader);
        var removed = Start(1, static o => o.Voters = 1);
        await _cluster.WaitUntilReadyAsync(removed);
        int formerId = removed.Options.Id;

        await leader.RemoveAsync((byte)formerId);

        await _cluster.WaitUntilAsync(() => removed.IsReady && removed.Options.Id is not 0 and var id && id != formerId);
        await AssertWrittenAsync(removed);
        Assert.Single(Directory.GetFiles(Path.Join(removed.Options.Data, "disk"), "identity.*"), static file => !file.EndsWith("identity"));
        await leader.DisposeAsync();
        Assert.Contains(
            $"\"who\":\"(autopilot)\",\"what\":\"member add\",\"name\":\"{formerId} {_peers[1]}\",\"outcome\":\"done\"",
            await File.ReadAllTextAsync(audit)
        );
    }

    [Fact]
    public async Task An_instance_with_another_secret_neither_joins_nor_forms_a_cluster()
    {
        await _cluster.WaitUntilReadyAsync(Start(0, static o => o.Voters = 1));

        var stranger = Start(1, static o => (o.Voters, o.ClusterSecret) = (1, Secret + "!"));

        await _cluster.WaitUntilAsync(async () =>
            await stranger.StatusAsync() is { UptimeSeconds: > 2 } s && s.Summary.Contains("another clusterSecret")
        );
        Assert.False(stranger.IsReady);
    }

    [Fact]
    public async Task A_cluster_with_listed_members_is_converted_by_a_rolling_restart()
    {
        string list = string.Join(',', _peers[..3].Select(static (peer, i) => $"{i + 1}={peer}"));
        QuorateMember[] members = [.. Enumerable.Range(0, 3).Select(i => _cluster.Start(_cluster.Options($"{i}", i + 1, list)))];
        await _cluster.WaitUntilReadyAsync(members);
        await WriteAsync(members[0]);

        for (int i = 0; i < members.Length; i++)
        {
            await members[i].StopAsync();
            await _cluster.WaitUntilReadyAsync(members[i] = Start(i, static o => o.ClusterSecret = ""));
        }
        var added = Start(3, static o => o.ClusterSecret = "");

        await AssertWrittenAsync(added);
        Assert.Equal([1, 2, 3, 4], members.Append(added).Select(static member => member.Options.Id));
    }

    [Fact]
    public async Task The_command_takes_the_secret_from_the_environment_and_needs_little_disk_space()
    {
        await _cluster.WaitUntilReadyAsync(Start(0, static o => o.Voters = 1));
        using var serve = Serve();
        await serve.WaitForOutputAsync("ready: id=2 ");

        serve.Signal(ChildProcess.SigTerm);

        Assert.Equal(0, serve.WaitForExitCode());
        Assert.Contains("this member has left the cluster", serve.Output);
        Assert.InRange(
            new DirectoryInfo(_cluster.PathOf("command")).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length),
            1,
            160_000_000
        );
    }

    /// <summary>Other commands are ended 20 s after a signal.</summary>
    [Theory, InlineData(1), FullData(22)]
    public async Task The_command_waits_for_a_successor_until_the_leave_timeout(int seconds)
    {
        using var serve = Serve("--set", $"leaveTimeoutMs={seconds}s", "--set", "replaceAfterMs=600s");
        await serve.WaitForOutputAsync("ready: id=1 ");
        var successor = Start(0, static o => o.Voters = 1);
        await _cluster.WaitUntilReadyAsync(successor);
        await successor.StopAsync();

        serve.Signal(ChildProcess.SigTerm);

        Assert.Equal(0, serve.WaitForExitCode(seconds + Wait.Seconds));
        Assert.Contains("the departure did not finish within leaveTimeoutMs", serve.Output);
    }

    [Theory]
    [InlineData("protocol", "totem", "join: not supported with the protocol totem")]
    [InlineData("members", "1=127.0.0.1:1", "join: cannot be combined with a list of members")]
    [InlineData("storage", "memory", "join: needs storage=disk")]
    [InlineData("join", "myapp", "join: 'myapp' is not HOST:PORT")]
    [InlineData("join", "a:7101 b:7101, c:7101", null)]
    [InlineData("join", "", "clusterName: this setting applies only together with 'join'")]
    [InlineData("clusterName", "", "clusterName: 'join' needs a name")]
    [InlineData("clusterSecret", "123456789012345", "at least 16 characters"), InlineData("clusterSecret", "1234567890123456", null)]
    [InlineData("voters", "8", "from 1 to 7"), InlineData("voters", "7", null), InlineData("voters", "0", "from 1 to 7")]
    [InlineData("maxMembers", "2", "from 3 to 32"), InlineData("maxMembers", "32", null), InlineData("maxMembers", "33", "from 3 to 32")]
    [InlineData("replaceAfterMs", "1999", "at least 2000"), InlineData("replaceAfterMs", "2000", null)]
    [InlineData("advertise", "0.0.0.0:7101", "advertise: '0.0.0.0:7101' is not")]
    public void Settings_are_validated(string name, string value, string? error)
    {
        var options = new QuorateOptions { Join = "myapp:7101", ClusterName = "shop" };

        Assert.Null(Settings.Find(name)!.Put(options, value));

        if (error is null)
            Assert.Null(options.Check());
        else
            Assert.Contains(error, options.Check());
    }

    [Fact]
    public void An_instance_outside_loopback_needs_authentication()
    {
        var refused = Assert.Throws<QuorateConfigurationException>(() =>
            Start(0, static o => (o.ClusterSecret, o.Peer) = ("", "0.0.0.0:7101"))
        );

        Assert.Contains("could become a member. Set clusterSecret", refused.Message);
    }

    private QuorateMember Start(int index, Action<QuorateOptions> configure)
    {
        var options = _cluster.Options($"{index}");
        (options.Join, options.ClusterName, options.ClusterSecret, options.Peer) = (
            string.Join(',', _peers),
            "shop",
            Secret,
            _peers[index]
        );
        options.ElectionTimeoutMs = EmbeddedCluster.ElectionTimeoutMs;
        configure(options);
        return _cluster.Start(options);
    }

    private ChildProcess Serve(params string[] flags)
    {
        string[] command = [TestedCommand.Path, "serve", "--join", _peers[0], "--cluster-name", "shop", "--voters", "1", "--disposable"];
        string[] places = ["--data", _cluster.PathOf("command"), "--peer", _peers[1], "--zookeeper", "127.0.0.1:0", "--http", "none"];
        var environment = new ChildOptions { Environment = [("QUORATE_CLUSTER_SECRET", Secret)] };
        return ChildProcess.Start([.. command, .. places, .. flags], environment);
    }

    private async Task WriteAsync(QuorateMember member)
    {
        await using var client = await _cluster.ConnectAsync(member);
        await client.GetMap<string, int>("stock").SetAsync("apples", 7);
    }

    private async Task AssertWrittenAsync(QuorateMember member)
    {
        await _cluster.WaitUntilServingAsync(member);
        await using var client = await _cluster.ConnectAsync(member);
        Assert.Equal(7, (await client.GetMap<string, int>("stock").GetAsync("apples"))?.Value);
    }
}
