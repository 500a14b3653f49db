namespace Quorate.Client.Tests.Support;

/// <summary>Creates clients of an in-memory cluster, whose default session of one second can expire on a busy machine.</summary>
internal static class InMemoryClients
{
    /// <summary>Creates a client for a test in which no session is meant to expire. The caller disposes it.</summary>
    public static QuorateClient ConnectWithLongSession(this QuorateInMemoryCluster cluster) =>
        cluster.Connect(configure: static options => options.SessionTimeout = TimeSpan.FromSeconds(30));
}
