using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests what a member reports about its peers: how many are reachable, and which were started with other settings.</summary>
public class ReachabilityTests
{
    [Fact]
    public void A_member_reports_how_many_voters_are_reachable_and_what_the_cluster_can_tolerate()
    {
        var cluster = new MemberCluster(5);
        cluster.StartAll(1, 2, 3, 4, 5);
        cluster.RunUntilServing();
        var first = cluster.Nodes[0].Member;
        string? Description() => first.DescribeQuorum(new ReplicaId(2));
        Assert.Equal("5 of 5 are reachable", Description());
        Assert.Null(first.DescribeQuorum(new ReplicaId(9)));
        string[] expected =
        [
            "4 of 5 are reachable, another failure can be tolerated",
            "3 of 5 are reachable, another failure would lose the quorum",
            "2 of 5 are reachable, which is not a quorum",
        ];
        for (int i = 0; i < expected.Length; i++)
        {
            cluster.Nodes[4 - i].Endpoint.Kill();
            cluster.Network.Until(() => Description() == expected[i]);
        }
    }

    [Fact]
    public void A_member_logs_both_lists_when_a_peer_was_started_with_a_different_one()
    {
        var cluster = new MemberCluster(2);
        var first = cluster.Start(1);
        cluster.Nodes.Add(new MemberNode(cluster, 2, [(1, "m1:1"), (2, "m2:1"), (3, "m3:1")]));
        cluster.Network.Run(500);
        const string there = "1=m1:1,2=m2:1,3=m3:1",
            here = "1=m1:1,2=m2:1";
        Assert.Single(
            first.LogLines,
            $"member 2 was started with members {there}, but this member was started with members {here}. "
                + "The cluster cannot form until these settings match"
        );
    }
}
