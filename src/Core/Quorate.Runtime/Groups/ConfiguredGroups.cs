using System.Globalization;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Creates the missing groups that the settings list, while this member leads the root. Existing groups are never changed or deleted,
/// because other members may have different settings.
/// </summary>
internal sealed class ConfiguredGroups(IReadOnlyList<ConfiguredGroup> wanted, ICatalog catalog, InternalClient client, IEventLog eventLog)
{
    /// <summary>The delay before a creation that had no effect is repeated.</summary>
    private const long RetryMicros = 5_000_000;

    private readonly long[] _askedAt = new long[wanted.Count];
    private readonly bool[] _compared = new bool[wanted.Count];
    private string? _waits;

    public bool IsEmpty => wanted.Count == 0;

    /// <summary>Creates the next missing group. Returns true if a command was queued.</summary>
    /// <param name="whyNot">Returns why a group cannot be created yet, or <see langword="null"/>.</param>
    public bool Poll(Instant now, Func<ConfiguredGroup, string?> whyNot)
    {
        for (int i = 0; i < wanted.Count; i++)
        {
            var group = wanted[i];
            if (catalog.Groups.FirstOrDefault(g => g.Name.Equals(group.Name, StringComparison.OrdinalIgnoreCase)) is { } present)
            {
                if (_compared[i] || present.State == GroupState.Leaving)
                    continue;
                _compared[i] = true;
                if (Difference(group, present) is { } other)
                    eventLog.Log(LogEvent.Setting, Severity.Warning, other);
            }
            else if (now.Micros - _askedAt[i] >= RetryMicros || _askedAt[i] == 0)
            {
                if (!MayCreate(group, whyNot(group)))
                    return false;
                _askedAt[i] = now.Micros;
                Create(group);
                return true;
            }
        }
        return false;
    }

    private bool MayCreate(ConfiguredGroup group, string? whyNot)
    {
        if (whyNot is not null && whyNot != _waits)
            eventLog.Log(LogEvent.Setting, Severity.Info, $"groups: the group \"{group.Name}\" cannot be created yet: {whyNot}");
        _waits = whyNot;
        return whyNot is null;
    }

    private void Create(ConfiguredGroup group)
    {
        eventLog.Log(LogEvent.Setting, Severity.Info, $"groups: creating the group \"{group.Name}\", which is listed in the settings");
        client.Enqueue(GroupOperation.Create, w =>
        {
            w.Text(group.Name);
            w.Text(group.Protocol ?? GroupRow.DefaultProtocol);
            w.Int32(group.Partitions ?? GroupRow.DefaultPartitions);
            w.Int32(group.Replicas ?? 0);
            w.Text(group.Storage ?? GroupRow.Disk);
            w.Bool(false); // the settings cannot request asynchronous replication
            GroupRow.WriteOptions(w, group.Labels, group.IsByKey == true);
        });
    }

    /// <summary>Describes how a group differs from the settings, or returns <see langword="null"/>.</summary>
    private static string? Difference(ConfiguredGroup wanted, GroupRow present)
    {
        var differs = new List<string>();
        if (wanted.Partitions is { } partitions && partitions != present.PartitionCount)
            differs.Add(string.Create(CultureInfo.InvariantCulture, $"{present.PartitionCount} partitions instead of {partitions}"));
        if (wanted.Replicas is > 0 and { } replicas && replicas != present.Replicas)
            differs.Add($"{(present.Replicas == 0 ? "the default number of" : present.Replicas)} replicas instead of {replicas}");
        if (wanted.Protocol is { } protocol && protocol != present.Protocol)
            differs.Add($"the protocol {present.Protocol} instead of {protocol}");
        if (wanted.Storage is { } storage && storage != present.Storage)
            differs.Add($"the storage level {present.Storage} instead of {storage}");
        if (wanted.IsByKey is { } isByKey && isByKey != present.IsByKey)
            differs.Add(isByKey ? "partitioning by name instead of by key" : "partitioning by key instead of by name");
        if (wanted.MemoryBudget is not null && present.Protocol == GroupRow.Gossip)
            differs.Add("the protocol gossip, which ignores a memoryBudget of its own");
        if (wanted.Labels.Count > 0 && !wanted.Labels.SequenceEqual(present.Labels))
            differs.Add(
                $"{(present.Labels.Count == 0 ? "no labels" : Labels.Text(present.Labels))} instead of {Labels.Text(wanted.Labels)}"
            );
        return differs.Count == 0
            ? null
            : $"groups: the group \"{present.Name}\" exists with {string.Join(", with ", differs)}. The group differs from the "
                + "settings and is left unchanged";
    }
}
