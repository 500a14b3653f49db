using Quorate.Runtime.Membership;
using Quorate.Typed.Tests.Ground;

namespace Quorate.Typed.Tests;

/// <summary>New replicated rules start only after every member has announced them (primitives.md §12).</summary>
public class RulesLevelTests
{
    [Fact]
    public void A_new_cluster_follows_the_latest_rules_from_its_first_command()
    {
        var stage = new TypedStage(3);
        Assert.All(stage.Members, m => Assert.Equal(RulesLevel.Initial, m.Member.Store.Identity.Rules));
        Write(stage, stage.Connect(), 1);
        AssertLevel(stage, RulesLevel.Latest);
    }

    [Fact]
    public void The_level_rises_with_the_first_command_after_the_last_member_is_upgraded()
    {
        var stage = WithOlderMember2();
        var client = stage.Connect();
        Write(stage, client, 1);
        AssertLevel(stage, RulesLevel.Initial);
        Assert.Contains("member 2 runs an older release", stage[1].Member.Rules.Validate(RulesLevel.V1), StringComparison.Ordinal);

        stage[2].Member.Facts.Announce(MemberFeatures.Of(RulesLevel.V1));
        stage.Network.Run(1_000);
        AssertLevel(stage, RulesLevel.Initial); // until it is used, the older release can be installed again
        Assert.Null(stage[1].Member.Rules.Validate(RulesLevel.V1));

        Write(stage, client, 2);
        AssertLevel(stage, RulesLevel.V1); // no higher than member 2 has announced

        stage[2].Member.Facts.Announce(MemberFeatures.Of(RulesLevel.V2));
        stage.Network.Run(1_000);
        AssertLevel(stage, RulesLevel.V1);
        Write(stage, client, 3);
        AssertLevel(stage, RulesLevel.V2);
    }

    [Fact]
    public void The_announcement_of_an_unreachable_member_does_not_raise_the_level()
    {
        var stage = new TypedStage(3);
        var (leader, gone) = (stage.Leader, stage.Follower);
        gone.Kill();
        stage.Network.Run(1_000);
        Write(stage, stage.Connect(leader), 1);
        AssertLevel(stage, RulesLevel.Initial);
        Assert.Contains($"member {gone.Id} is unreachable", leader.Member.Rules.Validate(RulesLevel.V1), StringComparison.Ordinal);
    }

    [Fact]
    public void A_level_in_use_stays_when_a_member_becomes_unreachable()
    {
        var stage = new TypedStage(3);
        var leader = stage.Leader;
        Write(stage, stage.Connect(leader), 1);
        stage.Follower.Kill();
        stage.Network.Run(1_000);
        Assert.Equal(RulesLevel.Latest, leader.Member.Rules.Level);
    }

    private static TypedStage WithOlderMember2()
    {
        var stage = new TypedStage(3, old: 2);
        stage[2].Member.Facts.Announce(MemberFeatures.Typed);
        stage.Network.Run(100);
        return stage;
    }

    private static void Write(TypedStage stage, RawClient client, long number)
    {
        client.Join(number, name: $"lock{number}");
        client.AwaitJoined(number);
        stage.Network.Run(1_000);
    }

    private static void AssertLevel(TypedStage stage, RulesLevel level) => Assert.All(stage.Members.Where(m => m.Alive), m =>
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
