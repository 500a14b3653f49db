using Quorate.TestKit.Jute;
using static Quorate.Cli.Tests.Ensembles.ServerLineCluster;
using static Quorate.ZooKeeper.ErrorCode;

namespace Quorate.Cli.Tests.Ensembles;

[Trait("Tier", "Slow")]
public sealed class ReconfigTests
{
    [Theory]
    [InlineData("raft")]
    public async Task An_ensemble_grows_restarts_with_stale_lines_and_shrinks(string protocol)
    {
        await using var cluster = new ServerLineCluster(o => o.Protocol = protocol);
        cluster.StartAll(1);
        var first = await cluster.ConnectAsync(1);
        Assert.Equal(NewConfigNoQuorum, first.Call(Reconfig, Body(cluster.Line(2))).Err);
        cluster.Start(2, cluster.Line(1), cluster.Line(2));
        await cluster.WaitUntilAsync(() => first.Call(Reconfig, Body(cluster.Line(2))).Err == Ok);
        var second = await cluster.ConnectAsync(2);
        second.CallOrThrow(Reconfig, Body(cluster.Line(1001, "observer")));
        string[] joining = [cluster.Line(1), cluster.Line(2), cluster.Line(1001, "observer")];
        cluster.Start(1001, joining);
        var third = await cluster.ConnectAsync(1001);
        Assert.True(cluster.HasMode(1001, "observer"));
        string text = TextOf(third.CallOrThrow(Reconfig, Body(all: $"{cluster.Line(1)},{cluster.Line(2)},{cluster.Line(1001)}")));
        Assert.Equal($"{cluster.Line(1)}\n{cluster.Line(2)}\n{cluster.Line(1001)}\nversion=4", text);
        Assert.Equal(3, await cluster[1001].QueryAsync(m => m.Sessions.Configuration.VoterCount));

        await Task.WhenAll(cluster.StopAsync(1), cluster.StopAsync(2), cluster.StopAsync(1001));
        cluster.StartAll(1);
        cluster.Start(1001, joining);
        first = await cluster.ConnectAsync(1);
        Assert.Equal(text, Read(first));
        Assert.Equal(NewConfigNoQuorum, first.Call(Reconfig, Body(remove: "1001")).Err);
        first.CallOrThrow(Reconfig, Body(remove: "2"));
        var (leader, other) = cluster.HasMode(1, "leader") ? (1, 1001) : (1001, 1);
        (await cluster.ConnectAsync(other)).CallOrThrow(Reconfig, Body(cluster.Line(leader, "observer")));
        await cluster.WaitUntilAsync(() => cluster.HasMode(leader, "observer") && cluster.HasMode(other, "leader"));
        Assert.Equal(
            cluster.Line(other) + "\nversion=7",
            TextOf((await cluster.ConnectAsync(other)).CallOrThrow(Reconfig, Body(remove: $"{leader}")))
        );
    }

    [Theory]
    [InlineData("zab")]
    [InlineData("multi-paxos")]
    [Trait("Tier", "Full")]
    public Task An_ensemble_of_another_protocol_grows_and_shrinks(string protocol) =>
        An_ensemble_grows_restarts_with_stale_lines_and_shrinks(protocol);

    [Fact]
    public async Task A_Totem_ring_accepts_the_change_although_it_may_disconnect_its_clients()
    {
        await using var cluster = new ServerLineCluster(o => o.Protocol = "totem");
        cluster.Start(3, [.. cluster.StartAll(1, 2), cluster.Line(3)]);
        Exception? interruption = null;
        await Wait.UntilAsync(
            async () =>
            {
                // A ring that forms again on a busy machine drops the change, so the client repeats it.
                interruption = await Record.ExceptionAsync(async () =>
                    (await cluster.ConnectAsync(2)).Call(Reconfig, Body(cluster.Line(3)))
                );
                return await cluster[3].QueryAsync(m => m.Sessions.Configuration.VoterCount == 3);
            },
            "the ring has three voters",
            details: () => $"The last request ended with: {interruption}"
        );
    }

