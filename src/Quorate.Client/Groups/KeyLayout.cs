using Quorate.Wire;

namespace Quorate.Client;

/// <summary>The partitions of a group that is partitioned by key (keys.md §4). A group that is created again gets a new layout.</summary>
internal sealed class KeyLayout
{
    private uint _epoch;
    private int _generation;
    private int _routing;

    public KeyLayout(ConnectedClient client, ConnectedGroup group, GroupRow row)
    {
        _epoch = row.Epoch;
        _generation = client.Identity.Generation;
        Partitions = new PartitionClient[row.PartitionCount];
        for (int index = 0; index < Partitions.Length; index++)
            Partitions[index] = new PartitionClient(client, group, GroupRow.FirstSlotOf(index, Partitions.Length), this);
    }

    public PartitionClient[] Partitions { get; }

    /// <summary>Gets whether a partition has ended, so that the group may have been deleted.</summary>
    public bool MayBeOutdated => Array.Exists(Partitions, static partition => partition.Session is { HasEnded: true });

    /// <summary>Gets whether any call of these partitions is being routed through the root.</summary>
    public bool IsRouting => Volatile.Read(ref _routing) != 0;

    public PartitionClient ClientOf(int slot) => Partitions[GroupRow.PartitionOf(slot, Partitions.Length)];

    public void CountRouting(int change) => Interlocked.Add(ref _routing, change);

    /// <summary>
    /// Determines whether the layout is still that of the group. It also continues in a cluster that replaces this one, as follows and
    /// registered entries do, if the keys are placed alike there. Called on the root's thread.
    /// </summary>
    public bool TryContinue(GroupRow row, int generation)
    {
        if (!row.IsByKey || row.PartitionCount != Partitions.Length || (row.Epoch != _epoch && generation == _generation))
            return false;
        _epoch = row.Epoch;
        _generation = generation;
        return true;
    }
}
