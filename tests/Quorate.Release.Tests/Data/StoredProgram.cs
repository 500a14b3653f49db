namespace Quorate.Release.Tests.Data;

/// <summary>Runs the Stored program of a release, compiled with the current client.</summary>
internal static class StoredProgram
{
    /// <summary>Returns the lines that the program prints.</summary>
    /// <param name="key">The <see cref="RecordedCluster.Key"/> of a cluster with a secret.</param>
    public static async Task<string[]> RunAsync(string release, string verb, EmbeddedCluster cluster, string[] groups, string key = "")
    {
        string program = Path.Join(AppContext.BaseDirectory, "stored", EarlierRelease.Named(release).Build);
        using var process = ChildProcess.Start([
            program,
            verb,
            EarlierRelease.ServersForStoredProgram(cluster.ConnectionString) + key,
            .. groups,
        ]);
        await Wait.UntilAsync(() => process.HasExited, seconds: 180, details: process.Tail);
        Assert.True(process.ExitCode == 0, process.Tail());
        return process.Output.TrimEnd('\n').Split('\n');
    }
}
