using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>When the core takes another cluster for a replacement of its own (primitives.md §13). Its own members stay silent.</summary>
public sealed class IdentityTests
{
    private const string Members = "a:1,b:2,c:3";
    private const long Wiped = 5,
        Recovered = 131_072L << 32;

    [Theory]
    [InlineData(Members, "c:3", Wiped, false)]
    [InlineData(Members, "c:3", Recovered, true)]
    [InlineData(Members, "b:2,c:3", Wiped, true)]
    [InlineData("c:3", "c:3", Wiped, true)]
    [InlineData(Members + ",x:9", "x:9", Recovered, false)]
    public void Another_cluster_replaces_the_first_only_with_evidence(string given, string answering, long zxid, bool isReplaced)
    {
        var stage = ServedBy(given);
        (stage.Cluster, stage.MemberZxid) = (2, zxid);

        Assert.Equal(isReplaced, RunUntilServed(stage, answering));
        Assert.Equal(isReplaced, stage.Notes.Exists(note => note.Contains("was replaced by", StringComparison.Ordinal)));
        Assert.Contains(stage.Notes, note => note.Contains("The client does not use", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("x:9", "x:9", false)]
    [InlineData("x:9", "", false)]
    [InlineData("x:9", Members, true)]
    [InlineData("c:3", "", false)]
    [InlineData("c:3", "c:3,y:7", false)]
    [InlineData("c:3", "y:7,z:8,c:3", false)]
    [InlineData("c:3", "b:2,c:3,y:7", true)]
    [InlineData("c:3", Members, true)]
    public void A_member_without_an_id_must_list_mostly_known_members(string address, string listed, bool isUsed)
    {
        var stage = ServedBy(Members + ",x:9");
        stage.Cluster = 0;

        Assert.Equal(isUsed, RunUntilServed(stage, address, listed));
    }

    [Fact]
    public void The_only_given_address_is_no_evidence_once_the_client_has_used_another_member()
    {
        var stage = ServedBy("c:3");
        Assert.True(RunUntilServed(stage, "a:1", Members));
        (stage.Cluster, stage.MemberZxid) = (2, Wiped);

        Assert.False(RunUntilServed(stage, "c:3"));
    }

    private static Stage ServedBy(string given)
    {
        var stage = new Stage(given.Split(',')) { Cluster = 1 };
        stage.Pump();
        while (stage.Network.Last.Address == "x:9")
            stage.Run(Stage.Second);
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Welcome(others: Members);
        return stage;
    }

    /// <summary>Plays a cluster that knows no earlier session, at some of the addresses, for many session timeouts.</summary>
    private static bool RunUntilServed(Stage stage, string answering, string? listed = null)
    {
        var handled = stage.Network.Last;
        for (int step = 0; step < 2_000; step++)
        {
            stage.Run(Stage.Second / 10);
            if (stage.Network.Last == handled || !answering.Split(',').Contains((handled = stage.Network.Last).Address))
                continue;
            stage.Accept();
            var hello = stage.Expect(ClientFrame.Hello).Fields();
            hello.UInt16();
            if (hello.Int64() != 0)
                stage.Refuse(HandshakeResult.UnknownSession);
            else
                stage.Welcome(others: listed ?? answering);
            if (stage.Core.IsServed)
                return true;
        }
        return false;
    }
}
