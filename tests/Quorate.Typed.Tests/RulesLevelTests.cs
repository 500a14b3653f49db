using Quorate.Runtime.Membership;
using Quorate.Typed.Tests.Support;

namespace Quorate.Typed.Tests;

/// <summary>Checks that new replicated rules start only after every member has announced them (primitives.md §12).</summary>
public class RulesLevelTests
{
    [Fact]
    public void A_new_cluster_follows_the_latest_rules_from_its_first_command()
    {
        var cluster = new TypedCluster(3);
        Assert.All(cluster.Members, m => Assert.Equal(RulesLevel.Initial, m.Member.Store.Identity.Rules));
        Write(cluster, cluster.Connect(), 1);
        AssertLevel(cluster, RulesLevel.Latest);
    }

    [Fact]
    public void The_level_rises_with_the_first_command_after_the_last_member_is_upgraded()
    {
        var cluster = WithOlderMember2();
        var client = cluster.Connect();
        Write(cluster, client, 1);
        AssertLevel(cluster, RulesLevel.Initial);
        Assert.Contains("member 2 runs an older release", cluster[1].Member.Rules.Validate(RulesLevel.V1), StringComparison.Ordinal);

        cluster[2].Member.Facts.Announce(MemberFeatures.Of(RulesLevel.V1));
        cluster.Network.Run(1_000);
        AssertLevel(cluster, RulesLevel.Initial); // until it is used, the older release can be installed again
        Assert.Null(cluster[1].Member.Rules.Validate(RulesLevel.V1));

        Write(cluster, client, 2);
        AssertLevel(cluster, RulesLevel.V1); // no higher than member 2 has announced

        cluster[2].Member.Facts.Announce(MemberFeatures.Of(RulesLevel.V2));
        cluster.Network.Run(1_000);
        AssertLevel(cluster, RulesLevel.V1);
        Write(cluster, client, 3);
        AssertLevel(cluster, RulesLevel.V2);
    }

    [Fact]
    public void The_announcement_of_an_unreachable_member_does_not_raise_the_level()
    {
        var cluster = new TypedCluster(3);
        var (leader, gone) = (cluster.Leader, cluster.Follower);
        gone.Kill();
        cluster.Network.Run(1_000);
        Write(cluster, cluster.Connect(leader), 1);
        AssertLevel(cluster, RulesLevel.Initial);
        Assert.Contains($"member {gone.Id} is unreachable", leader.Member.Rules.Validate(RulesLevel.V1), StringComparison.Ordinal);
    }

    [Fact]
    public void A_level_in_use_stays_when_a_member_becomes_unreachable()
    {
        var cluster = new TypedCluster(3);
        var leader = cluster.Leader;
        Write(cluster, cluster.Connect(leader), 1);
        cluster.Follower.Kill();
        cluster.Network.Run(1_000);
        Assert.Equal(RulesLevel.Latest, leader.Member.Rules.Level);
    }

    private static TypedCluster WithOlderMember2()
    {
        var cluster = new TypedCluster(3, old: 2);
        cluster[2].Member.Facts.Announce(MemberFeatures.Typed);
        cluster.Network.Run(100);
        return cluster;
    }

    private static void Write(TypedCluster cluster, RawClient client, long number)
    {
        client.Join(number, name: $"lock{number}");
        client.AwaitJoined(number);
        cluster.Network.Run(1_000);
    }

    private static void AssertLevel(TypedCluster cluster, RulesLevel level) => Assert.All(cluster.Members.Where(m => m.Alive), m =>
        {
            Assert.Equal(level, m.Machine.Store.Level);
            Assert.Equal(level, m.Member.Store.Identity.Rules);
        });

    [Theory]
    [InlineData(1, 32)]
    [InlineData(2, 64)]
    [InlineData(3, 128)]
    public void A_level_keeps_the_feature_bit_that_earlier_builds_announce(int level, ulong bit)
    {
        Assert.Equal(bit, MemberFeatures.Of((RulesLevel)level));
        Assert.Equal(bit, MemberFeatures.AllRules & bit);
        Assert.Equal(0UL, MemberFeatures.AllRules & (MemberFeatures.Messages | MemberFeatures.Of(RulesLevel.Latest + 1)));
    }
}
