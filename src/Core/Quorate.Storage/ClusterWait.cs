namespace Quorate.Storage;

/// <summary>Why a member waits for another cluster, which a restart must not forget (storage.md §6.6).</summary>
internal enum ClusterWait : byte
{
    None = 0,

    /// <summary>It has yielded, and the other cluster's locks may still be valid.</summary>
    Locks = 1,

    /// <summary>It has yielded, because its cluster was formed by members that the other one still counts as its own.</summary>
    Unwanted = 2,
}
