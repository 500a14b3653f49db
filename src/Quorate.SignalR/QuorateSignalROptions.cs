namespace Quorate.SignalR;

/// <summary>Configures the SignalR backplane.</summary>
public sealed class QuorateSignalROptions
{
    /// <summary>
    /// Gets or sets the beginning of the names that the backplane uses in the cluster. Applications that share a cluster and a hub class
    /// need different prefixes. The default is "signalr".
    /// </summary>
    public string Prefix { get; set; } = "signalr";

    /// <summary>Gets or sets the name of a keyed <see cref="QuorateClient"/> to use instead of the default one.</summary>
    public string? ServiceKey { get; set; }

    /// <summary>
    /// Gets or sets how long a call waits for the server of a connection to confirm a group change or an invocation, up to one day. The
    /// default is 30 seconds.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets or sets how many bytes of messages may wait for one slow connection. Beyond that, it is closed. The default is 32 MiB.
    /// </summary>
    public long MaxQueuedBytes { get; set; } = 32 * 1024 * 1024;
}
