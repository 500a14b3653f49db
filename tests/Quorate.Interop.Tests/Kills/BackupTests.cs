using System.Globalization;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Follows the Backup section of docs/operations.md on real processes. Tokens must never go backwards.</summary>
public sealed class BackupTests
{
    // The longest session time-out is 20 ticks, so a recovered cluster admits clients soon.
    private static readonly ClusterOptions s_setting = new()
    {
        TickTime = 100,
        ElectionTimeoutMs = null,
        Settings = ["segmentBytes=25165824"],
    };

    private const string Groups = "groups=raft=2,paxos=1:multi-paxos,backed=1:primary-backup,cache=1:storage=memory";
    private static readonly string[] s_groups = ["default", "raft", "paxos", "backed", "cache"];

    [Fact]
    public void A_second_recovery_of_one_copy_issues_tokens_above_the_given_one_in_every_group()
    {
        using var all = ProcessCluster.Start(1, s_setting with { Settings = [.. s_setting.Settings, Groups] });
        var member = all[0];
        _ = Tokens(all); // waits until the groups serve
        Ask(all, "groups", "create", "presence", "--protocol", "gossip");
        Ask(all, "map", "put", "stock", "bolts", "17", "--group", "raft");
        string backup = BackUp(member);
        long[] original = Tokens(all);

        string said = Restore(member, backup);
        Assert.Contains("presence: gossip group", said, StringComparison.Ordinal);
        Assert.Contains("cache: stored in memory", said, StringComparison.Ordinal);
        Assert.Matches(@"data +[1-5] znodes, \d+ other rows", said);
        long[] recovered = Tokens(all);
        Assert.All(recovered, token => Assert.True(token > original.Max(), $"{token} after {original.Max()}"));
        // Every group jumps from the highest epoch of all groups, and far enough for the documented number of partition recoveries.
        Assert.All(recovered[1..], token => Assert.InRange((token >> 32) - (original[1..].Max() >> 32), 524_288, 700_000));

        // Further than a recovery jumps by itself, so that the random part of the jump cannot make this test pass.
        long highest = recovered.Max() + (1_000_000L << 32);
        Restore(member, backup, "--above", highest.ToString(CultureInfo.InvariantCulture));
        Ask(all, "groups", "create", "later", "--partitions", "1");
        Assert.All([.. Tokens(all), Token(all, "later", "night")], token => Assert.True(token > highest, $"{token} after {highest}"));
        Assert.Equal("17", Ask(all, "map", "get", "stock", "bolts", "--group", "raft"));
    }

    [Fact]
    public void A_recovered_group_is_still_partitioned_by_key()
    {
        using var all = ProcessCluster.Start(1, s_setting);
        var member = all[0];
        string[] keys = ["a", "b", "c", "d", "e", "f"];
        Ask(all, "groups", "create", "carts", "--partitions", "3", "--partition-by", "key");
        foreach (string key in keys[..3])
            Ask(all, "map", "put", "stock", key, "1", "--group", "carts");
        Restore(member, BackUp(member));
        _ = Token(all, "carts", "night"); // waits until the group serves
        foreach (string key in keys[3..])
            Ask(all, "map", "put", "stock", key, "1", "--group", "carts");
        Assert.Equal(keys, Ask(all, "map", "list", "stock", "--group", "carts").Split('\n').Select(line => line[..1]));
    }

    [Fact]
    public void A_group_that_was_created_after_the_backup_does_not_repeat_its_tokens()
    {
        using var all = ProcessCluster.Start(1, s_setting);
        var member = all[0];
        string backup = BackUp(member);
        Ask(all, "groups", "create", "later", "--partitions", "1");
        long before = Token(all, "later", "night");
        Restore(member, backup);
        Ask(all, "groups", "create", "later", "--partitions", "1");
        long after = Token(all, "later", "night");
        Assert.True(after > before, $"{after} after {before}");
    }

    [Fact]
    public void The_tokens_that_follow_the_largest_estimate_can_be_named_in_the_next_restore()
    {
        using var all = ProcessCluster.Start(1, s_setting with { Settings = [.. s_setting.Settings, "groups=raft=1"] });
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
        string url = $"http://127.0.0.1:{member.HttpPort}/api/locks/{name}?group={group}";
        for (var end = DateTime.UtcNow.AddSeconds(60); ; Thread.Sleep(50))
        {
            using var take = new HttpRequestMessage(HttpMethod.Post, url + "&lease=10ms&wait=10s");
            using var answer = http.Send(take);
            using var reader = new StreamReader(answer.Content.ReadAsStream());
            string body = reader.ReadToEnd();
            if (answer.IsSuccessStatusCode)
                return long.Parse(body.Split('"')[3], CultureInfo.InvariantCulture);
            Assert.True(DateTime.UtcNow < end, $"{url}: {body}\n{member.Output()}");
        }
    }

    private static string BackUp(ClusterMember member)
    {
        Assert.Equal(0, member.Stop());
        string backup = member.Data + ".backup";
        Run("/bin/cp", "-a", member.Data, backup);
        member.Start();
        member.WaitUntilServing(60);
        return backup;
    }

    private static string Restore(ClusterMember member, string backup, params string[] options)
    {
        Assert.Equal(0, member.Stop());
        Directory.Delete(member.Data, recursive: true);
        Run("/bin/cp", "-a", backup, member.Data);
        string said = Run([TestedCommand.Path, "recover", "--data", member.Data, "--yes", .. options]);
        member.Start();
        member.WaitUntilServing(60);
        return said;
    }

    private static string Ask(ProcessCluster all, params string[] words) => Run([TestedCommand.Path, .. words, "--servers", all.Servers]);

    private static string Run(params string[] command)
    {
        var (code, said, error) = ChildProcess.Run(command);
        Assert.True(code == 0, $"{string.Join(' ', command)}: exit code {code}, {said}{error}");
        return said.Trim();
    }
}
