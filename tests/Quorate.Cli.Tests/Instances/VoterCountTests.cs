using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Instances;

/// <summary>Tests the number of voters and the replacement of persistent disks on real members (docs/run/joining.md).</summary>
[Trait("Tier", "Slow")]
public sealed class VoterCountTests : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();
    private readonly string[] _peers = [.. Ports.Free(5).Select(static port => $"127.0.0.1:{port}")];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task The_command_sets_the_target_and_is_audited()
    {
        var (http, audit) = ($"127.0.0.1:{Ports.Free()}", _cluster.PathOf("audit"));
        string[] command = [TestedCommand.Path, "serve", "--join", _peers[0], "--cluster-name", "shop", "--voters", "1", "--http", http];
        using var serve = ChildProcess.Start([
            .. command,
            "--data",
            _cluster.PathOf("0"),
            "--zookeeper",
            "127.0.0.1:0",
            "--audit-log",
            audit,
        ]);
        await serve.WaitForOutputAsync("ready: id=1 ");

        Assert.Contains("from 1 to 7", TestedCommand.Run("autopilot", "voters", "8", "--http", http).Error);
        TestedCommand.Run("autopilot", "voters", "7", "--http", http).AssertSuccess();

        using var client = new HttpClient { BaseAddress = new Uri($"http://{http}") };
        await _cluster.WaitUntilAsync(async () =>
            (await client.GetStringAsync("metrics")).Contains("quorate_cluster_voter_target{id=\"1\"} 7")
        );
        Assert.Contains("only 1 of 7 voters", await client.GetStringAsync("api/status"));
        await serve.WaitForOutputAsync("this member has voters=1, but the cluster's target is 7");
        await _cluster.WaitUntilAsync(() => File.ReadAllText(audit).Contains("\"what\":\"autopilot voters\",\"name\":\"7\""));
    }

    [Fact]
    public async Task Only_an_administrator_sets_the_target()
    {
        var (http, users, hash) = ($"127.0.0.1:{Ports.Free()}", _cluster.PathOf("users"), QuickSecret.Of("word"));
        await File.WriteAllTextAsync(users, $"writer {hash} read=* write=*\nowner {hash} manage=orders\nadmin {hash} manage=*\n");
        string[] command = [TestedCommand.Path, "serve", "--join", _peers[0], "--cluster-name", "shop", "--voters", "1", "--http", http];
        using var serve = ChildProcess.Start([.. command, "--data", _cluster.PathOf("0"), "--zookeeper", "127.0.0.1:0", "--users", users]);
        await serve.WaitForOutputAsync("ready: id=1 ");

        foreach (string? user in new[] { null, "writer", "owner", "admin" })
        {
            using var client = new HttpClient { BaseAddress = new Uri($"http://{http}") };
            if (user is not null)
            {
                using var login = await client.PostAsJsonAsync("api/login", new { user, password = "word" });
                var session = await login.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>();
                client.DefaultRequestHeaders.Add("Quorate-Token", (string?)session!["token"]);
            }

            using var response = await client.PostAsync("api/autopilot/voters?count=3", null);

            int target = (int)(await client.GetFromJsonAsync<JsonNode>("api/status"))!["voterTarget"]!;
            Assert.Equal(user == "admin" ? (HttpStatusCode.OK, 3) : (HttpStatusCode.Forbidden, 1), (response.StatusCode, target));
        }
    }

    [Theory, InlineData("restore"), FullData("recover")]
    public async Task The_target_outlasts_the_loss_of_the_cluster(string command)
    {
        var member = Start(0, voters: 1);
        await _cluster.WaitUntilReadyAsync(member);
        await member.SetVoterTargetAsync(3);
        string backup = _cluster.PathOf("backup");
        TestedCommand.Run("backup", backup, "--servers", member.ZooKeeper).AssertSuccess();
        await member.DisposeAsync();

        if (command == "restore")
            Directory.Delete(member.Options.Data, recursive: true);
        string[] arguments = command == "restore" ? [backup, "--max-lease", "4"] : ["--yes"];
        TestedCommand.Run([command, .. arguments, "--data", member.Options.Data]).AssertSuccess();

        await _cluster.WaitUntilReadyAsync(member = Start(0, voters: 1));
        Assert.Equal(3, (await member.StatusAsync()).VoterTarget);
    }

    [Fact]
    public async Task A_conversion_keeps_five_voters()
    {
        string list = string.Join(',', _peers.Select(static (peer, i) => $"{i + 1}={peer}"));
        QuorateMember[] members = [.. Enumerable.Range(0, 5).Select(i => _cluster.Start(_cluster.Options($"{i}", i + 1, list)))];
        await _cluster.WaitUntilReadyAsync(members);

        for (int i = 0; i < members.Length; i++)
        {
            await members[i].StopAsync();
            await _cluster.WaitUntilReadyAsync(members[i] = Start(i, voters: 3));
        }

        await _cluster.WaitUntilAsync(() =>
            members[0].QueryAsync(static m => m.Groups!.Catalog.VoterTarget == new Wire.VoterTargetRow(5, 3), default)
        );
        var status = await members[0].StatusAsync();
        Assert.Equal(("warning", 5), (status.Level, status.Members.Count(static m => m.Voter)));
    }

    [Fact]
    public async Task A_second_conversion_keeps_a_voter_that_an_operator_has_promoted_since_the_first()
    {
        QuorateMember[] members = [Start(0, voters: 1)];
        await _cluster.WaitUntilReadyAsync(members);
        await members[0].SetVoterTargetAsync(1);
        await members[0].StopAsync();
        var listed = StartListed(0);
        await _cluster.WaitUntilReadyAsync(listed);
        await listed.AddAsync(2, _peers[1]);
        members = [listed, StartListed(1)];
        await _cluster.WaitUntilAsync(async () =>
        {
            // It is refused until the learner has caught up, and can take effect although it fails.
            _ = await Record.ExceptionAsync(() => listed.PromoteAsync(2));
            return await listed.QueryAsync(static m => m.Groups!.Catalog.VoterTarget.Voters == 2, default);
        });
        await Task.WhenAll(members.Select(static member => member.StopAsync()));

        members = [Start(0, voters: 1), Start(1, voters: 1)];

        await _cluster.WaitUntilReadyAsync(members);
        await _cluster.WaitUntilAsync(() =>
            members[0].QueryAsync(static m => m.Groups!.Catalog.VoterTarget == new Wire.VoterTargetRow(2, 1), default)
        );
    }

    [Fact]
    public async Task The_only_voter_hands_over_to_a_successor_although_its_disk_is_persistent()
    {
        var old = Start(0, voters: 1);
        await _cluster.WaitUntilReadyAsync(old);
        var successor = Start(1, voters: 1);
        await _cluster.WaitUntilReadyAsync(successor);

        await old.StopAsync();

        Assert.Null(await old.Ended);
        await _cluster.WaitUntilAsync(async () => await successor.StatusAsync() is { Role: "standalone", Serving: true });
    }

    /// <summary>Starts a member whose list has itself and the members before it.</summary>
    private QuorateMember StartListed(int index)
    {
        string members = string.Join(',', _peers.Take(index + 1).Select(static (peer, i) => $"{i + 1}={peer}"));
        var options = _cluster.Options($"{index}", index + 1, members);
        options.ElectionTimeoutMs = EmbeddedCluster.ElectionTimeoutMs;
        return _cluster.Start(options);
    }

    private QuorateMember Start(int index, int voters)
    {
        var options = _cluster.Options($"{index}");
        (options.Join, options.ClusterName, options.Peer, options.Voters) = (string.Join(',', _peers), "shop", _peers[index], voters);
        (options.ElectionTimeoutMs, options.MaxSessionTimeout) = (EmbeddedCluster.ElectionTimeoutMs, 4000);
        return _cluster.Start(options);
    }
}
