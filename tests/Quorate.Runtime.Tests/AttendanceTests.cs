using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>What a member says of the others: how many are there, for whom it waits, and which of them was started otherwise.</summary>
public class AttendanceTests
{
    [Fact]
    public void It_says_how_many_are_there_and_what_the_cluster_can_bear()
    {
        var stage = new MemberStage(5);
        stage.StartAll(1, 2, 3, 4, 5);
        stage.Network.Until(() => stage.HasLeader && stage.Residents.TrueForAll(r => r.Member.Sessions.Serving));
        var first = stage.Residents[0].Member;
        string? Told() => first.DescribeQuorum(new ReplicaId(2));
        Assert.Equal("5 of 5 are reachable", Told());
        Assert.Null(first.DescribeQuorum(new ReplicaId(9)));
        string[] expected =
        [
            "4 of 5 are reachable, another failure can be tolerated",
            "3 of 5 are reachable, another failure would lose the quorum",
            "2 of 5 are reachable, which is not a quorum",
        ];
        for (int i = 0; i < expected.Length; i++)
        {
            stage.Residents[4 - i].Endpoint.Kill();
            stage.Network.Until(() => Told() == expected[i]);
        }
    }

    [Fact]
    public void Members_that_were_started_with_different_lists_are_told_both()
    {
        var stage = new MemberStage(2);
        var first = stage.Start(1);
        stage.Residents.Add(new Resident(stage, 2, [(1, "m1:1"), (2, "m2:1"), (3, "m3:1")]));
        stage.Network.Run(500);
        const string there = "1=m1:1,2=m2:1,3=m3:1",
            here = "1=m1:1,2=m2:1";
        Assert.Single(
            first.Notes,
            $"member 2 was started with members {there}, but this member was started with members {here}. "
                + "The cluster cannot form until these settings match"
        );
    }
}
