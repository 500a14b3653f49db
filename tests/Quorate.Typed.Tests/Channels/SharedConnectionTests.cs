using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Fuzz;

namespace Quorate.Typed.Tests.Channels;

/// <summary>How the sessions of a client share connections to real members (partitions.md §3.2).</summary>
public sealed class SharedConnectionTests
{
    private static readonly FuzzSettings s_eight = new() { Partitions = 8 };

    [Fact]
    public void All_sessions_share_one_connection_and_ping_in_one_packet()
    {
        var stage = SharingClient.Start(1, s_eight with { Frontend = new() { MaxClientCnxns = 2 } });
        var client = new SharingClient(stage);
        var before = client.Increment(0);
        client.UseAll();
        Assert.Equal((1, 2, 0), (before.Value, client.Dials, client.Disconnects));
        Assert.Single(client.Endpoint.Connections);
        Assert.Equal(10 * ClientMemory.ConnectionBytes, stage.Members[0].ClientMemory.Connections);

        stage.Network.Run(2_500);
        int packets = client.Packets;
        stage.Network.Run(14_000); // beyond the handshake deadline
        Assert.Equal((7, 0, 0), (client.Packets - packets, client.Disconnects, client.Losses));

        foreach (var core in client.Cores.Values)
            core.Close();
        stage.Network.Until(() => client.Endpoint.Connections.Count == 0 && stage.Members[0].ClientMemory.Connections == 0);
        Assert.Equal(0, stage.Members[0].Member.Sessions.ConnectionCount);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(1, 3)]
    public void Sessions_use_the_member_of_the_root_if_it_holds_their_partition(int replicas, int connections)
    {
        var stage = SharingClient.Start(3, s_eight with { Replicas = replicas });
        var client = new SharingClient(stage);
        string member = client.Cores[0].Server;
        client.UseAll();
        Assert.Equal((connections, member), (client.Endpoint.Connections.Count, client.Cores[0].Server));
    }

    [Fact]
    public void Other_partitions_do_not_wait_for_a_stalled_root()
    {
        var stage = SharingClient.Start(1, s_eight);
        var client = new SharingClient(stage);
        client.Endpoint.Connections[0].Other!.Owner = new Discarding();
        client.UseAll();
        Assert.Equal(0, client.Disconnects);
    }

    [Fact]
    public void Sessions_beyond_the_channels_of_a_new_connection_are_served_on_their_next_attempt()
    {
        var stage = SharingClient.Start(
            1,
            new()
            {
                Partitions = 20,
                Frontend = new() { MaxClientCnxns = 2 },
            }
        );
        var client = new SharingClient(stage);
        client.UseAll();
        Assert.Equal((1, 0), (client.Endpoint.Connections.Count, client.Disconnects));
    }

    [Fact]
    public void The_root_moves_only_to_a_connection_that_has_had_a_session()
    {
        var stage = SharingClient.Start(3, s_eight);
        var client = new SharingClient(stage);
        var (first, second, third) = (stage.Members[0].Peers, stage.Members[1].Peers, stage.Members[2].Peers);
        var links = new[] { (first, second), (first, third), (second, third) };
        foreach (var (one, other) in links)
            stage.Network.Hold(one, other); // no session can be opened
        client.BeginAll();
        stage.Network.Run(50);
        Assert.Equal((true, 2), (client.Cores[0].IsServed, client.Endpoint.Connections.Count));

        foreach (var (one, other) in links)
            stage.Network.Release(one, other);
        stage.Network.Until(() => client.IsServed && client.Endpoint.Connections.Count == 1);
        Assert.DoesNotContain(client.Endpoint.Connections, static wire => wire.Owner is Client.Core.ClientCore);
    }

    [Fact]
    public void An_exception_in_one_session_does_not_reach_the_others()
    {
        var stage = SharingClient.Start(1, s_eight);
        var client = new SharingClient(stage) { ContainsFailures = true };
        client.UseAll();
        client.Increment(client.Cores.Keys[1]).Throws = true;
        var other = client.Increment(client.Cores.Keys[2]);
        stage.Network.Until(() => other.Value == 1 && client.Failures.Count == 1);
    }

