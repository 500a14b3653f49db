namespace Quorate.Kernel;

/// <summary>The position of a partition in a group that is partitioned by key (keys.md §3), or the default in any other group.</summary>
/// <param name="Index">The partition's zero-based index in its group.</param>
/// <param name="Partitions">The number of partitions in the group.</param>
internal readonly record struct KeyShare(int Index, int Partitions)
{
    public bool IsByKey => Partitions > 0;
}
