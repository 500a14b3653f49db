using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Fuzz;

namespace Quorate.Typed.Tests.Channels;

/// <summary>Tests how the sessions of a client share connections to real members (partitions.md §3.2).</summary>
public sealed class SharedConnectionTests
{
    private static readonly FuzzSettings s_eight = new() { Partitions = 8 };

    [Fact]
    public void All_sessions_share_one_connection_and_ping_in_one_packet()
    {
        var cluster = SharingClient.Start(1, s_eight with { Frontend = new() { MaxClientCnxns = 2 } });
        var client = new SharingClient(cluster);
        var before = client.Increment(0);
        client.UseAll();
        Assert.Equal((1, 2, 0), (before.Value, client.Dials, client.Disconnects));
        Assert.Single(client.Endpoint.Connections);
        Assert.Equal(10 * ClientMemory.ConnectionBytes, cluster.Members[0].ClientMemory.Connections);

        cluster.Network.Run(2_500);
        int packets = client.Packets;
        cluster.Network.Run(14_000); // beyond the handshake deadline
        Assert.Equal((7, 0, 0), (client.Packets - packets, client.Disconnects, client.Losses));

        foreach (var core in client.Cores.Values)
            core.Close();
        cluster.Network.Until(() => client.Endpoint.Connections.Count == 0 && cluster.Members[0].ClientMemory.Connections == 0);
        Assert.Equal(0, cluster.Members[0].Member.Sessions.ConnectionCount);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(1, 3)]
    public void Sessions_use_the_member_of_the_root_if_it_holds_their_partition(int replicas, int connections)
    {
        var cluster = SharingClient.Start(3, s_eight with { Replicas = replicas });
        var client = new SharingClient(cluster);
        string member = client.Cores[0].Server;
        client.UseAll();
        Assert.Equal((connections, member), (client.Endpoint.Connections.Count, client.Cores[0].Server));
    }

    [Fact]
    public void Other_partitions_do_not_wait_for_a_stalled_root()
    {
        var cluster = SharingClient.Start(1, s_eight);
        var client = new SharingClient(cluster);
        client.Endpoint.Connections[0].Other!.Owner = new Discarding();
        client.UseAll();
        Assert.Equal(0, client.Disconnects);
    }

    [Fact]
    public void Sessions_beyond_the_channels_of_a_new_connection_are_served_on_their_next_attempt()
    {
        var cluster = SharingClient.Start(
            1,
            new()
            {
                Partitions = 20,
                Frontend = new() { MaxClientCnxns = 2 },
            }
        );
        var client = new SharingClient(cluster);
        client.UseAll();
        Assert.Equal((1, 0), (client.Endpoint.Connections.Count, client.Disconnects));
    }

    [Fact]
    public void The_root_moves_only_to_a_connection_that_has_had_a_session()
    {
        var cluster = SharingClient.Start(3, s_eight);
        var client = new SharingClient(cluster);
        var (first, second, third) = (cluster.Members[0].Peers, cluster.Members[1].Peers, cluster.Members[2].Peers);
        var links = new[] { (first, second), (first, third), (second, third) };
        foreach (var (one, other) in links)
            cluster.Network.Hold(one, other); // no session can be opened
        client.BeginAll();
        cluster.Network.Run(50);
        Assert.Equal((true, 2), (client.Cores[0].IsServed, client.Endpoint.Connections.Count));

        foreach (var (one, other) in links)
            cluster.Network.Release(one, other);
        cluster.Network.Until(() => client.IsServed && client.Endpoint.Connections.Count == 1);
        Assert.DoesNotContain(client.Endpoint.Connections, static wire => wire.Owner is Client.Core.ClientCore);
    }

    [Fact]
    public void An_exception_in_one_session_does_not_reach_the_others()
    {
        var cluster = SharingClient.Start(1, s_eight);
        var client = new SharingClient(cluster) { ContainsFailures = true };
        client.UseAll();
        client.Increment(client.Cores.Keys[1]).Throws = true;
        var other = client.Increment(client.Cores.Keys[2]);
        cluster.Network.Until(() => other.Value == 1 && client.Failures.Count == 1);
    }

