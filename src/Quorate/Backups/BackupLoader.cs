using Quorate.Client;
using Quorate.Primitives;
using Quorate.Primitives.Convergent;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Typed;
using Quorate.Wire;

namespace Quorate.Backups;

/// <summary>
/// Rebuilds the states in a backup one at a time, and checks them against their digests and the catalog (backup-format.md §3). It throws
/// <see cref="InvalidDataException"/> if the backup cannot be restored.
/// </summary>
internal sealed class BackupLoader
{
    private readonly BackupReader _reader;
    private readonly SortedDictionary<int, (GroupRow Group, GroupPartition Row)> _missing = [];

    /// <summary>Reads the header and the root.</summary>
    public BackupLoader(Stream input)
    {
        _reader = new BackupReader(input);
        if (GroupProtocol.Find(Header.Protocol, new AgreementOptions()) is null)
            throw Unusable($"this version cannot restore a cluster of the protocol {Header.Protocol}");
        _reader.Read();
        while (Root is null)
        {
            if (_reader.Partition != 0)
                throw Unusable("it does not begin with the root partition");
            Root = Load(new PartitionStateMachine(views: CatalogedViews.Instance), firstEpoch: 0)!;
        }
        Groups = new CatalogView(MachineOf(Root).Store).Groups;
        foreach (var group in Groups)
        foreach (
            var row in group.Partitions.Where(p => p.StateIn(group) == GroupState.Listed && !Header.MissingPartitions.Contains(p.Number))
        )
            _missing.Add(row.Number, (group, row));
    }

    public BackupHeader Header => _reader.Header;

    public long BytesRead => _reader.BytesRead;

    public OfflineReplica Root { get; }

    /// <summary>Gets the groups as the backup has them. Changes to <see cref="Root"/> do not affect this list.</summary>
    public IReadOnlyList<GroupRow> Groups { get; }

    public static PartitionStateMachine MachineOf(OfflineReplica replica) => (PartitionStateMachine)replica.Sessions.Machine;

    /// <summary>Reads the rest of the file, and passes each complete partition and gossip group to a callback.</summary>
    public void ReadGroups(Action<GroupRow, GroupPartition, OfflineReplica> onPartition, Action<GroupRow, ConvergentState> onGossip)
    {
        while (_reader.Kind == BackupRecord.BeginPartition)
            ReadPartition(onPartition);
        if (_missing.Count > 0)
            throw Unusable($"it lacks partition {_missing.Keys.First()} of group {_missing.Values.First().Group.Name}");
        var gossip = Groups
            .Where(static g => g is { Protocol: GroupRow.Gossip, State: GroupState.Listed })
            .ToDictionary(static g => g.Name, StringComparer.OrdinalIgnoreCase);
        while (_reader.Kind == BackupRecord.GossipChunk)
        {
            if (!gossip.Remove(_reader.Group, out var group))
                throw Unusable($"gossip group {_reader.Group} is unknown or appears twice");
            onGossip(group, LoadGossip(_reader.Group));
        }
        if (gossip.Count > 0)
            throw Unusable($"it lacks gossip group {gossip.Keys.First()}");
    }

    private void ReadPartition(Action<GroupRow, GroupPartition, OfflineReplica> onPartition)
    {
        int number = _reader.Partition;
        if (!_missing.TryGetValue(number, out var listed))
            throw Unusable($"partition {number} is unknown or appears twice");
        if (Load(new PartitionStateMachine(), listed.Group.EpochOf(listed.Row)) is not { } replica)
            return;
        _missing.Remove(number);
        onPartition(listed.Group, listed.Row, replica);
    }

    /// <summary>Reads the partition that begins at the current record. Returns null if the writer has discarded it.</summary>
    private OfflineReplica? Load(PartitionStateMachine machine, uint firstEpoch)
    {
        var replica = OfflineReplica.Create(_reader.Partition, machine, firstEpoch);
        replica.BeginRestore();
        bool isValid = true;
        while (_reader.Read() && _reader.Kind == BackupRecord.Slice)
            isValid = isValid && replica.RestoreSlice(_reader.Content.Span);
        if (_reader.Kind != BackupRecord.EndPartition)
            return null;
        if (machine.Store.Level > RulesLevel.Latest)
            throw Unusable($"partition {replica.Number} was written by a newer version");
        if (!isValid || !replica.EndRestore(_reader.Snapshot))
            throw Unusable($"partition {replica.Number} does not reproduce the state that it was taken from");
        _reader.Read();
        return replica;
    }

    private ConvergentState LoadGossip(string group)
    {
        var state = new ConvergentState(replica: 0);
        var snapshot = new GossipSnapshot(state);
        do
        {
            if (!snapshot.Merge(_reader.Content.Span))
                throw Unusable($"gossip group {group} is malformed");
        } while (_reader.Read() && _reader.Group == group);
        return snapshot.Complete() ? state : throw Unusable($"gossip group {group} is incomplete");
    }

    private static InvalidDataException Unusable(string reason) => new($"the backup is unusable: {reason}. Use another backup");
}
