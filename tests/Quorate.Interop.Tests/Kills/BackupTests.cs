using System.Globalization;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Follows docs/run/backup.md on real processes. Tokens must never go backwards.</summary>
public sealed class BackupTests
{
    // The longest session timeout is 20 ticks, so a recovered cluster admits clients soon.
    private static readonly ClusterOptions s_setting = new() { TickTime = 100, ElectionTimeoutMs = null };

    private const string Groups = "groups=raft=2,paxos=1:multi-paxos,backed=1:primary-backup,cache=1:storage=memory";
    private static readonly string[] s_groups = ["default", "raft", "paxos", "backed", "cache"];

    [Fact, Trait("Tier", "Full")]
    public void A_second_recovery_of_one_copy_issues_tokens_above_the_given_one_in_every_group()
    {
        using var all = ProcessCluster.Start(1, s_setting with { Settings = [Groups] });
        var member = all[0];
        _ = Tokens(all); // waits until the groups serve
        RunCommand(all, "groups", "create", "presence", "--protocol", "gossip");
        RunCommand(all, "map", "put", "stock", "bolts", "17", "--group", "raft");
        string backup = BackUp(member);
        long[] original = Tokens(all);

        string printed = Restore(member, backup);
        Assert.Contains("presence: gossip group", printed, StringComparison.Ordinal);
        Assert.Contains("cache: stored in memory", printed, StringComparison.Ordinal);
        Assert.Matches(@"data +[1-5] znodes, \d+ other rows", printed);
        long[] recovered = Tokens(all);
        Assert.All(recovered, token => Assert.True(token > original.Max(), $"{token} after {original.Max()}"));
        // Every group jumps from the highest epoch of all groups, and far enough for the documented number of partition recoveries.
        Assert.All(recovered[1..], token => Assert.InRange((token >> 32) - (original.Skip(1).Max() >> 32), 524_288, 700_000));

        // Further than a recovery jumps by itself, so that the random part of the jump cannot make this test pass.
        long highest = recovered.Max() + (1_000_000L << 32);
        Restore(member, backup, "--above", highest.ToString(CultureInfo.InvariantCulture));
        RunCommand(all, "groups", "create", "later", "--partitions", "1");
        Assert.All([.. Tokens(all), Token(all, "later", "night")], token => Assert.True(token > highest, $"{token} after {highest}"));
        Assert.Equal("17", RunCommand(all, "map", "get", "stock", "bolts", "--group", "raft"));
    }

    [Fact]
    public void A_recovered_group_is_still_partitioned_by_key()
    {
        using var all = ProcessCluster.Start(1, s_setting);
        var member = all[0];
        string[] keys = ["a", "b", "c", "d", "e", "f"];
        RunCommand(all, "groups", "create", "carts", "--partitions", "3", "--partition-by", "key");
        foreach (string key in keys[..3])
            RunCommand(all, "map", "put", "stock", key, "1", "--group", "carts");
        Restore(member, BackUp(member));
        _ = Token(all, "carts", "night"); // waits until the group serves
        foreach (string key in keys[3..])
            RunCommand(all, "map", "put", "stock", key, "1", "--group", "carts");
        Assert.Equal(keys, RunCommand(all, "map", "list", "stock", "--group", "carts").Split('\n').Select(line => line[..1]));
    }

    [Fact]
    public void A_group_that_was_created_after_the_backup_does_not_repeat_its_tokens()
    {
        using var all = ProcessCluster.Start(1, s_setting);
        var member = all[0];
        string backup = BackUp(member);
        RunCommand(all, "groups", "create", "later", "--partitions", "1");
        long before = Token(all, "later", "night");
        Restore(member, backup);
        RunCommand(all, "groups", "create", "later", "--partitions", "1");
        long after = Token(all, "later", "night");
        Assert.True(after > before, $"{after} after {before}");
    }

    [Fact, Trait("Tier", "Full")]
    public void The_tokens_that_follow_the_largest_estimate_can_be_named_in_the_next_restore()
    {
        using var all = ProcessCluster.Start(1, s_setting with { Settings = ["groups=raft=1"] });
        var member = all[0];
        _ = Token(all, "raft", "night");
        string backup = BackUp(member);
        Assert.Contains("add --accept-high-token", Refusal(backup, "--above", "2305843009213693952"), StringComparison.Ordinal);
        Assert.Contains(
            "must be from 0 to 4593671619917905919",
            Refusal(backup, "--above", "4593671619917905920", "--accept-high-token"),
            StringComparison.Ordinal
        );
        Restore(member, backup, "--above", "2305843009213693951");
        Assert.InRange(Token(all, "raft", "night"), 1L << 61, 4593671619917905919);
        Restore(member, backup, "--above", "4593671619917905919", "--accept-high-token");
        Assert.True(Token(all, "raft", "night") > 4593671619917905919);
    }

    private static string Refusal(string data, params string[] options)
    {
        var (code, _, error) = TestedCommand.Run(["recover", "--data", data, "--yes", .. options]);
        Assert.Equal(2, code);
        return error;
    }

    /// <summary>Takes locks in the default group and in every other one.</summary>
    private static long[] Tokens(ProcessCluster all) =>
        [.. s_groups.Select(group => Token(all, group, "night")), Token(all, "raft", "token")];

    private static long Token(ProcessCluster all, string group, string name)
    {
        var member = all[0];
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string url = $"http://{member.HttpAddress}/api/locks/{name}?group={group}";
        string body = "";
        Wait.Until(TryLock, url, details: () => $"{body}\n{member.Output()}");
        return long.Parse(body.Split('"')[3], CultureInfo.InvariantCulture);

        bool TryLock()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, url + "&lease=10ms&wait=10s");
            using var response = http.Send(request);
            using var reader = new StreamReader(response.Content.ReadAsStream());
            body = reader.ReadToEnd();
            return response.IsSuccessStatusCode;
        }
    }

    private static string BackUp(ClusterMember member)
    {
        Assert.Equal(0, member.Stop());
        string backup = member.Data + ".backup";
        Run("/bin/cp", "-a", member.Data, backup);
        member.Start();
        member.WaitUntilServing();
        return backup;
    }

    private static string Restore(ClusterMember member, string backup, params string[] options)
    {
        Assert.Equal(0, member.Stop());
        Directory.Delete(member.Data, recursive: true);
        Run("/bin/cp", "-a", backup, member.Data);
        string printed = Run([TestedCommand.Path, "recover", "--data", member.Data, "--yes", .. options]);
        member.Start();
        member.WaitUntilServing();
        return printed;
    }

    private static string RunCommand(ProcessCluster all, params string[] words) =>
        Run([TestedCommand.Path, .. words, "--servers", all.Servers]);

    private static string Run(params string[] command)
    {
        var (code, printed, error) = ChildProcess.Run(command);
        Assert.True(code == 0, $"{string.Join(' ', command)}: exit code {code}, {printed}{error}");
        return printed.Trim();
    }
}
