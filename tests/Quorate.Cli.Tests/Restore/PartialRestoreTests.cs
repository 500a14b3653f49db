using System.Text.Json;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests, on real processes, a restore or a recovery after which the other members keep their old directories.</summary>
[Trait("Tier", "Slow")]
public sealed class PartialRestoreTests
{
    private static readonly ClusterOptions s_options = new() { ElectionTimeoutMs = 250, TickTime = 150 };

    [Theory, InlineData("restore"), FullData("recover")]
    public Task The_new_member_waits_until_the_old_ones_are_emptied(string command) => CheckAsync(command, TestedCommand.Path);

    /// <summary>Older releases name their cluster only in the text of a refusal.</summary>
    [Theory, NamedRelease("0.2.0"), NewestRelease, Trait("Tier", "Full")]
    public Task Members_of_an_earlier_release_are_recognized(string release) =>
        CheckAsync("restore", EarlierRelease.Named(release).Command);

    private static async Task CheckAsync(string command, string oldProgram)
    {
        await using var cluster = await ProcessCluster.StartAsync(3, s_options with { Program = oldProgram });
        string file = Path.Join(cluster.Directory, "cluster.qbak");
        cluster.Run("map", "put", "settings", "color", "blue").AssertSuccess();
        cluster.Run("backup", file).AssertSuccess();
        foreach (var member in cluster.Members)
            member.Kill();
        var (first, old) = (cluster[0], cluster.Members.Skip(1).ToArray());
        first.Program = TestedCommand.Path;
        if (command == "restore")
            Directory.Delete(first.Data, recursive: true);
        string list = string.Join(',', cluster.Members.Select(static m => $"{m.Id}=127.0.0.1:{m.PeerPort}"));
        string[] arguments = command == "restore" ? [file, "--members", list] : ["--yes"];
        TestedCommand.Run([command, .. arguments, "--data", first.Data]).AssertSuccess();

        foreach (var member in old)
            member.Start();
        foreach (var member in old)
            member.WaitUntilServing();
        first.Start();

        await first.Process.WaitForOutputAsync("empty the data directory of members 2, 3");
        using var http = first.CreateHttpClient();
        await Wait.UntilAsync(async () =>
            Status(first).Output.StartsWith("this member is not serving, and two clusters answer")
            && (await http.GetStringAsync("metrics")).Contains("quorate_cluster_conflict{id=\"1\"} 1")
            && (await http.GetStringAsync("api/overview")).Contains("two-clusters")
        );
        if (oldProgram == TestedCommand.Path)
            Wait.Until(() => Status(old[0]) is { Code: 1, Output: var text } && text.Contains("restored or recovered from this cluster"));
        await Wait.UntilAsync(async () => await UptimeAsync(http) > Amounts.Of(0, 8), "the usual wait of a new cluster has long passed");
        Assert.Null(first.ReadyLine);

        foreach (var member in old)
            member.Kill();
        foreach (var member in old)
        {
            Directory.Delete(member.Data, recursive: true);
            member.Program = TestedCommand.Path;
            member.Start();
        }
        cluster.WaitUntilAllServe();
        Assert.Equal("blue\n", cluster.Run("map", "get", "settings", "color").AssertSuccess());
        Status(first).AssertSuccess();
    }

    private static ProcessResult Status(ClusterMember member) => TestedCommand.Run("status", "--http", member.HttpAddress);

    private static async Task<double> UptimeAsync(HttpClient http)
    {
        using var status = JsonDocument.Parse(await http.GetStringAsync("api/status"));
        return status.RootElement.GetProperty("uptimeSeconds").GetDouble();
    }
}
