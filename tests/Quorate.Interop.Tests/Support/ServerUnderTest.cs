namespace Quorate.Interop.Tests.Support;

/// <summary>
/// Starts the servers of the tests that use only ZooKeeper's protocol. With QUORATE_INTEROP_ONLY=zookeeper, these tests run against
/// ZooKeeper itself, which verifies the tests.
/// </summary>
internal static class ServerUnderTest
{
    public static bool IsZooKeeper { get; } = Environment.GetEnvironmentVariable("QUORATE_INTEROP_ONLY") == "zookeeper";

    public static Ensemble Start(int count, ClusterOptions options) =>
        IsZooKeeper ? ZooKeeperEnsemble.Start(count, options) : ProcessCluster.Start(count, options);
}
