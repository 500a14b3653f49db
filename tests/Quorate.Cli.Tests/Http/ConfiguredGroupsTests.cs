using System.Text.RegularExpressions;
using Quorate.Cli.Operate;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Http;

/// <summary>Tests groups that are configured in the settings, and the status of their partitions.</summary>
[Trait("Tier", "Slow")]
public class ConfiguredGroupsTests
{
    [Fact]
    public async Task Configured_groups_are_created_and_members_report_their_partitions()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3, options =>
        {
            options.Storage = "memory";
            options.Groups = $"Orders={options.Id + 1}:replicas=2:label=disk=ssd"; // the members disagree
            options.Labels = options.Id < 3 ? "disk=ssd" : "";
        });
        var seen = new List<GroupStatus>();
        for (int i = 0; i < 3; i++)
        {
            var status = await cluster.WaitForStatusAsync(i + 1, s => s.Groups is [{ State: "serving", Silent: 0 }] && s.Level == "ok");
            Assert.Equal(("Orders", "raft", ""), (status.Groups[0].Name, status.Groups[0].Protocol, status.Groups[0].Trouble));
            seen.Add(status.Groups[0]);
        }
        int partitions = seen[0].Partitions;
        Assert.All(seen, g => Assert.Equal(partitions, g.Partitions));
        Assert.Equal([partitions, partitions, 0], seen.Select(static g => g.Held));
        Assert.Equal(
            ["Orders", "serving", $"{partitions}", $"{seen[0].Held}", $"{seen[0].Led}", "20 MB", ""],
            StatusText.Row(seen[0] with { DataBytes = 20_000_000 })
        );
        Assert.Equal("degraded", StatusText.Row(seen[0] with { Partitions = 2, Unavailable = 1 })[1]);
        Assert.Equal("unavailable", StatusText.Row(seen[0] with { Partitions = 2, Unavailable = 2 })[1]);

        int holder = seen.FindIndex(g => g.Held > 0);
        await cluster.WaitUntilAsync(() =>
            Lines(holder, "quorate_partition_serving") is { Length: > 0 } lines
            && lines.Length == seen[holder].Held
            && lines.All(line => Regex.IsMatch(line, "group=\"Orders\",partition=\"[0-9]+\"} 1$"))
        );
        await cluster.WaitUntilAsync(() => Lines(holder, "quorate_groups_troubled")[0].EndsWith(" 0", StringComparison.Ordinal));

        // The next leader has other settings. It logs the difference, and changes nothing.
        int leader = (await cluster.WaitForStatusAsync(1, s => s.Leader > 0)).Leader;
        await cluster[leader].DisposeAsync();
        int left = leader % 3;
        await cluster.WaitUntilAsync(() =>
            cluster.Log.Messages().Any(line => line.EndsWith("is left unchanged", StringComparison.Ordinal))
        );
        string other = $"groups: the group \"Orders\" exists with {partitions} partitions instead of ";
        Assert.Contains(cluster.Log.Messages(), line => line.StartsWith(other, StringComparison.Ordinal));
        Assert.Equal(partitions, (await cluster.Members[left].StatusAsync()).Groups[0].Partitions);

        string[] Lines(int index, string metric) =>
            [
                .. QuorateMetrics
                    .Prometheus(cluster.Members[index])
                    .Split('\n')
                    .Where(line => line.StartsWith(metric + "{", StringComparison.Ordinal)),
            ];
    }
}
