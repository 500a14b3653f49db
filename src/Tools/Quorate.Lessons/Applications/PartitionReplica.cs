using Quorate.Lessons.Adapters;
using Quorate.Lessons.Runs;
using Quorate.Primitives;
using Quorate.Runtime;
using Quorate.Simulation.Served;

namespace Quorate.Lessons.Applications;

/// <summary>Shows one member's replica of one partition: its role, and the keys that it has applied last.</summary>
internal sealed class PartitionReplica(SimulatedCluster simulation, SimMember member, int partition, string label)
    : MemberParticipant(simulation, $"{label}/n{member.Number}", member)
{
    private const int ShownKeys = 3;

    public override string Group => label;

    public int Partition => partition;
    public bool IsServing => Replica is { Sessions.Serving: true };
    public bool IsLeader => Replica is { Status.Role: Role.Leader };

    private Partition? Replica => IsUp ? Host.Member.Groups?.Find(partition) : null;

    protected override MemberState DescribeRunning()
    {
        if (Replica is not { } replica)
            return new("replica", Tone.Neutral, [], []);
        var entries = LessonMap.EntriesIn(((PartitionStateMachine)replica.Sessions.Machine).Store);
        var keys = entries.OrderBy(static entry => entry.Version).TakeLast(ShownKeys).Select(static entry => entry.Key);
        var (role, tone, fields) = Roles.Describe(replica.Status.Role, ("keys", string.Join(' ', keys.DefaultIfEmpty(Field.None))));
        return new(role, tone, fields, []);
    }

    public override void Crash()
    {
        base.Crash();
        World.Cluster.Report("replicasDown", Tone.Warning, $"n{Host.Number}");
    }
}