    [Fact]
    public async Task One_request_replaces_the_only_server_by_three_and_another_removes_two()
    {
        await using var cluster = new ServerLineCluster();
        string[] first = cluster.StartAll(1);
        var client = await cluster.ConnectAsync(1);
        client.CallOrThrow(Op.Create, Op.CreateBody("/kept", [], Acl.Open, 0));
        string[] lines = [cluster.Line(2), cluster.Line(3), cluster.Line(4)];
        byte[] request = Body(all: string.Join(',', lines), from: 1);
        Assert.Equal(NewConfigNoQuorum, client.Call(Reconfig, request).Err);
        foreach (int id in (int[])[2, 3, 4])
            cluster.Start(id, [.. first, cluster.Line(id)]);
        await cluster.WaitUntilAsync(() => cluster[1].QueryAsync(m => m.MembershipWarnings().Count() == 3));

        Assert.Equal(string.Join('\n', lines) + "\nversion=3", TextOf(client.CallOrThrow(Reconfig, request, Wait.Seconds)));

        await cluster.WaitUntilAsync(() => Enumerable.Range(2, 3).Any(id => cluster.HasMode(id, "leader")));
        int leader = Enumerable.Range(2, 3).Single(id => cluster.HasMode(id, "leader"));
        client = await cluster.ConnectAsync(leader);
        Assert.Equal(cluster.Line(leader) + "\nversion=5", TextOf(client.CallOrThrow(Reconfig, Body(all: cluster.Line(leader), from: 3))));
        client.CallOrThrow(Op.SetData, Op.SetDataBody("/kept", [1], 0));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_running_voter_stays_until_its_running_successor_votes()
    {
        string protocol = "raft";
        await using var cluster = new ServerLineCluster(o => o.Protocol = protocol);
        string[] lines = [.. cluster.StartAll(1, 2, 3), cluster.Line(4)];
        var client = await cluster.ConnectAsync(1);
        protocol = "zab"; // so server 4 cannot catch up
        cluster.Start(4, lines);
        await cluster.WaitUntilAsync(() =>
            cluster[1].QueryAsync(m => m.MembershipWarnings().Any(w => w.Contains("waiting to join", StringComparison.Ordinal)))
        );
        byte[] swap = Body(cluster.Line(4), remove: "3");

        Assert.Equal(ReconfigInProgress, client.Call(Reconfig, swap, Wait.Seconds).Err);
        Assert.Equal(3, await cluster[1].QueryAsync(m => m.Sessions.Configuration.VoterCount));

        await cluster.StopAsync(4);
        protocol = "raft";
        cluster.Start(4, lines);
        client = await cluster.ConnectAsync(4);
        Assert.DoesNotContain(cluster.Line(3), TextOf(client.CallOrThrow(Reconfig, swap, Wait.Seconds)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_lines_with_which_a_server_has_joined_cause_no_advice()
    {
        await using var cluster = new ServerLineCluster();
        string[] formed = cluster.StartAll(1);
        (await cluster.ConnectAsync(1)).CallOrThrow(Reconfig, Body($"{cluster.Line(2, "observer")},{cluster.Line(3, "observer")}"));
        cluster.Start(2, [.. formed, cluster.Line(2, "observer")]);
        await cluster.ConnectAsync(2);
        Assert.Empty(await cluster[2].QueryAsync(m => m.MembershipWarnings().ToArray()));
    }

    [Fact]
    public async Task Lines_that_are_older_than_a_reconfig_cause_no_advice()
    {
        await using var cluster = new ServerLineCluster();
        string[] formed = cluster.StartAll(1);
        var client = await cluster.ConnectAsync(1);
        client.CallOrThrow(Reconfig, Body($"{cluster.Line(2, "observer")},{cluster.Line(3, "observer")}"));
        Assert.Empty(await RestartAsync(formed));

        // These lines may as well be edited ones, but server 4 does not ask to join.
        string advice = Assert.Single(await RestartAsync([.. formed, cluster.Line(4, "observer")]));
        Assert.DoesNotContain("quorate members", advice, StringComparison.Ordinal);

        async Task<string[]> RestartAsync(string[] lines)
        {
            await cluster.StopAsync(1);
            cluster.Start(1, lines);
            await cluster.ConnectAsync(1);
            return await cluster[1].QueryAsync(m => m.MembershipWarnings().ToArray());
        }
    }

    [Fact]
    public async Task Of_concurrent_changes_from_one_version_exactly_one_succeeds()
    {
        await using var cluster = new ServerLineCluster();
        cluster.StartAll(0, 1, 2);
        RawSession[] clients = [await cluster.ConnectAsync(0), await cluster.ConnectAsync(1), await cluster.ConnectAsync(2)];
        long version = clients.Select(c => VersionOf(Read(c))).Distinct().Single();
        byte[][] requests = [.. clients.Select((_, i) => RawConnection.Request(100, Reconfig, Body(cluster.Line(10 + i), from: version)))];
        for (int i = 0; i < clients.Length; i++)
            clients[i].Connection.Send(requests[i]);
        Assert.Equal([BadVersion, BadVersion, Ok], clients.Select(c => c.Read(100).Err).Order());
        Assert.All(clients, c => Assert.Equal(version + 1, VersionOf(Read(c))));
        Assert.All(clients, c => Assert.Equal((3, Node), Assert.Single(c.Events)));
        Assert.Equal(version + 2, VersionOf(TextOf(clients[0].CallOrThrow(Reconfig, Body(cluster.Line(1))))));
        Assert.Equal(3, await cluster[0].QueryAsync(m => m.Sessions.Configuration.VoterCount)); // the absent participant has no vote
        int leader = Enumerable.Range(0, 3).Single(id => cluster.HasMode(id, "leader"));
        Assert.DoesNotContain(
            cluster.Line(leader),
            TextOf(clients[leader].CallOrThrow(Reconfig, Body(remove: $"{leader}"))),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Requests_keep_their_order_and_ZooKeepers_errors()
    {
        await using var cluster = new ServerLineCluster();
        cluster.StartAll(1);
        var (admin, client) = (await cluster.ConnectAsync(1), await cluster.ConnectAsync(1, isSuper: false));
        string line = cluster.Line(100, "observer", "0.0.0.0");
        Assert.Equal(NoAuth, client.Call(Reconfig, Body(line)).Err);
        Assert.Equal(BadVersion, client.Call(Reconfig, Body(line, from: 9)).Err);
        Assert.Equal(MarshallingError, client.Call(Reconfig, []).Err);
        int longest = Quorate.ZooKeeper.ReconfigCalls.MaxRequestBytes - Body().Length;
        Assert.Equal(BadArguments, client.Call(Reconfig, Body(new string('x', longest))).Err);
        Assert.Equal(MarshallingError, client.Call(Reconfig, Body(new string('x', longest + 1))).Err);

        admin.CallOrThrow(Op.SetAcl, Op.SetAclBody(Node, Acl.Open, -1));
        Read(client);
        client.Connection.Send([
            .. RawConnection.Request(101, Reconfig, Body(line)),
            .. RawConnection.Request(102, Op.GetData, Op.PathWatch(Node, false)),
            .. RawConnection.Request(103, Op.SetAcl, Op.SetAclBody(Node, [new(1, "world", "anyone")], -1)),
            .. RawConnection.Request(104, Reconfig, Body(remove: "100")),
        ]);
        var reply = client.Read(101);
        Assert.Single(client.Events);
        Assert.Contains(line, TextOf(reply), StringComparison.Ordinal);
        Assert.Equal(reply.Body, client.Read(102).Body);
        Assert.Equal((Ok, NoAuth), (client.Read(103).Err, client.Read(104).Err));
    }

    [Theory]
    [InlineData("anyone - read=* write=*", NoAuth, "refused: ")]
    [InlineData("admin certificate manage=*", NoAuth, "refused: ")]
    [InlineData("anyone - manage=*", Ok, "done")]
    public async Task A_users_file_also_restricts_the_super_user(string user, int error, string outcome)
    {
        using var files = new TemporaryDirectory();
        string users = Path.Join(files.Path, "users"),
            audit = Path.Join(files.Path, "audit");
        await File.WriteAllTextAsync(users, user + "\n");
        await using var cluster = new ServerLineCluster(o => (o.Users, o.AuditLog) = (users, audit));
        cluster.StartAll(1);
        Assert.Equal(error, (await cluster.ConnectAsync(1)).Call(Reconfig, Body(cluster.Line(2, "observer"))).Err);
        await cluster.StopAsync(1);
        Assert.Matches($"reconfig.*add server.2=.*{outcome}", Assert.Single(await File.ReadAllLinesAsync(audit)));
    }

    [Fact]
    public async Task A_cluster_without_lines_drains_a_server_before_it_removes_it()
    {
        await using var cluster = new ServerLineCluster(o => (o.Compatibility.Servers, o.Groups) = ([], "g=3:replicas=1"));
        cluster.StartAll(1, 2, 3);
        var client = await cluster.ConnectAsync(1);
        await cluster.WaitUntilAsync(() => cluster[3].QueryAsync(m => m.Groups!.All.Any(p => p.Sessions.Serving)));
        string before = Read(client),
            kept = string.Join(',', before.Split('\n')[..2]);
        Assert.Equal(ReconfigInProgress, client.Call(Reconfig, Body(all: kept)).Err);
        await cluster.WaitUntilAsync(() => client.Call(Reconfig, Body(all: kept, from: VersionOf(before))).Err == Ok);
        Assert.Equal($"{kept},version={VersionOf(before) + 1:x}", Read(client).Replace('\n', ','));
    }

    [Fact]
    public async Task The_text_of_the_node_is_a_valid_list_and_one_of_two_servers_can_be_removed()
    {
        await using var cluster = new ServerLineCluster();
        cluster.StartAll(2, 3);
        var (leader, other) = await ConnectToBothAsync();
        var client = await cluster.ConnectAsync(leader);
        string text = Read(client);
        Assert.Equal(text[..^1] + "2", TextOf(client.CallOrThrow(Reconfig, Body(all: text))));
        client.CallOrThrow(Op.Create, Op.CreateBody("/kept", [], Acl.Open, 0));
        client.CallOrThrow(Reconfig, Body(remove: $"{other}"));

        await Task.WhenAll(cluster.StopAsync(2), cluster.StopAsync(3));
        cluster.StartStandalone(leader);
        (await cluster.ConnectAsync(leader, isSuper: false)).CallOrThrow(Op.SetData, Op.SetDataBody("/kept", [1], 0));

        async Task<(int, int)> ConnectToBothAsync()
        {
            await Task.WhenAll(cluster.ConnectAsync(2), cluster.ConnectAsync(3));
            return cluster.HasMode(2, "leader") ? (2, 3) : (3, 2);
        }
    }

    [Theory]
    [InlineData("zones:1=east,2=west*3,3=east*2", "group.1=1:3\ngroup.2=2\nweight.1=1\nweight.2=3\nweight.3=2\n")]
    [InlineData("weights:1=2,2=1,3=0", "group.1=1:2:3\nweight.1=2\nweight.2=1\nweight.3=0\n")]
    public async Task The_node_lists_the_groups_and_weights_of_hierarchical_quorums(string quorums, string expected)
    {
        await using var cluster = new ServerLineCluster(o => (o.Protocol, o.Quorums) = ("zab", quorums));
        string[] lines = cluster.StartAll(1, 2, 3);
        Assert.Equal($"{string.Join('\n', lines)}\n{expected}version=1", Read(await cluster.ConnectAsync(1)));
    }

    [Fact]
    public async Task A_standalone_server_cannot_be_reconfigured()
    {
        await using var cluster = new ServerLineCluster();
        cluster.Start(1);
        Assert.Equal(Unimplemented, (await cluster.ConnectAsync(1)).Call(Reconfig, Body(cluster.Line(2))).Err);
    }
}
