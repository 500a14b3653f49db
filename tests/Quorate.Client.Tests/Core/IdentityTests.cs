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

    private static readonly ClusterLabel s_shop = new("shop", AllowsLowerTokens: false);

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

    [Theory, InlineData("shop", true), InlineData("Shop", false), InlineData("billing", false), InlineData(null, true)]
    public void A_client_with_a_name_refuses_only_a_member_that_states_another(string? stated, bool isUsed)
    {
        var harness = new CoreHarness
        {
            Cluster = 1,
            Label = stated is null ? null : new(stated, false),
            Identity = { RequiredName = "shop" },
        };
        harness.Poll();

        Assert.Equal(isUsed, RunUntilServed(harness, Members));
        Assert.Equal(isUsed, harness.Identity.Id == 1);
        Assert.Equal(isUsed ? 0 : 1, harness.LogLines.Count(note => note.Contains($"cluster \"{stated}\"", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(Wiped, false, false), InlineData(Wiped, true, true), InlineData(Recovered, false, true)]
    [InlineData(99 + (1L << 44), false, false), InlineData(100 + (1L << 44), false, true)]
    public void A_named_successor_is_judged_by_its_tokens_wherever_it_answers(long zxid, bool allowsLowerTokens, bool isFollowed)
    {
        foreach (string answering in (string[])["x:9", "c:3", Members + ",x:9"])
        {
            var harness = ServedBy(Members + ",x:9", s_shop);
            (harness.Cluster, harness.MemberZxid, harness.Label) = (2, zxid, new("shop", allowsLowerTokens));

            Assert.Equal(isFollowed, RunUntilServed(harness, answering));
            Assert.Equal(!isFollowed, harness.Identity.Mismatch.Contains("lower tokens", StringComparison.Ordinal));
            Assert.Equal(isFollowed ? 0 : 1, harness.LogLines.Count(note => note.Contains("lower tokens", StringComparison.Ordinal)));
        }
    }

    [Theory, InlineData("billing", Recovered), InlineData(null, Wiped)]
    public void A_named_cluster_is_not_replaced_by_a_stranger_at_all_of_its_addresses(string? stated, long zxid)
    {
        var harness = ServedBy(Members, s_shop);
        (harness.Cluster, harness.MemberZxid, harness.Label) = (2, zxid, stated is null ? null : new(stated, true));

        Assert.False(RunUntilServed(harness, Members));
    }

    [Theory, InlineData(Recovered, true), InlineData(Wiped, false)]
    public void An_old_member_without_a_quorum_keeps_the_client_only_from_lower_tokens(long zxid, bool isFollowed)
    {
        var harness = ServedBy(Members, s_shop);
        (harness.Cluster, harness.MemberZxid, harness.Label) = (2, zxid, new("shop", true));

        Assert.Equal(isFollowed, RunUntilServed(harness, Members, survivor: "a:1"));
    }

    [Fact]
    public void An_older_copy_of_a_named_cluster_is_refused_until_its_versions_have_caught_up()
    {
        var harness = ServedBy(Members, s_shop);
        harness.MemberZxid = 99;
        Assert.False(RunUntilServed(harness, Members));
        Assert.Contains("lower tokens", harness.Identity.Mismatch);

        harness.MemberZxid = 101;

        Assert.True(RunUntilServed(harness, Members));
        Assert.Equal((2, ""), (harness.Identity.Generation, harness.Identity.Mismatch));
    }

    private static CoreHarness ServedBy(string given, ClusterLabel? label = null)
    {
        var harness = new CoreHarness(given.Split(',')) { Cluster = 1, Label = label };
        harness.Poll();
        while (harness.Network.Last.Address == "x:9")
            harness.Run(CoreHarness.Second);
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Welcome(others: Members);
        return harness;
    }

    /// <summary>Simulates a cluster that knows no earlier session, at some of the addresses, for many session timeouts.</summary>
    private static bool RunUntilServed(CoreHarness harness, string answering, string? listed = null, string survivor = "")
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
            if (handled.Address == survivor)
            {
                (ulong successor, harness.Cluster) = (harness.Cluster, 1);
                harness.Refuse(HandshakeResult.NotServing);
                harness.Cluster = successor;
            }
            else if (hello.Int64() != 0)
                harness.Refuse(HandshakeResult.UnknownSession);
            else
                harness.Welcome(others: listed ?? answering);
            if (harness.Core.IsServed)
                return true;
        }
        return false;
    }
}
