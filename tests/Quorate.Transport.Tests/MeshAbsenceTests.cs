using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

/// <summary>Checks the log lines that tell an operator which members are gone and which are back.</summary>
public class MeshAbsenceTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void A_member_that_leaves_and_returns_is_logged_once_each_time_with_address_and_reason()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(1);
        network.Run(Second);
        members[0].QuorumDescription = "2 of 3 voters are connected";
        members[2].Kill();
        network.Run(10 * Second);
        Assert.Equal(["member 3 (m3:1) is gone: connection refused; 2 of 3 voters are connected"], members[0].AbsenceLines);
        members[0].QuorumDescription = "3 of 3 voters are connected";
        members[2].Restart();
        members[2].SetPeers(members);
        network.Run(Second);
        Assert.Equal("member 3 (m3:1) is back after 10 s; 3 of 3 voters are connected", members[0].AbsenceLines[^1]);
        Assert.Equal(2, members[0].AbsenceLines.Count);
        Assert.Empty(members[0].LogLines);
    }

    /// <summary>First the process is gone, so its machine refuses connections. Then the machine stops answering.</summary>
    [Fact]
    public void A_new_reason_for_an_absence_is_logged()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(2);
        network.Run(Second);
        members[2].Kill();
        network.Run(2 * Second);
        members[2].Restart();
        network.SetPartitioned(members[0], members[2], true);
        network.Run(10 * Second);
        Assert.Equal(["member 3 (m3:1) is gone: connection refused", "member 3 (m3:1) is still gone: no answer"], members[0].AbsenceLines);
    }

    [Fact]
    public void A_link_that_reconnects_at_once_is_not_logged_as_an_absence()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(3);
        network.Run(Second);
        for (int i = 0; i < 20; i++)
        {
            network.Connections[i % network.Connections.Count].Cut();
            network.Run(Second / 2);
        }
        Assert.Empty(members.SelectMany(m => m.AbsenceLines));
    }

    [Fact]
    public void A_member_that_was_never_reached_is_logged_after_a_grace_period()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(4);
        members[2].Kill();
        network.Run(2 * Second);
        Assert.Empty(members[0].AbsenceLines);
        network.Run(10 * Second);
        Assert.Equal(["member 3 (m3:1) cannot be reached: connection refused"], members[0].AbsenceLines);
        members[2].Restart();
        members[2].SetPeers(members);
        network.Run(Second);
        Assert.Equal("member 3 (m3:1) is now reachable", members[0].AbsenceLines[^1]);
    }

    /// <summary>Before a cluster exists, no member is absent from it. Bootstrap gets the reasons from the mesh instead.</summary>
    [Fact]
    public void Before_bootstrap_the_reasons_are_described_but_not_logged()
    {
        var network = new SimulatedNetwork(5);
        SimulatedMember[] members = [network.Add(1, 101, cluster: 0), network.Add(2, 102, cluster: 0), network.Add(3, 103, cluster: 0)];
        foreach (var member in members)
            member.SetPeers(members);
        members[2].Kill();
        network.Run(10 * Second);
        Assert.Empty(members[0].AbsenceLines);
        Assert.Equal("member 3 (m3:1: connection refused)", members[0].Mesh.Describe(new ReplicaId(3)));
        Assert.Equal("member 2 (m2:1)", members[0].Mesh.Describe(new ReplicaId(2)));
        Assert.Equal("member 9", members[0].Mesh.Describe(new ReplicaId(9)));
    }

    [Fact]
    public void A_removed_peer_is_not_logged_as_absent()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(6);
        network.Run(Second);
        foreach (var member in members[..2])
            member.SetPeers(members[0], members[1]);
        members[2].Kill();
        network.Run(10 * Second);
        Assert.Empty(members[0].AbsenceLines);
    }

    /// <summary>The list on the command line may name a member that the cluster does not have.</summary>
    [Fact]
    public void A_peer_outside_the_cluster_is_not_logged_as_absent()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(7);
        members[0].QuorumDescription = null;
        members[2].Kill();
        network.Run(10 * Second);
        Assert.Empty(members[0].AbsenceLines);
    }
}
