using Quorate.Runtime.Bootstrap;

namespace Quorate.Runtime.Tests;

public class QuorumChoiceTests
{
    private static readonly byte[] s_three = [1, 2, 3],
        s_six = [1, 2, 3, 4, 5, 6];

    [Theory]
    [InlineData("majority", 3, "")]
    [InlineData("weights:1=2,2=1,3=1", 3, "")]
    [InlineData("weights:1=2,2=1", 3, "every member needs a weight")]
    [InlineData("weights:1=0,2=0,3=0", 3, "no voter has any weight")]
    [InlineData("weights:1=2,2=1,4=1", 3, "'4=1' must have the form ID=WEIGHT, with the id of a listed member")]
    [InlineData("weights:1=2,1=2,3=1", 3, "'1=2' must have the form ID=WEIGHT, with the id of a listed member")]
    [InlineData("zones:1=a,2=a,3=b*2", 3, "")]
    [InlineData("zones:1=a,2=a,3=b*x", 3, "'3=b*x' must have the form ID=ZONE, with the id of a listed member")]
    [InlineData("flexible:4/3", 6, "")]
    [InlineData("flexible:3/3", 6, "might not intersect")]
    [InlineData("flexible:3", 6, "two numbers are needed")]
    [InlineData("grid", 3, "it must be 'majority'")]
    public void A_quorum_choice_is_accepted_or_refused_with_a_reason(string text, int members, string refused)
    {
        var choice = QuorumChoice.Parse(text, members == 3 ? s_three : s_six, out string reason);
        Assert.Equal(refused.Length == 0, choice is not null);
        Assert.Contains(refused, reason, StringComparison.Ordinal);
    }

    [Fact]
    public void The_quorum_choice_becomes_part_of_the_initial_configuration()
    {
        var choice = QuorumChoice.Parse("zones:1=a,2=a,3=b*2", s_three, out _)!;
        var list = new BootstrapRecord(
            1,
            choice.ApplyTo([.. s_three.Select(id => new ConfiguredMember(new ReplicaId(id), id, true, "h:" + id))]),
            "multi-paxos"
        );
        var back = BootstrapRecord.Decode(list.Encode())!;
        Assert.Equal(QuorumKind.Zones, back.Configuration.Rule.Kind);
        Assert.Equal([(1, 0), (1, 0), (2, 1)], back.Members.Select(m => ((int)m.Weight, (int)m.Zone)));
        Assert.Equal(list.ClusterId, back.ClusterId);
    }
}
