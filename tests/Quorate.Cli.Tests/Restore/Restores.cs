using Quorate.Backups;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Provides the steps that the tests of restores share.</summary>
internal static class Restores
{
    public static void RestoreSample(ClusterRestore restore)
    {
        using var file = File.OpenRead(SampleData.FirstFormat);
        restore.Run(file);
    }

    public static void AssertStartFails(EmbeddedCluster cluster, QuorateOptions options, string reason) =>
        Assert.Contains(reason, Assert.Throws<QuorateConfigurationException>(() => cluster.Start(options)).Message);
}
