using Quorate.Runtime.Membership;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Checks that the caller of a follower learns whether to repeat a membership change.</summary>
[Trait("Tier", "Slow")]
public class ChangeFailureTests
{
    private readonly OperatedCluster _cluster = new(4);

    public ChangeFailureTests() => _cluster.StartReady();

    private SimMember[] Followers => [.. _cluster.Members.Where(m => m != _cluster.Leader)];

    [Fact]
    public void A_lagging_learner_is_a_reason_to_repeat_but_a_voter_is_not()
    {
        var learner = Followers[^1];
        Assert.Equal(ChangeFailure.Refused, Submit(MembershipChange.Promote, learner));
        Assert.Null(Submit(MembershipChange.Voters, [.. _cluster.Members.Where(m => m != learner)]));
        learner.Kill();
        _cluster.Run(2_000_000);
        Assert.Equal(ChangeFailure.Busy, Submit(MembershipChange.Promote, learner));
    }

    [Fact]
    public void A_removal_that_must_move_replicas_is_draining()
    {
        int partition = _cluster.CreateGroup("raft", replicas: 3);
        var holder = Followers.Last(m => m.Member.Groups!.Find(partition) is not null);
        Assert.Equal(ChangeFailure.Draining, Submit(MembershipChange.Remove, holder));
    }

    private ChangeFailure? Submit(MembershipChange change, params SimMember[] members)
    {
        List<ChangeError?> answers = [];
        var follower = Followers[0];
        follower.Member.Changes.Submit(new(change, [.. members.Select(static m => (byte)m.Number)]), answers.Add);
        follower.WakeAfter(1);
        _cluster.Until(() => answers.Count > 0, "the leader answers");
        return Assert.Single(answers)?.Kind;
    }
}
