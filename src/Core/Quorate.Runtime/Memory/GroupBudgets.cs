using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Memory;

/// <summary>
/// Measures this member's replicas of each group that has its own memory budget, and exchanges with the other members which of those
/// budgets are used up (sessions.md §4.5).
/// </summary>
internal sealed class GroupBudgets(IReadOnlyList<ConfiguredGroup> configured, SessionHost root, PeerFacts facts, IEventLog eventLog)
{
    private readonly ConfiguredGroup[] _limited = [.. configured.Where(static g => g.MemoryBudget is not null)];

    /// <summary>The groups whose budget is used up, by member id. An entry is <see langword="null"/> if there are none.</summary>
    private readonly string[]?[] _full = new string[256][];
    private int _fullMembers;

    public bool IsAnyFull => _fullMembers > 0;

    /// <summary>Finds a reachable replica at which the group's budget is used up. Returns none if there is no such replica.</summary>
    public ReplicaId FullReplica(string group, ClusterConfiguration replicas)
    {
        if (IsAnyFull)
            foreach (var replica in replicas.Members)
                if (IsFull(replica.Id, group))
                    return replica.Id;
        return ReplicaId.None;
    }

    public IEnumerable<string> Warnings() =>
        root
            .Configuration.Members.SelectMany(m => _full[m.Id.Value] ?? [])
            .Distinct()
            .Select(static group => $"the memory budget of group {group} is used up: writes that add data to it are refused");

    public void OnReport(ReplicaId id, string[] fullGroups)
    {
        _fullMembers += (fullGroups.Length > 0 ? 1 : 0) - (_full[id.Value] is null ? 0 : 1);
        _full[id.Value] = fullGroups.Length > 0 ? fullGroups : null;
    }

    public void OnMeasured(IReadOnlyList<Partition> partitions)
    {
        foreach (var group in _limited)
        {
            long used = 0;
            for (int i = 0; i < partitions.Count; i++)
                if (IsSame(partitions[i].Sessions.Group, group.Name))
                    used += partitions[i].Measured?.Live ?? 0;
            bool wasFull = IsFull(root.Self, group.Name);
            if (MemoryGauge.Reaches(used, group.MemoryBudget!.Value, wasFull) != wasFull)
                Change(group, used, isFull: !wasFull);
        }
    }

    private static bool IsSame(string group, string other) => group.Equals(other, StringComparison.OrdinalIgnoreCase);

    private bool IsFull(ReplicaId id, string group)
    {
        foreach (string full in _full[id.Value] ?? [])
            if (IsSame(full, group))
                return true;
        return false;
    }

    private void Change(ConfiguredGroup group, long used, bool isFull)
    {
        var self = root.Self;
        string[] full = [.. _limited.Where(g => g == group ? isFull : IsFull(self, g.Name)).Select(static g => g.Name)];
        OnReport(self, full);
        facts.AnnounceFullGroups(full);
        eventLog.Log(
            isFull ? LogEvent.NoMemory : LogEvent.MemoryAgain,
            isFull ? Severity.Warning : Severity.Info,
            $"group {group.Name} uses {MemoryLimits.Text(used)} of its memory budget of {MemoryLimits.Text(group.MemoryBudget!.Value)}: "
                + $"writes that add data to it are {(isFull ? "refused" : "accepted again")}"
        );
    }
}
