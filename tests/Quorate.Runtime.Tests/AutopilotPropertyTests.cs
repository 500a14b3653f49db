using CsCheck;
using Quorate.Runtime.Joining;

namespace Quorate.Runtime.Tests;

/// <summary>Checks the invariants of joining.md §1 on generated clusters whose healthy voters are a quorum.</summary>
public class AutopilotPropertyTests
{
    private const int Iterations = 20_000;

    private static readonly Gen<bool> s_rarely = Gen.Int[0, 4].Select(static n => n == 0);

    private static readonly Gen<ObservedMember> s_member =
        from votes in Gen.Bool
        from condition in Gen.OneOf(Gen.Const(MemberCondition.Healthy), Gen.Enum<MemberCondition>())
        from isDeparting in s_rarely
        from isStopping in s_rarely
        from holdsData in Gen.Bool
        from acceptsReplicas in Gen.Bool
        from zone in Gen.OneOfConst("", "a", "b", "c")
        select new ObservedMember(default, votes, condition)
        {
            IsDeparting = isDeparting,
            IsStopping = isStopping,
            HoldsData = holdsData,
            AcceptsReplicas = acceptsReplicas,
            Zone = zone,
        };

    private static readonly Gen<Cluster> s_cluster = (
        from members in s_member.Array[1, Limits.MaxVoters]
        from leader in Gen.Int[0, members.Length - 1]
        from target in Gen.Int[1, VoterTarget.Max]
        from seconds in Gen.Int[0, 25]
        select new Cluster([.. members.Select((m, i) => Place(m, i, leader))], target, seconds)
    ).Where(static cluster => cluster.HasQuorum);

    [Fact]
    public void The_healthy_voters_remain_a_quorum_after_a_demotion() =>
        CheckSteps(s_cluster, AutopilotAction.Demote, static (cluster, subject) => cluster.Demote(subject).HasQuorum);

    [Fact]
    public void A_failure_lowers_the_voters_only_to_the_target_or_to_an_odd_number_or_before_a_promotion() =>
        CheckSteps(
            s_cluster.Select(static cluster => cluster.With(static m => m with { IsDeparting = false })),
            AutopilotAction.Demote,
            static (cluster, subject) =>
                cluster.Voters > cluster.Target
                || cluster.Voters % 2 == 0
                || cluster.Demote(subject).Next().Action == AutopilotAction.Promote
        );

    [Fact]
    public void No_member_is_removed_while_it_holds_data_or_a_vote() =>
        CheckSteps(s_cluster, AutopilotAction.Remove, static (_, subject) => subject is { HoldsData: false, Votes: false });

    private static void CheckSteps(Gen<Cluster> clusters, AutopilotAction action, Func<Cluster, ObservedMember, bool> holds)
    {
        int checkedSteps = 0;
        clusters.Sample(Holds, iter: Iterations, threads: 1);
        Assert.True(checkedSteps >= Iterations / 100, $"Only {checkedSteps} clusters led to the step {action}.");

        bool Holds(Cluster cluster)
        {
            var step = cluster.Next();
            if (step.Action != action)
                return true;
            checkedSteps++;
            return holds(cluster, cluster.Members.Single(m => m.Id == step.Member));
        }
    }

    private static ObservedMember Place(ObservedMember member, int index, int leader)
    {
        var placed = member with { Id = new ReplicaId((byte)(index + 1)) };
        return index == leader ? placed with { IsLeader = true, Votes = true, Condition = MemberCondition.Healthy } : placed;
    }

    private sealed record Cluster(ObservedMember[] Members, int Target, int DepartureSeconds)
    {
        public int Voters => Members.Count(static m => m.Votes);

        public bool HasQuorum => 2 * Members.Count(static m => m.Votes && m.IsHealthy) > Voters;

        public AutopilotStep Next() =>
            new Autopilot(Members, Target) { DepartureMicros = DepartureSeconds * 1_000_000L, LeaveTimeoutMicros = 25_000_000 }.Next();

        public Cluster With(Func<ObservedMember, ObservedMember> change) => this with { Members = [.. Members.Select(change)] };

        public Cluster Demote(ObservedMember voter) => With(m => m == voter ? m with { Votes = false } : m);

        public override string ToString() =>
            $"target {Target}, {DepartureSeconds} s, {Next()}\n{string.Join('\n', Members.AsEnumerable())}";
    }
}
