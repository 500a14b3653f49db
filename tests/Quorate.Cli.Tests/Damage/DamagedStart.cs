using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Damage;

/// <summary>Starts a cluster with one damaged file, and judges what the damaged member does (storage.md §2.6).</summary>
internal sealed class DamagedStart(WrittenCluster written, FileDamage? damage) : IAsyncDisposable
{
    /// <summary>The time after which a group whose damage was reported counts as closed. It exceeds the wait for old locks.</summary>
    private static readonly TimeSpan s_closedAfter = TimeSpan.FromSeconds(6);

    private readonly EmbeddedCluster _cluster = new() { Configure = written.Configure };

    private string Data => _cluster.PathOf($"{written.Target}");

    private bool IsReported => _cluster.Log.GetSnapshot().Any(record => record.Level >= LogLevel.Error && Names(record.Message));

    /// <summary>Returns the violations of the rule, of which there should be none.</summary>
    public async Task<string[]> RunAsync()
    {
        QuorateMember member;
        try
        {
            member = Start(written.Target);
        }
        catch (QuorateConfigurationException refusal)
        {
            return Names(refusal.Message) ? [] : [$"the refusal does not name the file: {refusal.Message}"];
        }
        foreach (int id in Enumerable.Range(1, written.Images.Length).Where(id => id != written.Target))
            Start(id);
        if (!await ServesAsync(member))
            return await HasExplainedAsync(member) ? [] : [$"the member neither serves nor names the file: {EndOfLog()}"];
        await using var client = QuorateClient.Create(member.ZooKeeper);
        return [.. (await Task.WhenAll(written.Versions.Keys.Select(group => JudgeAsync(client, group)))).OfType<string>()];
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>A message that advises an empty directory must say what that costs, or how to fill it again.</summary>
    private bool Names(string message) =>
        damage?.IsNamedIn(message, Data) == true
        && (
            !message.Contains("empty ", StringComparison.OrdinalIgnoreCase)
            || Array.Exists(["lose all data", "only copy", "` again"], (string cost) => message.Contains(cost))
        );

    private string EndOfLog() => string.Join(" | ", _cluster.Log.Messages().TakeLast(3));

    private QuorateMember Start(int id)
    {
        var options = _cluster.Options($"{id}", written.Joins ? new QuorateOptions().Id : id, written.Members);
        written.Images[id - 1]?.WriteTo(options.Data);
        if (id == written.Target)
            damage?.Apply(options.Data);
        return _cluster.Start(options);
    }

    private async Task<bool> ServesAsync(QuorateMember member)
    {
        var watch = Stopwatch.StartNew();
        await Wait.UntilAsync(
            async () =>
                member.IsServing
                || member.Ended.IsCompleted
                || watch.Elapsed > Wait.Timeout
                || (watch.Elapsed > s_closedAfter && await HasExplainedAsync(member)),
            seconds: 2 * Wait.Seconds
        );
        return member.IsServing;
    }

    /// <summary>An instance without its identity is a candidate that knows its cluster, and asks for an operator (joining.md §3.1).</summary>
    private async Task<bool> HasExplainedAsync(QuorateMember member) =>
        member.Ended.IsCompleted
            ? Names((await member.Ended)?.Message ?? "")
            : IsReported
                || (
                    written.Joins
                    && damage is { Name: "disk/identity", Kind: DamageKind.Delete }
                    && await member.StatusAsync() is { Level: "error" }
                );

    private async Task<string?> JudgeAsync(QuorateClient client, string group)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < (IsReported ? s_closedAfter : Wait.Timeout / 2); await Task.Delay(100))
        {
            using var timeout = new CancellationTokenSource(s_closedAfter / 2);
            try
            {
                return await CheckAsync(client, group, timeout.Token) is { } wrong ? $"group {group} {wrong}" : null;
            }
            catch (Exception unavailable) when (unavailable is QuorateException or OperationCanceledException)
            {
                continue;
            }
        }
        return IsReported ? null : $"group {group} does not serve, and no error names the file";
    }

    private async Task<string?> CheckAsync(QuorateClient client, string group, CancellationToken timeout)
    {
        if (group == WrittenCluster.Gossip)
            return await client.GetGossip(group).GetCounter("count").GetAsync(timeout) == written.Values.Length ? null : "is empty";
        string[] values = await WrittenCluster.MapOf(client, group).ReadAllAsync(timeout).Select(static e => e.Value).ToArrayAsync(timeout);
        long version = await client.GetGroup(group).GetMap<int, string>("later").SetAsync(0, "", timeout);

        // A group at level mapped does not wait for an operator. It restarts empty when its only store is lost (partitions.md §4.6).
        bool mayBeEmpty = group == WrittenCluster.Mapped && IsReported && !written.IsRestored;
        if (!values.SequenceEqual(written.Values) && !(mayBeEmpty && values.Length == 0))
            return $"serves [{string.Join(", ", values)}]";
        return version > written.Versions[group] ? null : $"issues version {version} after {written.Versions[group]}";
    }
}
