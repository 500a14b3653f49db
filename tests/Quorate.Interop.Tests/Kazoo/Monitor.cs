using System.Text.RegularExpressions;

namespace Quorate.Interop.Tests.Kazoo;

/// <summary>Parses the four-letter words as Telegraf's ZooKeeper input and Solr's ZooKeeper status page do.</summary>
internal static partial class Monitor
{
    [GeneratedRegex(@"^zk_(\w[\w.\-]*)\s+([\w.\-]+)")]
    private static partial Regex TelegrafsLine();

    /// <summary>
    /// Asserts that there is one leader, that it reports all followers, and that the values have the types that monitors expect.
    /// </summary>
    public static void AssertHealthy(Ensemble ensemble, int voters)
    {
        var members = ensemble.Members.Where(m => m.IsRunning).Select(Read).ToList();
        var leader = Assert.Single(members, m => m["zk_server_state"] == "leader");
        var followers = members.Count(m => m["zk_server_state"] == "follower");
        Assert.Equal(members.Count - 1, followers);
        Assert.Equal((followers, followers), (int.Parse(leader["zk_synced_followers"]), int.Parse(leader["zk_learners"])));
        Assert.All(members, m => Assert.Equal(voters, int.Parse(m["zk_quorum_size"])));
        Assert.All(members, m => Assert.Contains('.', m["zk_avg_latency"]));
        // This is the size on disk, not the size of the tree.
        Assert.All(members, m => Assert.True(long.Parse(m["dataLogSize"]) >= ClusterOptions.SmallSegmentBytes, m["dataLogSize"]));
    }

    private static Dictionary<string, string> Read(ServerProcess member)
    {
        Assert.Equal("imok", member.FourLetterWord("ruok"));
        var seen = new Dictionary<string, string>();
        foreach (var line in member.FourLetterWord("mntr").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            Assert.Matches(TelegrafsLine(), line);
            var parts = line.Split('\t');
            Assert.Equal(2, parts.Length);
            seen.Add(parts[0], parts[1]);
        }
        foreach (var line in member.FourLetterWord("conf").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = line.Split('=');
            if (parts.Length >= 2)
                seen[parts[0]] = parts[1];
            else
                Assert.StartsWith("membership:", line, StringComparison.Ordinal);
        }
        Assert.Equal(3, seen.Keys.Count(k => k.StartsWith("server.", StringComparison.Ordinal)));
        return seen;
    }
}
