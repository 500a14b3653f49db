namespace Quorate.Runtime.Groups;

internal sealed partial class GroupHost
{
    /// <summary>Returns whether the log and the snapshots of a partition are kept in memory.</summary>
    public bool IsInMemory(Partition partition) => _stores.HasVolatile && !_stores.SurvivesRestart(_stores.StoreOf(partition.Number));

    /// <summary>Gets the bytes by which the logs of the groups at storage level memory exceed their limit.</summary>
    public long ExcessLogBytes => _stores.Memory?.Journal.ExcessBytes ?? 0;
}
