using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Sends a member's reports about its replica assignments to the catalog. Each command rewrites the row of a whole group, so the reports
/// about one group share a command (partitions.md §4.2). A pending report is not repeated.
/// </summary>
internal sealed class AssignmentReports(ReplicaId self, RulesMonitor rules, InternalClient client)
{
    private readonly Dictionary<int, long> _commands = []; // the last one for each partition
    private readonly List<(int Partition, ulong Directory, uint Epoch)> _batch = [];
    private GroupOperation _operation;

    public void Add(GroupOperation operation, int partition, ulong directory, uint epoch)
    {
        if (client.IsPending(_commands.GetValueOrDefault(partition)))
            return;
        if (operation != _operation || operation == GroupOperation.Stray || rules.InUse < Since.LargeGroups)
            Flush();
        _operation = operation;
        _batch.Add((partition, directory, epoch));
    }

    /// <summary>Queues the reports that were added since the last call.</summary>
    public void Flush()
    {
        if (!client.IsBusy)
            _commands.Clear();
        if (_batch.Count == 0)
            return;
        long command = client.Enqueue(_operation, Write);
        foreach (var report in _batch)
            _commands[report.Partition] = command;
        _batch.Clear();
    }

    private void Write(ByteWriter w)
    {
        foreach (var (partition, directory, epoch) in _batch)
        {
            w.Int32(partition);
            w.Byte(self.Value);
            w.UInt64(directory);
            if (_operation == GroupOperation.Over)
                w.UInt32(epoch);
        }
    }
}
