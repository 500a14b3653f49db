using System.Collections.Concurrent;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Testing;

/// <summary>Creates the groups that the applications on a test cluster declare. Thread-safe.</summary>
internal sealed class TestGroups(QuorateInMemoryCluster cluster)
{
    private readonly ConcurrentDictionary<string, (ConfiguredGroup Group, Lazy<Task> Creation)> _groups = new(
        StringComparer.OrdinalIgnoreCase
    );

    public ConfiguredGroup[] Declared => [.. _groups.Values.Select(static known => known.Group)];

    public Task CreateAsync(IEnumerable<ConfiguredGroup> groups) =>
        Task.WhenAll(groups.Select(group => _groups.GetOrAdd(group.Name, (group, new(() => CreateAsync(group)))).Creation.Value));

    /// <summary>Leaves out the replicas, labels and storage, which describe the machines of the real cluster.</summary>
    private async Task CreateAsync(ConfiguredGroup group)
    {
        var client = cluster.ConnectWithoutFaults();
        await using var disposing = client.ConfigureAwait(false);
        var existing = await client.Groups.ListAsync().ConfigureAwait(false);
        if (existing.Any(other => other.Name.Equals(group.Name, StringComparison.OrdinalIgnoreCase)))
            return;
        var options = new QuorateGroupOptions
        {
            Partitions = group.Partitions ?? GroupRow.DefaultPartitions,
            Protocol = group.Protocol ?? GroupRow.DefaultProtocol,
            PartitionBy = group.IsByKey == true ? QuoratePartitionBy.Key : QuoratePartitionBy.Name,
        };
        await client.Groups.CreateAsync(group.Name, options).ConfigureAwait(false);
    }
}