    [Fact]
    public void Several_addresses_of_one_member_share_its_connection()
    {
        var stage = SharingClient.Start(3, new() { Partitions = 16, Replicas = 1 });
        var client = new SharingClient(stage, 1, "alias1:2181", "other1:2181", "alias2:2181", "other2:2181", "alias3:2181", "other3:2181");
        int dials = 0;
        client.Resolve = address =>
        {
            if (address[0] == 'm')
                return null; // the reported addresses are unreachable, so the sessions search all others
            dials++;
            return "m" + address[5..];
        };
        client.UseAll();
        Assert.True(dials > 3, "no second address of a member was dialed");
        Assert.Equal((3, 0), (client.Endpoint.Connections.Count, client.Disconnects));
    }

    [Fact]
    public void A_load_balancer_is_dialed_again_for_partitions_that_its_first_member_lacks()
    {
        var stage = SharingClient.Start(3, new() { Partitions = 6, Replicas = 1 });
        var client = new SharingClient(stage, 1, "alias1:2181");
        int next = 0;
        client.Resolve = address => address == "alias1:2181" ? $"m{1 + next++ % 3}:2181" : null;
        client.UseAll();
        Assert.Equal(3, client.Endpoint.Connections.Count);
    }

    [Theory, InlineData(new byte[] { 1, 2, 3 }), InlineData(new byte[] { 1 }), InlineData(new byte[] { 2, 3 })]
    public void Members_of_an_earlier_release_get_one_connection_per_session(byte[] old)
    {
        var stage = SharingClient.Start(3, s_eight with { OldMembers = old, Replicas = 1 });
        var client = new SharingClient(stage);
        client.UseAll();
        var byMember = client.Cores.Values.CountBy(static core => (byte)(core.Server[1] - '0'));
        Assert.Equal(byMember.Sum(one => old.Contains(one.Key) ? one.Value : 1), client.Endpoint.Connections.Count);
        Increment[] all = [.. client.Cores.Keys.Select(partition => client.Increment(partition))];
        stage.Network.Until(() => Array.TrueForAll(all, static one => one.Value == 1));
    }

    [Fact]
    public void A_member_that_seemed_unable_to_multiplex_gets_one_connection_again()
    {
        var stage = SharingClient.Start(1, s_eight);
        var client = new SharingClient(stage);
        client.UseAll();
        stage.Network.Cut(client.Endpoint, stage.Members[0].Clients);
        stage.Network.Until(() => client.Dials == 3);
        stage.Members[0].Clients.Stopped = true;
        stage.Network.Run(2);
        stage.Network.Cut(client.Endpoint, stage.Members[0].Clients); // closed after the prefix, as by an earlier release
        stage.Network.Until(() => client.Endpoint.Connections.Count == 9);

        stage.Members[0].Clients.Stopped = false;
        stage.Network.Until(() => client.IsServed && client.Endpoint.Connections.Count == 1);
        Assert.Equal(0, client.Losses);
    }

    [Fact]
    public void A_silent_socket_is_closed_and_its_sessions_move()
    {
        var stage = SharingClient.Start(3, s_eight);
        var client = new SharingClient(stage);
        client.UseAll();
        stage.Network.Hold(client.Endpoint, stage.Members[client.Cores[0].Server[1] - '1'].Clients);
        stage.Network.Run(7_000);
        Assert.True(client.IsServed && client.Disconnects > 0);
        Assert.Equal((1, 0), (client.Endpoint.Connections.Count(static wire => wire.Owner is not null), client.Losses));
    }

    [Fact]
    public void A_dead_socket_is_replaced_although_sessions_keep_trying_it()
    {
        var stage = SharingClient.Start(1, s_eight);
        var client = new SharingClient(stage);
        client.UseAll();
        client.Endpoint.Connections[0].Other!.Owner = new Discarding(); // as if a firewall had forgotten the connection
        foreach (var core in client.Cores.Values) // so that the attempts overlap, and the connection always has a channel
        {
            core.CheckConnection();
            stage.Network.Run(100);
        }
        stage.Network.Until(() => client.Dials == 3 && client.IsServed);
        Assert.Equal(0, client.Losses);
    }

