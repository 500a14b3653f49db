using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

/// <summary>A peer that does not belong is refused, and each side logs the reason once, however often the peer dials again.</summary>
public sealed class MeshRefusalTests
{
    private const long Second = 1_000_000;

    private static void AssertNoLinkForms(SimulatedNetwork network, SimulatedMember a, SimulatedMember b)
    {
        a.SetPeers(b);
        b.SetPeers(a);
        network.Run(30 * Second);
        Assert.False(a.Mesh.IsUp(b.Mesh.Identity.Self));
        Assert.False(b.Mesh.IsUp(a.Mesh.Identity.Self));
    }

    private static void AssertLoggedOnce(SimulatedMember member, string expected)
    {
        Assert.Contains(member.LogLines, line => line.Contains(expected));
        Assert.Equal(member.LogLines.Count, member.LogLines.Distinct().Count());
        Assert.InRange(member.LogLines.Count, 1, 2);
        Assert.True(member.Mesh.Refusals >= member.LogLines.Count);
    }

    [Fact]
    public void A_member_of_another_cluster_is_refused()
    {
        var network = new SimulatedNetwork(1);
        var a = network.Add(1, 101, cluster: 0xA);
        var b = network.Add(2, 102, cluster: 0xB);
        AssertNoLinkForms(network, a, b);
        AssertLoggedOnce(a, "belongs to cluster 000000000000000b");
        AssertLoggedOnce(b, "cluster 000000000000000a");
    }

    [Fact]
    public void A_member_without_a_cluster_connects_and_keeps_its_link_when_it_joins()
    {
        var network = new SimulatedNetwork(2);
        var a = network.Add(1, 101, cluster: 0xA);
        var b = network.Add(2, 102, cluster: 0);
        a.SetPeers(b);
        b.SetPeers(a);
        network.Run(Second);
        Assert.True(a.Mesh.IsUp(new ReplicaId(2)));
        b.Mesh.Formed(0xA);
        network.Run(5 * Second);
        Assert.True(b.Mesh.IsUp(new ReplicaId(1)));
        Assert.DoesNotContain("down n1", b.Events);
    }

    [Fact]
    public void A_peer_with_the_local_member_id_is_refused()
    {
        var network = new SimulatedNetwork(3);
        var a = network.Add(1, 101);
        var twin = network.Add(1, 999, address: "twin:1");
        twin.Mesh.SetPeers([(new ReplicaId(2), "m1:1")]);
        network.Run(30 * Second);
        AssertLoggedOnce(a, "it has the same id as member 1");
        AssertLoggedOnce(twin, "it has the same id as member 1");
        Assert.False(twin.Mesh.IsUp(new ReplicaId(2)));
    }

    [Fact]
    public void A_second_peer_with_the_id_of_a_connected_one_is_refused()
    {
        var network = new SimulatedNetwork(4);
        var a = network.Add(1, 101);
        var b = network.Add(2, 102);
        var twin = network.Add(2, 999, address: "twin:1");
        a.SetPeers(b);
        b.SetPeers(a);
        a.BeforePoll = () => a.Send(2, "heartbeat");
        b.BeforePoll = () => b.Send(1, "heartbeat");
        network.Run(Second);
        twin.SetPeers(a);
        twin.Wake();
        network.Run(30 * Second);
        Assert.Contains(a.LogLines, line => line.Contains("a second member 2, with a different data directory"));
        Assert.Contains(twin.LogLines, line => line.Contains("a second member 2"));
        Assert.Single(a.LogLines);
        Assert.True(a.Mesh.IsUp(new ReplicaId(2)));
        Assert.DoesNotContain("down n2", a.Events);
    }

    [Fact]
    public void A_wiped_member_reconnects_with_another_directory()
    {
        var network = new SimulatedNetwork(5);
        var a = network.Add(1, 101);
        var b = network.Add(2, 102);
        a.SetPeers(b);
        b.SetPeers(a);
        network.Run(Second);
        b.Kill();
        network.Run(Second);
        b.Restart(directory: 555);
        b.SetPeers(a);
        network.Run(Second / 10);
        Assert.Equal("up n2 555 run 2", a.Events.Last());
        Assert.Empty(a.LogLines);
    }

    [Fact]
    public void A_peer_with_a_newer_format_is_refused()
    {
        var network = new SimulatedNetwork(6);
        var a = network.Add(1, 101);
        var b = network.Add(2, 102, format: 2);
        AssertNoLinkForms(network, a, b);
        Assert.Contains(a.LogLines, line => line.Contains("uses format 2"));
        Assert.InRange(a.LogLines.Count, 1, 2);
        Assert.Contains(b.LogLines, line => line.Contains("member 1 supports at most 1"));
    }

    [Fact]
    public void A_peer_that_dialed_another_member_id_is_refused()
    {
        var network = new SimulatedNetwork(7);
        var a = network.Add(1, 101);
        var b = network.Add(2, 102);
        a.Mesh.SetPeers([(new ReplicaId(3), "m2:1")]);
        network.Run(30 * Second);
        AssertLoggedOnce(a, "it dialed member 3, but reached member 2");
        AssertLoggedOnce(b, "it dialed member 3, but reached member 2");
    }

    [Fact]
    public void A_member_that_dials_its_own_address_logs_it()
    {
        var network = new SimulatedNetwork(8);
        var a = network.Add(1, 101);
        a.Mesh.SetPeers([(new ReplicaId(2), "m1:1")]);
        network.Run(30 * Second);
        Assert.Contains(a.LogLines, line => line.Contains("it dialed its own address"));
        Assert.InRange(a.LogLines.Count, 1, 2);
    }

    [Fact]
    public void A_malformed_peer_address_is_logged_once()
    {
        var network = new SimulatedNetwork(9);
        var a = network.Add(1, 101);
        a.Mesh.SetPeers([(new ReplicaId(2), "nonsense")]);
        network.Run(30 * Second);
        Assert.Contains("is not HOST:PORT", Assert.Single(a.LogLines));
    }
}
