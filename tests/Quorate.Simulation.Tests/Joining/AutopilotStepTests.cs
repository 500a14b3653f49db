using Quorate.Runtime.Joining;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests the autopilot's choice of steps, without a cluster (joining.md §5).</summary>
public class AutopilotStepTests
{
    private static readonly ObservedMember s_leader = new(new(1), Votes: true, MemberCondition.Healthy) { IsLeader = true };

    private static readonly ObservedMember[] s_kinds =
    [
        new(default, Votes: true, MemberCondition.Healthy),
        new(default, Votes: true, MemberCondition.Healthy) { IsDeparting = true },
        new(default, Votes: true, MemberCondition.Behind),
        new(default, Votes: true, MemberCondition.Away),
        new(default, Votes: true, MemberCondition.Lost),
        new(default, Votes: false, MemberCondition.Healthy),
    ];

    [Theory, InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(Limits.MaxVoters)]
    public void From_every_state_the_steps_keep_a_quorum_and_leave_no_vote_to_move(int target)
    {
        foreach (var others in Combinations(count: target + 1, firstKind: 0))
        {
            ObservedMember[] members = [s_leader, .. others.Select(static (m, i) => m with { Id = new((byte)(i + 2)) })];
            if (HasQuorum(members, without: default) && members.Count(static m => m.Votes) <= Limits.MaxVoters)
                MoveVotes(members, target);
        }
    }

    [
        Theory,
        InlineData(true, 14_999, true),
        InlineData(true, 15_000, false),
        InlineData(false, 4_999, true),
        InlineData(false, 5_000, false)
    ]
    public void A_departure_waits_longer_for_a_successor_that_is_catching_up(bool isLinked, long millis, bool waits)
    {
        ObservedMember[] members =
        [
            s_leader,
            new(new(2), Votes: true, MemberCondition.Healthy),
            new(new(3), Votes: true, MemberCondition.Healthy) { IsDeparting = true },
            new(new(4), Votes: false, isLinked ? MemberCondition.Behind : MemberCondition.Absent),
        ];

        var step = new Autopilot(members, 3) { DepartureMicros = millis * 1_000, LeaveTimeoutMicros = 25_000_000 }.Next();

        Assert.Equal(waits ? AutopilotAction.None : AutopilotAction.Demote, step.Action);
    }

    private static void MoveVotes(ObservedMember[] members, int target)
    {
        for (
            int steps = 0;
            new Autopilot(members, target).Next() is { Action: AutopilotAction.Promote or AutopilotAction.Demote } step;
            steps++
        )
        {
            bool wasAlone = members.Count(static m => m.Votes) == 1;
            int index = step.Member.Value - 1;
            members[index] = members[index] with { Votes = step.Action == AutopilotAction.Promote };
            Assert.True(wasAlone || HasQuorum(members, without: step.Member));
            Assert.InRange(members.Count(static m => m.Votes), 1, Limits.MaxVoters);
            Assert.InRange(steps, 0, 2 * members.Length);
        }
        Assert.False(new Autopilot(members, target).HasVotesToMove);
    }

    private static bool HasQuorum(ObservedMember[] members, ReplicaId without) =>
        2 * members.Count(m => m is { Votes: true, IsHealthy: true } && m.Id != without) > members.Count(static m => m.Votes);

    /// <summary>Lists all multisets of up to this many members.</summary>
    private static IEnumerable<ObservedMember[]> Combinations(int count, int firstKind)
    {
        yield return [];
        for (int kind = firstKind; count > 0 && kind < s_kinds.Length; kind++)
            foreach (var rest in Combinations(count - 1, kind))
                yield return [s_kinds[kind], .. rest];
    }
}