    [Fact]
    public void Several_addresses_of_one_member_share_its_connection()
    {
        var cluster = SharingClient.Start(3, new() { Partitions = 16, Replicas = 1 });
        var client = new SharingClient(
            cluster,
            1,
            "alias1:2181",
            "alias2:2181",
            "other2:2181",
            "other1:2181",
            "alias3:2181",
            "other3:2181"
        );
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
        var cluster = SharingClient.Start(3, new() { Partitions = 6, Replicas = 1 });
        var client = new SharingClient(cluster, 1, "alias1:2181");
        int next = 0;
        client.Resolve = address => address == "alias1:2181" ? $"m{1 + next++ % 3}:2181" : null;
        client.UseAll();
        Assert.Equal(3, client.Endpoint.Connections.Count);
    }

    [Theory, InlineData(new byte[] { 1, 2, 3 }), InlineData(new byte[] { 1 }), InlineData(new byte[] { 2, 3 })]
    public void Members_of_an_earlier_release_get_one_connection_per_session(byte[] old)
    {
        var cluster = SharingClient.Start(3, s_eight with { OldMembers = old, Replicas = 1 });
        var client = new SharingClient(cluster);
        client.UseAll();
        var byMember = client.Cores.Values.CountBy(static core => (byte)(core.Server[1] - '0'));
        Assert.Equal(byMember.Sum(one => old.Contains(one.Key) ? one.Value : 1), client.Endpoint.Connections.Count);
        Increment[] all = [.. client.Cores.Keys.Select(partition => client.Increment(partition))];
        cluster.Network.Until(() => Array.TrueForAll(all, static one => one.Value == 1));
    }

    [Fact]
    public void A_member_that_seemed_unable_to_multiplex_gets_one_connection_again()
    {
        var cluster = SharingClient.Start(1, s_eight);
        var client = new SharingClient(cluster);
        client.UseAll();
        cluster.Network.Cut(client.Endpoint, cluster.Members[0].Clients);
        cluster.Network.Until(() => client.Dials == 3);
        cluster.Members[0].Clients.Stopped = true;
        cluster.Network.Run(2);
        cluster.Network.Cut(client.Endpoint, cluster.Members[0].Clients); // closed after the prefix, as by an earlier release
        cluster.Network.Until(() => client.Endpoint.Connections.Count == 9);

        cluster.Members[0].Clients.Stopped = false;
        cluster.Network.Until(() => client.IsServed && client.Endpoint.Connections.Count == 1);
        Assert.Equal(0, client.Losses);
    }

    [Fact]
    public void A_silent_socket_is_closed_and_its_sessions_move()
    {
        var cluster = SharingClient.Start(3, s_eight);
        var client = new SharingClient(cluster);
        client.UseAll();
        cluster.Network.Hold(client.Endpoint, cluster.Members[client.Cores[0].Server[1] - '1'].Clients);
        cluster.Network.Run(7_000);
        Assert.True(client.IsServed && client.Disconnects > 0);
        Assert.Equal((1, 0), (client.Endpoint.Connections.Count(static wire => wire.Owner is not null), client.Losses));
    }

    [Fact]
    public void A_dead_socket_is_replaced_although_sessions_keep_trying_it()
    {
        var cluster = SharingClient.Start(1, s_eight);
        var client = new SharingClient(cluster);
        client.UseAll();
        client.Endpoint.Connections[0].Other!.Owner = new Discarding(); // as if a firewall had forgotten the connection
        foreach (var core in client.Cores.Values) // so that the attempts overlap, and the connection always has a channel
        {
            core.CheckConnection();
            cluster.Network.Run(100);
        }
        cluster.Network.Until(() => client.Dials == 3 && client.IsServed);
        Assert.Equal(0, client.Losses);
    }

    [Fact, Trait("Tier", "Slow")]
    public void A_partition_without_a_quorum_loses_only_its_own_session()
    {
        var cluster = SharingClient.Start(3, new() { Partitions = 6, Replicas = 2 });
        var client = new SharingClient(cluster);
        client.Resolve = static address => address == "m3:2181" ? null : address;
        client.UseAll();
        int[] failing = [.. cluster.Members[2].Member.Groups!.All.Select(static p => p.Number)];
        int[] healthy = [.. client.Cores.Keys.Except([0, .. failing])];
        Assert.Equal((4, 2), (failing.Length, healthy.Length));
        cluster.Members[2].Peers.Stopped = cluster.Members[2].Clients.Stopped = true;
        foreach (int partition in failing)
            for (int i = 0; i < 500; i++)
                client.Increment(partition, padding: 30); // more than a window

        for (int round = 1; round <= 70; round++)
        {
            Increment[] writes = [.. healthy.Select(partition => client.Increment(partition))];
            cluster.Network.Run(100);
            Assert.All(writes, write => Assert.Equal(round, write.Value));
        }
        Assert.Equal(failing.Length, client.Losses);
    }

