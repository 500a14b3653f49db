using Quorate.Transport.Tests.World;

namespace Quorate.Transport.Tests;

/// <summary>Who is gone and who is back, as an operator reads it at three in the morning.</summary>
public class MeshAbsenceTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void A_member_that_is_gone_and_one_that_is_back_are_named_once_with_address_and_reason()
    {
        var (world, members) = MemoryWorld.Three(1);
        world.Run(Second);
        members[0].Attendance = "2 of 3 are there, one more may not fail";
        members[2].Kill();
        world.Run(10 * Second);
        Assert.Equal(["member 3 (m3:1) is gone: connection refused; 2 of 3 are there, one more may not fail"], members[0].Absences);
        members[0].Attendance = "3 of 3 are there";
        members[2].Restart();
        members[2].Know(members);
        world.Run(Second);
        Assert.Equal("member 3 (m3:1) is back after 10 s; 3 of 3 are there", members[0].Absences[^1]);
        Assert.Equal(2, members[0].Absences.Count);
        Assert.Empty(members[0].Notes);
    }

    /// <summary>1 The process is gone: its machine refuses. 2 Then the machine is gone: nobody answers.</summary>
    [Fact]
    public void A_new_reason_is_a_new_line()
    {
        var (world, members) = MemoryWorld.Three(2);
        world.Run(Second);
        members[2].Kill();
        world.Run(2 * Second);
        members[2].Restart();
        world.Part(members[0], members[2], true);
        world.Run(10 * Second);
        Assert.Equal(["member 3 (m3:1) is gone: connection refused", "member 3 (m3:1) is still gone: no answer"], members[0].Absences);
    }

    [Fact]
    public void A_link_that_only_broke_is_no_absence()
    {
        var (world, members) = MemoryWorld.Three(3);
        world.Run(Second);
        for (int i = 0; i < 20; i++)
        {
            world.Connections[i % world.Connections.Count].Cut();
            world.Run(Second / 2);
        }
        Assert.Empty(members.SelectMany(m => m.Absences));
    }

    [Fact]
    public void A_member_that_never_came_is_told_when_the_others_had_the_time_to_start()
    {
        var (world, members) = MemoryWorld.Three(4);
        members[2].Kill();
        world.Run(2 * Second);
        Assert.Empty(members[0].Absences);
        world.Run(10 * Second);
        Assert.Equal(["member 3 (m3:1) cannot be reached: connection refused"], members[0].Absences);
        members[2].Restart();
        members[2].Know(members);
        world.Run(Second);
        Assert.Equal("member 3 (m3:1) is now reachable", members[0].Absences[^1]);
    }

    /// <summary>Before there is a cluster nobody is gone from it: formation waits, and asks the mesh for the reasons.</summary>
    [Fact]
    public void While_no_cluster_is_formed_the_reasons_are_there_for_who_asks()
    {
        var world = new MemoryWorld(5);
        MemoryMember[] members = [world.Add(1, 101, cluster: 0), world.Add(2, 102, cluster: 0), world.Add(3, 103, cluster: 0)];
        foreach (var member in members)
            member.Know(members);
        members[2].Kill();
        world.Run(10 * Second);
        Assert.Empty(members[0].Absences);
        Assert.Equal("member 3 (m3:1: connection refused)", members[0].Mesh.Describe(new ReplicaId(3)));
        Assert.Equal("member 2 (m2:1)", members[0].Mesh.Describe(new ReplicaId(2)));
        Assert.Equal("member 9", members[0].Mesh.Describe(new ReplicaId(9)));
    }

    [Fact]
    public void Who_left_the_list_is_not_missed()
    {
        var (world, members) = MemoryWorld.Three(6);
        world.Run(Second);
        foreach (var member in members[..2])
            member.Know(members[0], members[1]);
        members[2].Kill();
        world.Run(10 * Second);
        Assert.Empty(members[0].Absences);
    }

    /// <summary>The list of the command line may name somebody whom the cluster does not have.</summary>
    [Fact]
    public void Who_is_no_member_is_not_missed()
    {
        var (world, members) = MemoryWorld.Three(7);
        members[0].Attendance = null;
        members[2].Kill();
        world.Run(10 * Second);
        Assert.Empty(members[0].Absences);
    }

    [Theory]
    [InlineData("Connection refused", "connection refused")]
    [InlineData("No connection could be made because the target machine actively refused it.", "connection refused")]
    [InlineData("was refused: its key is not that of member 2", "was refused: its key is not that of member 2")]
    [InlineData("TLS: its certificate is refused: NotTimeNested", "TLS: its certificate is refused: NotTimeNested")]
    [InlineData("Connection reset by peer", "connection reset")]
    [InlineData("the other end closed", "it closed the connection")]
    [InlineData("Connection timed out", "no answer")]
    [InlineData("No route to host", "no route to host")]
    [InlineData("Network is unreachable", "no route to host")]
    [InlineData("no such host", "no such host")]
    [InlineData("Name or service not known", "no such host")]
    [InlineData("the name server does not answer", "the name server does not answer")]
    [InlineData("it refuses this member: it belongs to cluster 1", "it refuses this member: it belongs to cluster 1")]
    public void Reasons_are_the_same_words_on_every_system(string said, string plain) => Assert.Equal(plain, LinkReasons.Normalize(said));
}
