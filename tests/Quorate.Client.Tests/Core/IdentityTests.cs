using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>
/// Tests when the core accepts another cluster as a replacement for its own, whose members stay silent (primitives.md §13).
/// </summary>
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
        var harness = ServedBy(given);
        (harness.Cluster, harness.MemberZxid) = (2, zxid);

        Assert.Equal(isReplaced, RunUntilServed(harness, answering));
        Assert.Equal(isReplaced, harness.LogLines.Exists(note => note.Contains("was replaced by", StringComparison.Ordinal)));
        Assert.Contains(harness.LogLines, note => note.Contains("The client does not use", StringComparison.Ordinal));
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
        var harness = ServedBy(Members + ",x:9");
        harness.Cluster = 0;

        Assert.Equal(isUsed, RunUntilServed(harness, address, listed));
    }

    [Fact]
    public void The_only_given_address_is_no_evidence_once_the_client_has_used_another_member()
    {
        var harness = ServedBy("c:3");
        Assert.True(RunUntilServed(harness, "a:1", Members));
        (harness.Cluster, harness.MemberZxid) = (2, Wiped);

        Assert.False(RunUntilServed(harness, "c:3"));
    }

    [Fact]
    public void The_client_of_a_member_does_not_switch_although_most_addresses_have_another_cluster()
    {
        var harness = ServedBy(Members);
        harness.Identity.IsPermanent = true;
        (harness.Cluster, harness.MemberZxid) = (2, Wiped);

        Assert.False(RunUntilServed(harness, "b:2,c:3"));
    }

    private static CoreHarness ServedBy(string given)
    {
        var harness = new CoreHarness(given.Split(',')) { Cluster = 1 };
        harness.Poll();
        while (harness.Network.Last.Address == "x:9")
            harness.Run(CoreHarness.Second);
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Welcome(others: Members);
        return harness;
    }

    /// <summary>Simulates a cluster that knows no earlier session, at some of the addresses, for many session timeouts.</summary>
    private static bool RunUntilServed(CoreHarness harness, string answering, string? listed = null)
    {
        var handled = harness.Network.Last;
        for (int step = 0; step < 2_000; step++)
        {
            harness.Run(CoreHarness.Second / 10);
            if (harness.Network.Last == handled || !answering.Split(',').Contains((handled = harness.Network.Last).Address))
                continue;
            harness.Accept();
            var hello = harness.Expect(ClientFrame.Hello).Fields();
            hello.UInt16();
            if (hello.Int64() != 0)
                harness.Refuse(HandshakeResult.UnknownSession);
            else
                harness.Welcome(others: listed ?? answering);
            if (harness.Core.IsServed)
                return true;
        }
        return false;
    }
}
