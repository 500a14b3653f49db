namespace Quorate.Runtime.Groups;

internal sealed partial class GroupHost
{
    /// <summary>Returns whether the log and the snapshots of a partition are kept in memory.</summary>
    public bool IsInMemory(Partition partition) => _levels.HasForgetful && !_levels.Keeps(_levels.StoreOf(partition.Number));
}