    [Fact]
    public void A_partition_resumes_while_another_one_is_still_silent()
    {
        var cluster = SharingClient.Start(3, new() { Partitions = 6, Replicas = 2 });
        var client = new SharingClient(cluster, 1, "m1:2181");
        client.Resolve = static address => address == "m2:2181" ? null : address;
        client.UseAll();
        client.Resolve = static address => address == "m1:2181" ? address : null;
        cluster.Network.Cut(client.Endpoint, cluster.Members[2].Clients);
        var first = cluster.Members[0];
        int SharedWith(int member) =>
            cluster.Members[member].Member.Groups!.All.First(p => first.Member.Groups!.Find(p.Number) is not null).Number;
        var (recovering, silent) = (SharedWith(1), SharedWith(2));
        cluster.Network.Until(() => client.Cores[silent] is { IsServed: true, Server: "m1:2181" });
        foreach (var other in cluster.Members[1..])
            cluster.Network.Hold(first.Peers, other.Peers);
        cluster.Network.Run(650);
        client.Increment(silent);
        cluster.Network.Run(5);
        var write = client.Increment(recovering);
        cluster.Network.Run(5);

        cluster.Network.Release(first.Peers, cluster.Members[1].Peers);
        cluster.Network.Until(() => write.Value == 1);
        Assert.True(first.Member.Groups!.Find(silent)!.Sessions.IsSilent);
    }

    [Theory, InlineData(1UL, 16), InlineData(2UL, 200), FullData(3UL, Limits.ChannelWindowBytes)]
    [Trait("Tier", "Slow")]
    public void Writes_take_effect_once_and_no_session_outlives_its_expiry_under_faults(ulong seed, int window)
    {
        var cluster = SharingClient.Start(
            3,
            new()
            {
                Partitions = 4,
                WindowBytes = window,
                OldMembers = seed == 2 ? [3] : [],
            }
        );
        var (client, random) = (new SharingClient(cluster, seed), new Prng(seed));
        client.UseAll();
        var writes = client.Cores.Keys.ToDictionary(static partition => partition, static _ => new List<Increment>());
        for (int step = 0; step < 400; step++)
        {
            int partition = client.Cores.Keys[(int)random.Below(client.Cores.Count)];
            writes[partition].Add(client.Increment(partition, (int)random.Below(4)));
            var member = cluster.Members[(int)random.Below(3)].Clients;
            if (random.Chance(0.05))
                cluster.Network.Cut(client.Endpoint, member);
            if (random.Chance(0.01))
                cluster.Network.Hold(client.Endpoint, member);
            else if (random.Chance(0.05))
                cluster.Network.Release(client.Endpoint, member);
            cluster.Network.Run(random.Below(15));
        }
        foreach (var member in cluster.Members)
            cluster.Network.Release(client.Endpoint, member.Clients);
        cluster.Network.Until(() => writes.Values.All(static list => list.TrueForAll(static write => write.Value > 0)));
        foreach (var list in writes.Values)
            Assert.Equal(Enumerable.Range(1, list.Count), list.Select(static w => (int)w.Value).Order());
        Assert.True(client.Disconnects > 10 && client.Losses == 0, $"{client.Disconnects} disconnects, {client.Losses} losses");

        var sessions = client.Cores.ToDictionary(static core => core.Key, static core => core.Value.SessionId);
        foreach (var member in cluster.Members)
            cluster.Network.Hold(client.Endpoint, member.Clients);
        cluster.Network.Until(() => sessions.Any(one => cluster.Members.Exists(m => !SessionsOf(m, one.Key).Knows(one.Value))));
        Assert.Equal(sessions.Count, client.Losses);
    }

    private static Runtime.Sessions.SessionHost SessionsOf(FuzzedMember member, int partition) =>
        partition == 0 ? member.Member.Sessions : member.Member.Groups!.Find(partition)!.Sessions;
}