    [Fact]
    public void A_partition_without_a_quorum_loses_only_its_own_session()
    {
        var stage = SharingClient.Start(3, new() { Partitions = 6, Replicas = 2 });
        var client = new SharingClient(stage);
        client.Resolve = static address => address == "m3:2181" ? null : address;
        client.UseAll();
        int[] failing = [.. stage.Members[2].Member.Groups!.All.Select(static p => p.Number)];
        int[] healthy = [.. client.Cores.Keys.Except([0, .. failing])];
        Assert.Equal((4, 2), (failing.Length, healthy.Length));
        stage.Members[2].Peers.Stopped = stage.Members[2].Clients.Stopped = true;
        foreach (int partition in failing)
            for (int i = 0; i < 500; i++)
                client.Increment(partition, padding: 30); // more than a window

        for (int round = 1; round <= 70; round++)
        {
            Increment[] writes = [.. healthy.Select(partition => client.Increment(partition))];
            stage.Network.Run(100);
            Assert.All(writes, write => Assert.Equal(round, write.Value));
        }
        Assert.Equal(failing.Length, client.Losses);
    }

    [Fact]
    public void A_partition_resumes_while_another_one_is_still_silent()
    {
        var stage = SharingClient.Start(3, new() { Partitions = 6, Replicas = 2 });
        var client = new SharingClient(stage, 1, "m1:2181");
        client.Resolve = static address => address == "m2:2181" ? null : address;
        client.UseAll();
        client.Resolve = static address => address == "m1:2181" ? address : null;
        stage.Network.Cut(client.Endpoint, stage.Members[2].Clients);
        var first = stage.Members[0];
        int SharedWith(int member) =>
            stage.Members[member].Member.Groups!.All.First(p => first.Member.Groups!.Find(p.Number) is not null).Number;
        var (recovering, silent) = (SharedWith(1), SharedWith(2));
        stage.Network.Until(() => client.Cores[silent] is { IsServed: true, Server: "m1:2181" });
        foreach (var other in stage.Members[1..])
            stage.Network.Hold(first.Peers, other.Peers);
        stage.Network.Run(650);
        client.Increment(silent);
        stage.Network.Run(5);
        var write = client.Increment(recovering);
        stage.Network.Run(5);

        stage.Network.Release(first.Peers, stage.Members[1].Peers);
        stage.Network.Until(() => write.Value == 1);
        Assert.True(first.Member.Groups!.Find(silent)!.Sessions.IsSilent);
    }

    [Theory, InlineData(1UL, 16), InlineData(2UL, 200), InlineData(3UL, Limits.ChannelWindowBytes)]
    public void Writes_take_effect_once_and_no_session_outlives_its_expiry_under_faults(ulong seed, int window)
    {
        var stage = SharingClient.Start(
            3,
            new()
            {
                Partitions = 4,
                WindowBytes = window,
                OldMembers = seed == 2 ? [3] : [],
            }
        );
        var (client, chance) = (new SharingClient(stage, seed), new Prng(seed));
        client.UseAll();
        var writes = client.Cores.Keys.ToDictionary(static partition => partition, static _ => new List<Increment>());
        for (int step = 0; step < 400; step++)
        {
            int partition = client.Cores.Keys[(int)chance.Below(client.Cores.Count)];
            writes[partition].Add(client.Increment(partition, (int)chance.Below(4)));
            var member = stage.Members[(int)chance.Below(3)].Clients;
            if (chance.Chance(0.05))
                stage.Network.Cut(client.Endpoint, member);
            if (chance.Chance(0.01))
                stage.Network.Hold(client.Endpoint, member);
            else if (chance.Chance(0.05))
                stage.Network.Release(client.Endpoint, member);
            stage.Network.Run(chance.Below(15));
        }
        foreach (var member in stage.Members)
            stage.Network.Release(client.Endpoint, member.Clients);
        stage.Network.Until(() => writes.Values.All(static list => list.TrueForAll(static write => write.Value > 0)));
        foreach (var list in writes.Values)
            Assert.Equal(Enumerable.Range(1, list.Count), list.Select(static w => (int)w.Value).Order());
        Assert.True(client.Disconnects > 10 && client.Losses == 0, $"{client.Disconnects} disconnects, {client.Losses} losses");

        var sessions = client.Cores.ToDictionary(static core => core.Key, static core => core.Value.SessionId);
        foreach (var member in stage.Members)
            stage.Network.Hold(client.Endpoint, member.Clients);
        stage.Network.Until(() => sessions.Any(one => stage.Members.Exists(m => !SessionsOf(m, one.Key).Knows(one.Value))));
        Assert.Equal(sessions.Count, client.Losses);
    }

    private static Runtime.Sessions.SessionHost SessionsOf(FuzzedMember member, int partition) =>
        partition == 0 ? member.Member.Sessions : member.Member.Groups!.Find(partition)!.Sessions;
}
