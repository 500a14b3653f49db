using Quorate.Wire;

namespace Quorate.Runtime.Health;

/// <summary>
/// Notices partitions in memory or in mapped files that lost their data (partitions.md §4.6). Such a partition starts again empty and
/// then looks healthy, so the loss is counted and remembered for a while.
/// </summary>
internal sealed class EmptiedPartitions(IEventLog eventLog)
{
    /// <summary>How long the warning remains after the lost partition was replaced by an empty one.</summary>
    public const long WarningMicros = 600_000_000;

    private readonly SortedDictionary<int, (string Group, uint Epoch, long Until)> _recent = [];

    /// <summary>Gets the number of losses that this member has seen since it started.</summary>
    public long Count { get; private set; }

    /// <summary>Gets the partitions of a group that lost their data recently.</summary>
    public int[] Of(GroupRow group) =>
        [.. _recent.Where(e => (e.Value.Group, e.Value.Epoch) == (group.Name, group.Epoch)).Select(static e => e.Key)];

    /// <summary>Looks for losses. A lost partition stays in the catalog for a session timeout, so periodic calls see it.</summary>
    public void Observe(Instant now, IReadOnlyList<GroupRow> groups)
    {
        for (int g = 0; g < groups.Count; g++)
        {
            if (groups[g] is not { State: GroupState.Listed, IsVolatile: true } group)
                continue;
            for (int p = 0; p < group.Partitions.Count; p++)
                if (group.Partitions[p].State == GroupState.Leaving)
                    Remember(now, group, group.Partitions[p].Number);
        }
        if (_recent.Count > 0)
            Expire(now);
    }

    private void Remember(Instant now, GroupRow group, int partition)
    {
        if (!_recent.ContainsKey(partition))
        {
            Count++;
            eventLog.Log(
                LogEvent.PartitionEmptied,
                Severity.Warning,
                $"group {group.Name}, partition {partition}: the data is lost, because too many of "
                    + $"the partition's members restarted at once (storage {group.Storage}). The partition restarts empty"
            );
        }
        _recent[partition] = (group.Name, group.Epoch, now.Micros + WarningMicros);
    }

    private void Expire(Instant now)
    {
        foreach (var expired in _recent.Where(e => now.Micros >= e.Value.Until).ToArray())
            _recent.Remove(expired.Key);
    }
}
