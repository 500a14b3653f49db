using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Recovers one partition from its last copy while the rest of the cluster keeps running.</summary>
public sealed class PartitionRecoveryTests
{
    private static readonly ClusterOptions s_setting = ShortSessions.Options with { Settings = ["segmentBytes=41943040"] };

    /// <summary>With five members, two of a partition's three disks can be lost at once while the root keeps its quorum.</summary>
    [Fact]
    public void The_last_copy_of_a_partition_is_recovered_and_copied_again()
    {
        using var all = ProcessCluster.Start(5, s_setting);
        RunCommand(all, "groups", "create", "orders", "--partitions", "1");
        var holders = HoldersOf(all);
        var last = holders[0];

        // While the third holder is down, the write needs the copy that will be the last one.
        Assert.Equal(0, holders[2].Stop());
        long before = Put(all, "bolts");
        Assert.Equal(0, last.Stop());
        var (code, printed) = Recover(last);
        Assert.True(code == 2 && printed.Contains("a quorum of the partition's voters still has data", StringComparison.Ordinal), printed);
        last.Start();
        last.WaitUntilServing();

        holders[1].Kill();
        foreach (var lost in holders[1..])
            Directory.Delete(lost.Data, recursive: true);
        foreach (var lost in holders[1..])
            lost.Start();
        all.WaitUntilAllServe(60);
        // After this write the last holder knows the new directories, which are its evidence of the loss.
        last.WaitUntilApplied(long.Parse(RunCommand(all, "map", "put", "root", "k", "0"), CultureInfo.InvariantCulture));
        Assert.Equal(0, last.Stop());
        (code, printed) = Recover(last);
        Assert.True(code == 0, printed);
        RunCommand(all, "map", "put", "root", "k", "1"); // the cluster serves meanwhile
        last.Start();
        long after = Put(all, "nuts");
        Assert.True(after > before, $"version {after} after {before}");
        Assert.InRange((after >> 32) - (before >> 32), 4_096, 9_000); // 50 such jumps must fit into that of a restore

        // Both replaced members get their votes back, so the partition no longer depends on the recovered one.
        all.WaitUntil(() => holders[1..].All(static m => m.Process.Output.Split('\n').Any(HasThreeVotersAfterRecovery)));
        last.Kill();
        Assert.True(Put(all, "screws") > after);
        Assert.Equal("17", RunCommand(all, "map", "get", "stock", "bolts", "--group", "orders"));
    }

    /// <summary>Two of four replicas are no quorum, so two copies are left, and both members are stopped when the operator tries.</summary>
    [Fact, Trait("Tier", "Full")]
    public void A_partition_with_two_copies_left_is_recovered_at_only_one_of_them()
    {
        using var all = ProcessCluster.Start(5, s_setting);
        RunCommand(all, "groups", "create", "orders", "--partitions", "1", "--replicas", "4");
        var holders = HoldersOf(all);
        long before = Put(all, "bolts");
        // A metric can be a second old, and thus from before the first election. The leader goes last, so that no successor is elected.
        all.WaitUntil(() => holders[..2].All(static left => LeaderKnownTo(left) != 0));
        var leader = all[LeaderKnownTo(holders[0]) - 1];
        foreach (var lost in holders[2..].OrderBy(lost => lost == leader))
            lost.Kill();
        // A leader that is still in office would take the vote from the first empty member. The two copies are a quorum for that change.
        all.WaitUntil(() => holders[..2].All(static left => LeaderKnownTo(left) == 0));
        foreach (var lost in holders[2..])
            Directory.Delete(lost.Data, recursive: true);
        foreach (var lost in holders[2..])
            lost.Start();
        all.WaitUntilAllServe(60);
        long known = long.Parse(RunCommand(all, "map", "put", "root", "k", "0"), CultureInfo.InvariantCulture);
        foreach (var left in holders[..2])
            left.WaitUntilApplied(known);
        foreach (var left in holders[..2])
            Assert.Equal(0, left.Stop());

        var (code, printed) = Recover(holders[0], "--partition", "1");
        Assert.True(code == 0, printed);
        (code, printed) = Recover(holders[1], "--partition", "1");
        Assert.True(code == 2 && printed.Contains("only that member may recover the partition", StringComparison.Ordinal), printed);
        foreach (var left in holders[..2])
            left.Start();
        Assert.True(Put(all, "nuts") > before);
    }

    private static ClusterMember[] HoldersOf(ProcessCluster all)
    {
        using var listed = JsonDocument.Parse(Get(all[0], "/api/groups"));
        return
        [
            .. listed
                .RootElement.GetProperty("groups")[0]
                .GetProperty("members")
                .EnumerateArray()
                .Select(static id => id.GetInt32())
                .Order()
                .Select(id => all[id - 1]),
        ];
    }

    private static int LeaderKnownTo(ClusterMember member) =>
        Regex.Match(Get(member, "/metrics"), """^quorate_partition_leader{.*group="orders".*} (\d+)$""", RegexOptions.Multiline)
            is { Success: true } line
            ? int.Parse(line.Groups[1].Value, CultureInfo.InvariantCulture)
            : 0;

    /// <summary>The log of a recovered partition continues at position 2^30, which is 1073741824.</summary>
    private static bool HasThreeVotersAfterRecovery(string line) =>
        line.Contains("group orders", StringComparison.Ordinal)
        && line.Contains("configuration at index 10737", StringComparison.Ordinal)
        && !line.Contains("learner", StringComparison.Ordinal);

    private static (int Code, string Printed) Recover(ClusterMember member, params string[] more)
    {
        var (code, printed, error) = TestedCommand.Run(["recover", "--data", member.Data, "--group", "orders", "--yes", .. more]);
        return (code, printed + error);
    }

    private static long Put(ProcessCluster all, string key) =>
        long.Parse(RunCommand(all, "map", "put", "stock", key, "17", "--group", "orders"), CultureInfo.InvariantCulture);

    /// <summary>Repeats the command until the cluster admits clients.</summary>
    private static string RunCommand(ProcessCluster all, params string[] words)
    {
        ProcessResult result = default;
        all.WaitUntil(() => (result = all.Run(words)).Code == 0);
        return result.Output.Trim();
    }

    private static string Get(ClusterMember member, string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{member.HttpAddress}{path}");
        using var answer = http.Send(request);
        using var reader = new StreamReader(answer.Content.ReadAsStream());
        return reader.ReadToEnd();
    }
}
