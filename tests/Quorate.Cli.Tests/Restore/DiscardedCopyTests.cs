using System.Net.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests <c>quorate recover --join</c> with a backup or no data, although a copy has survived (joining.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class DiscardedCopyTests : RunningInstances
{
    public DiscardedCopyTests() => _secret = "";

    [Theory, InlineData("backup", "orders"), FullData("empty", "default")]
    public async Task The_new_cluster_waits_for_a_lease_that_only_the_log_of_a_restarted_copy_shows(string source, string group)
    {
        string backup = _cluster.PathOf("night.qbak");
        var voter = await StartReadyAsync(0, static o => o.HttpChanges = "anyone");
        var survivor = await StartReadyAsync(1);
        CreateGroup(voter, "orders", "--replicas", "2");
        TestedCommand.Run("backup", backup, "--servers", voter.ZooKeeper).AssertSuccess();
        await PostAsync(voter, $"/api/locks/job?lease=600s&group={group}");
        await WriteAsync(survivor, group); // the survivor then has the lease
        await LoseAsync(voter, survivor);
        await survivor.StopAsync();
        Start(1);

        Recover(["--use", source, .. source == "backup" ? new[] { "--backup", backup } : [], "--gone", _peers[0], "--yes"]).AssertSuccess();

        string? FindWait() => _cluster.Log.Messages().FirstOrDefault(static line => line.Contains("clients are refused for"));
        await _cluster.WaitUntilAsync(() => FindWait() is not null);
        Assert.Matches(@"refused for 60\d s", FindWait());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_printed_steps_bring_back_a_discarded_copy_with_higher_tokens()
    {
        void Share(QuorateOptions o) => o.BackupDirectory = _cluster.PathOf("backups");
        var voter = await StartReadyAsync(0, Share);
        var survivor = await StartReadyAsync(1, Share);
        await WriteAsync(survivor);
        await LoseAsync(voter, survivor);

        string output = Recover("--use", "empty", "--gone", _peers[0], "--yes").AssertSuccess();

        Assert.Contains("NOT USED", output);
        await _cluster.WaitUntilReadyAsync(survivor);
        long token = await WriteAsync(survivor);
        await survivor.StopAsync();
        string[] move = LineOf(output, "mv");
        File.Move(move[1], move[2], overwrite: true);
        TestedCommand.Run([.. LineOf(output, "quorate recover")[1..^1], $"{token}", "--yes"]).AssertSuccess();
        var recovered = await StartReadyAsync(1, Share);
        await recovered.ResumeAutopilotAsync();
        await AssertDataAsync(await StartReadyAsync(2, Share), 1, token);
    }

    private static async Task PostAsync(QuorateMember member, string path)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapQuorate(member, "");
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };
        (await http.PostAsync(path, null)).EnsureSuccessStatusCode();
    }
}
