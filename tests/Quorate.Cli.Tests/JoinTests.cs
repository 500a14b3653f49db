using Microsoft.Extensions.Logging;
using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>
/// Tests instances that find their cluster by themselves (docs/run/joining.md). The simulator tests the rules under faults.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class JoinTests : IAsyncLifetime
{
    private const string Secret = "the secret of the tests";

    private static readonly ChildOptions s_withSecret = new() { Environment = [("QUORATE_CLUSTER_SECRET", Secret)] };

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

    [Fact, Trait("Tier", "Full")]
    public async Task A_deployment_raises_the_request_limit_and_can_be_rolled_back_until_it_is_complete()
    {
        static void Usual(QuorateOptions o) => (o.Disposable, o.Voters) = (true, 1);
        static void Raised(QuorateOptions o) => (o.Disposable, o.Voters, o.JuteMaxBuffer, o.SegmentBytes) = (true, 1, 8 << 20, 64 << 20);
        var first = Start(0, Usual);
        await _cluster.WaitUntilReadyAsync(first);
        await WriteAsync(first);
        var raised = Start(1, Raised);
        await _cluster.WaitUntilReadyAsync(raised);
        var rolledBack = Start(2, Usual);
        await _cluster.WaitUntilReadyAsync(rolledBack);
        Assert.Equal("protocol raft", await raised.QueryAsync(static m => m.Options.Instance!.Kind.ToString()));

        await Task.WhenAll(first.StopAsync(), rolledBack.StopAsync());

        await _cluster.WaitUntilAsync(() => raised.QueryAsync(static m => m.Options.Instance!.CreateCard().Member!.Record.LargeRequests));
        await AssertWrittenAsync(raised);
        Start(3, Usual);
        await _cluster.WaitUntilAsync(() => _cluster.Log.Contains("the cluster uses protocol raft and large requests"));
    }

    [Theory, InlineData(400, false), InlineData(3_000, true)]
    public async Task A_new_member_gets_a_snapshot_instead_of_a_long_log(int writes, bool getsSnapshot)
    {
        var first = Start(0, static o => o.Voters = 1);
        await _cluster.WaitUntilReadyAsync(first);
        await using var client = await _cluster.ConnectAsync(first);
        await Task.WhenAll(Enumerable.Range(0, writes).Select(_ => client.GetCounter("visits").IncrementAsync()));

        await _cluster.WaitUntilReadyAsync(Start(1, static o => o.Voters = 1));

        Assert.Equal(getsSnapshot, _cluster.Log.Contains("installing a snapshot"));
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
    public async Task An_operator_pauses_the_admissions_through_any_member()
    {
        string audit = _cluster.PathOf("audit");
        var leader = Start(0, static o => o.Voters = 1);
        await _cluster.WaitUntilReadyAsync(leader);
        using var serve = Serve("--http", $"127.0.0.1:{Ports.Free()}", "--audit-log", audit);
        await serve.WaitForOutputAsync("ready: id=2 ");
        string http = serve.Output.Split("http=")[1].Split('\n')[0].Trim();

        TestedCommand.Run("autopilot", "pause", "--http", http).AssertSuccess();

        var waiting = Start(2, static o => o.Voters = 1);
        await _cluster.WaitUntilAsync(async () => (await waiting.StatusAsync()).Summary.Contains("an operator has paused"));
        Assert.True((await leader.StatusAsync()).AutopilotPaused);
        await _cluster.WaitUntilAsync(() => TestedCommand.Run("status", "--http", http).Output.Contains("paused"));
        await _cluster.WaitUntilAsync(() => File.ReadAllText(audit).Contains("\"what\":\"autopilot pause\""));
        await leader.ResumeAutopilotAsync();
        await _cluster.WaitUntilReadyAsync(waiting);
    }

    [Theory, FullData("restart"), InlineData("recover"), FullData("restore")]
    public async Task A_new_cluster_issues_every_token_above_its_floor(string afterward)
    {
        const long floor = 1L << 55;
        static void Single(QuorateOptions o) => (o.Voters, o.MaxSessionTimeout) = (1, 4000);
        var first = Start(0, static o => (o.Voters, o.MaxSessionTimeout, o.TokensAbove) = (1, 4000, floor));
        string backup = _cluster.PathOf("backup");
        long token;
        await using (var client = await _cluster.ConnectAsync(first))
            token = await AssertAboveAsync(client.GetGroup("default"), floor);
        TestedCommand.Run("backup", backup, "--servers", first.ZooKeeper).AssertSuccess();
        await first.StopAsync();
        if (afterward == "recover")
            TestedCommand.Run("recover", "--data", first.Options.Data, "--yes").AssertSuccess();
        if (afterward == "restore")
            RunAsInstance("restore", backup, "--data", _cluster.PathOf("1"), "--max-lease", "4").AssertSuccess();

        await using var later = await _cluster.ConnectAsync(Start(afterward == "restore" ? 1 : 0, Single));

        await AssertAboveAsync(later.GetGroup("default"), token);
        await later.Groups.CreateAsync("orders", new QuorateGroupOptions { Partitions = 1 });
        await AssertAboveAsync(later.GetGroup("orders"), floor);

        static async Task<long> AssertAboveAsync(QuorateGroup group, long token)
        {
            await using var grant = await group.GetLock("night").AcquireAsync();
            Assert.InRange(grant.Fence.Token, token + 1, long.MaxValue);
            Assert.InRange(await group.GetIdGenerator("invoices").NextAsync(), floor + 1, long.MaxValue);
            return grant.Fence.Token;
        }
    }

    [Fact]
    public async Task A_backup_skips_the_address_of_an_absent_member_that_another_cluster_has_taken()
    {
        string reused = $"127.0.0.1:{Ports.Free()}";
        var leader = Start(0, static o => o.Voters = 1);
        await _cluster.WaitUntilReadyAsync(leader);
        var absent = Start(1, o => (o.Voters, o.ZooKeeper) = (1, reused));
        await _cluster.WaitUntilReadyAsync(absent);
        await absent.StopAsync();
        var other = _cluster.Options("other");
        other.ZooKeeper = reused;
        await _cluster.WaitUntilReadyAsync(_cluster.Start(other));

        TestedCommand.Run("backup", _cluster.PathOf("backup"), "--servers", leader.ZooKeeper).AssertSuccess();
    }

    [Fact]
    public void A_restore_ignores_a_secret_that_is_exported_without_the_other_settings() =>
        ChildProcess
            .Run([TestedCommand.Path, "restore", Restore.SampleData.FirstFormat, "--data", _cluster.PathOf("1")], options: s_withSecret)
            .AssertSuccess();

    [Fact]
    public async Task After_a_recovery_new_instances_take_the_ids_and_replicas_of_the_lost_ones()
    {
        static void Configure(QuorateOptions o) => (o.Voters, o.Groups, o.MaxSessionTimeout) = (2, "orders=1", 4000);
        QuorateMember[] lost = [Start(0, Configure), Start(1, Configure)];
        await using (var client = await _cluster.ConnectAsync(lost[0]))
        {
            await _cluster.WaitUntilAsync(async () => (await lost[0].StatusAsync()).Groups is [{ State: "serving" }]);
            await client.GetGroup("orders").GetCounter("sold").IncrementAsync();
        }
        await Task.WhenAll(lost.Select(static member => member.StopAsync()));
        TestedCommand.Run("recover", "--data", lost[0].Options.Data, "--yes").AssertSuccess();

        var survivor = Start(0, Configure);
        var successor = Start(2, Configure);

        await _cluster.WaitUntilReadyAsync(survivor, successor);
        await _cluster.WaitUntilAsync(async () =>
            await survivor.StatusAsync() is { Members: [{ Voter: true }, { Voter: true }], Level: "ok" }
        );
        Assert.Equal(lost[1].Options.Id, successor.Options.Id);
    }

    [Fact]
    public async Task A_recovery_suggests_no_id_and_the_clients_learn_why_they_must_wait()
    {
        var lost = Start(0, static o => o.Voters = 1);
        await _cluster.WaitUntilReadyAsync(lost);
        await lost.StopAsync();

        string advice = TestedCommand.Run("recover", "--data", lost.Options.Data, "--yes").AssertSuccess();

        Assert.Contains("Start this instance with its usual settings", advice);
        Assert.DoesNotContain("--id", advice);
        var recovered = Start(0, static o => o.Voters = 1);
        await _cluster.WaitUntilAsync(() => _cluster.Log.Contains("clients are refused for"));
        await using var client = QuorateClient.Create(recovered.ZooKeeper + ";sessionTimeout=1s");
        await _cluster.WaitUntilAsync(async () =>
            (await Assert.ThrowsAsync<QuorateUnavailableException>(IncrementAsync)).Message.Contains("after a restore or a recovery")
        );

        async Task IncrementAsync() => await client.GetCounter("visits").IncrementAsync();
    }

    [Fact]
    public async Task A_replacement_at_the_address_of_a_lost_member_causes_no_warning_about_a_refusal()
    {
        QuorateMember[] members = [.. Enumerable.Range(0, 3).Select(index => Start(index, static o => o.Voters = 3))];
        await _cluster.WaitUntilReadyAsync(members);
        await members[2].StopAsync();

        var replacement = Start(2, o => (o.Voters, o.Data) = (3, _cluster.PathOf("empty")));

        await _cluster.WaitUntilReadyAsync(replacement);
        await _cluster.WaitUntilAsync(() => _cluster.Log.Contains($"whose address now belongs to member {replacement.Options.Id}"));
        Assert.DoesNotContain(_cluster.Log.GetSnapshot(), static line =>
            line is { Id.Id: (int)LogEvent.MemberRefused, Level: >= LogLevel.Warning }
        );
    }

    [Fact]
    public async Task An_instance_without_its_users_file_fails_before_it_takes_an_id()
    {
        await _cluster.WaitUntilReadyAsync(Start(0, static o => o.Voters = 1));

        Assert.Throws<QuorateConfigurationException>(() => Start(1, o => o.Users = _cluster.PathOf("missing")));
    }

    [Fact]
    public async Task An_instance_with_another_secret_neither_joins_nor_forms_a_cluster()
    {
        await _cluster.WaitUntilReadyAsync(Start(0, static o => o.Voters = 1));

        var stranger = Start(1, static o => (o.Voters, o.ClusterSecret) = (1, Secret + "!"));

        await _cluster.WaitUntilAsync(async () =>
            await stranger.StatusAsync() is { UptimeSeconds: > 2 } s && s.Summary.Contains("another secret")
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

    [Fact]
    public async Task A_leftover_id_is_ignored_with_a_warning()
    {
        using var serve = Serve("--id", "2");

        await serve.WaitForOutputAsync("ready: id=1 ");

        Assert.Contains("id: ignored, because 'join' assigns the IDs", serve.Output);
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

        Assert.Equal(1, serve.WaitForExitCode(seconds + Wait.Seconds));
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
    [InlineData("tokensAbove", "2305843009213693951", null)]
    [InlineData("statefulSetPod", "my-shop-12", null), InlineData("statefulSetPod", "shop", "is not the name of a StatefulSet's pod")]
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

    [Theory]
    [InlineData("", -1, 150)]
    [InlineData("myapp:7101", -1, 500), InlineData("myapp:7101", 60_000, 500)]
    [InlineData("myapp:7101", 2_000, 250), InlineData("myapp:7101", 500, 150)]
    public void Instances_wait_longer_for_a_stalled_leader_if_the_session_timeout_allows_it(string join, int minSessionTimeout, int millis)
    {
        var options = new QuorateOptions
        {
            Join = join,
            ClusterName = join.Length > 0 ? "shop" : "",
            MinSessionTimeout = minSessionTimeout,
            MaxSessionTimeout = 60_000,
        };

        Assert.Equal(millis, options.ElectionTimeoutMs);
        Assert.Null(options.Check());
    }

    [Fact]
    public void An_instance_outside_loopback_needs_authentication()
    {
        var refused = Assert.Throws<QuorateConfigurationException>(() =>
            Start(0, static o => (o.ClusterSecret, o.Peer) = ("", "0.0.0.0:7101"))
        );

        Assert.Contains("could become a member. Set secret (QUORATE_SECRET)", refused.Message);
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
        string[] places = ["--data", _cluster.PathOf("command"), "--peer", _peers[1], "--zookeeper", "127.0.0.1:0"];
        return ChildProcess.Start(
            [.. command, .. places, .. flags.Contains("--http") ? flags : [.. flags, "--http", "none"]],
            s_withSecret
        );
    }

    /// <summary>Runs a command with the environment of an instance, as in a pod.</summary>
    private static ProcessResult RunAsInstance(params string[] arguments) =>
        ChildProcess.Run(
            [TestedCommand.Path, .. arguments],
            options: new() { Environment = [.. s_withSecret.Environment, ("QUORATE_JOIN", "myapp:7101"), ("QUORATE_CLUSTER_NAME", "shop")] }
        );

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
