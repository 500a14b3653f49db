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
}
