namespace Quorate.Contract.Tests.Support;

/// <summary>Starts clusters and clients with session timeouts that a loaded machine does not reach.</summary>
internal static class ContractCluster
{
    /// <summary>Starts the members and waits until all of them serve.</summary>
    /// <param name="count">The number of members.</param>
    /// <param name="settings">Settings in the form NAME=VALUE.</param>
    public static ProcessCluster Start(int count, params string[] settings) =>
        ProcessCluster.Start(count, ["maxSessionTimeout=2min", .. settings]);

    /// <summary>Creates a client with a session timeout of one minute. The caller disposes it.</summary>
    public static QuorateClient Connect(this ProcessCluster cluster, Action<QuorateClientOptions>? configure = null)
    {
        var options = new QuorateClientOptions { ConnectionString = cluster.Servers, SessionTimeout = TimeSpan.FromMinutes(1) };
        configure?.Invoke(options);
        return QuorateClient.Create(options);
    }
}
