using Orleans.Storage;

namespace Orleans.Configuration;

/// <summary>Specifies the cluster and the group in which an Orleans provider stores its data.</summary>
/// <remarks>By default, a provider uses the application's <c>QuorateClient</c>, or otherwise <c>ConnectionStrings:quorate</c>.</remarks>
public abstract class QuorateProviderOptions
{
    /// <summary>Gets or sets the name of a keyed client. If none is registered, it is the name of a connection string.</summary>
    public string? ServiceKey { get; set; }

    /// <summary>Gets or sets a connection string, with which the provider creates a client. It takes precedence over the service key.</summary>
    [Redact]
    public string? ConnectionString { get; set; }

    /// <summary>Gets or sets the partition group, which must exist. The default is "default".</summary>
    public string Group { get; set; } = "default";

    /// <summary>Gets or sets the time limit of each request to the cluster, up to one day. The default is 20 seconds.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(20);
}

/// <summary>Configures the membership table, and the list of gateways.</summary>
public sealed class QuorateClusteringOptions : QuorateProviderOptions
{
    /// <summary>Gets or sets how long a starting silo or client waits for the Quorate cluster. The default is five minutes.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Gets or sets whether each <c>ServiceId</c> has a membership table and a directory of its own, as with Redis. By default, all silos
    /// with one <c>ClusterId</c> form a cluster. A service's silos and clients need the same value, so stop its silos before you change it.
    /// </summary>
    public bool SeparateByServiceId { get; set; }

    /// <summary>Gets or sets whether silos with different <c>ServiceId</c>s may form one cluster without reporting an error.</summary>
    public bool AllowMixedServiceIds { get; set; }
}

/// <summary>Configures the reminder table.</summary>
public sealed class QuorateReminderTableOptions : QuorateProviderOptions;

/// <summary>Configures a grain directory.</summary>
public sealed class QuorateGrainDirectoryOptions : QuorateProviderOptions
{
    /// <summary>
    /// Gets or sets whether each <c>ServiceId</c> has a directory of its own. Set it if another provider does the clustering, and stop the
    /// silos before you change it. With Quorate's clustering, <see cref="QuorateClusteringOptions.SeparateByServiceId"/> implies it.
    /// </summary>
    public bool SeparateByServiceId { get; set; }
}

/// <summary>Configures a grain storage provider.</summary>
public sealed class QuorateStorageOptions : QuorateProviderOptions, IStorageProviderSerializerOptions
{
    /// <summary>Gets or sets the serializer of grain state. The default is the silo's <see cref="IGrainStorageSerializer"/>.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;
}
