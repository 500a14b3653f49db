using Quorate.Client;

namespace Quorate;

/// <summary>Configures where the distributed cache stores its entries, and how long it waits for the cluster.</summary>
public sealed class QuorateCacheOptions
{
    /// <summary>Gets or sets the name of the map that stores the cache entries. The default is "cache".</summary>
    public string Map { get; set; } = "cache";

    /// <summary>Gets or sets the partition group that stores the cache's map. The group must exist. The default is "default".</summary>
    public string Group { get; set; } = "default";

    /// <summary>Gets or sets how long a cache call waits for the cluster before it fails. The default is one second.</summary>
    /// <remarks>
    /// Once the cluster has been unavailable for this long, further calls fail immediately until the cluster is available again.
    /// </remarks>
    public TimeSpan Timeout { get; set; } = BlockingMap.DefaultTimeout;

    /// <summary>Gets or sets the maximum size of all entries in bytes. The default is <see langword="null"/>, for no limit.</summary>
    /// <remarks>
    /// A write evicts older entries until its own fits. An entry counts as its key, its value, the map's name and at most 145 more bytes.
    /// Writing an entry that alone exceeds the limit throws <see cref="InvalidOperationException"/>. In a group that is partitioned by key,
    /// each partition has an equal share of the limit. Set the same limit in all instances of the application.
    /// </remarks>
    public long? SizeLimit { get; set; }
}
