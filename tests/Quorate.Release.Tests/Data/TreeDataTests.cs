using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Release.Tests.Contracts;
using Quorate.Shell;

namespace Quorate.Release.Tests.Data;

/// <summary>Checks that every member finds all znodes that an earlier release acknowledged.</summary>
public partial class TreeDataTests
{
    private static readonly JsonSerializerOptions s_indented = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    /// <summary>The contents of NAME.json: how the release ran the cluster, and every znode that it stored.</summary>
    private sealed record RecordedTree(int Members, string[] Arguments, Dictionary<string, Znode> Tree);

    /// <summary>An element of NAME.members.json: what a member of the release reported when it opened the same data.</summary>
    /// <param name="Run">The number of its starts.</param>
    /// <param name="Sessions">The number of sessions that the cluster had issued.</param>
    private sealed record RecordedMember(int Id, string Cluster, string Directory, ulong Run, long Sessions);

    public static TheoryData<string, string> Clusters => Recorded.Files("", ".tar.xz", static name => name is not ("pbft" or "totem"));

    public static TheoryData<string, string> ClustersWithShortTimeouts =>
        Recorded.Files("", ".tar.xz", static name => name is "pbft" or "totem");

    [Theory, MemberData(nameof(Clusters)), Trait("Tier", "Slow")]
    public async Task A_cluster_keeps_the_tree_of_an_earlier_release(string release, string name)
    {
        var recorded = Recorded.ReadJson<RecordedTree>(release, name + ".json");
        await using var cluster = new EmbeddedCluster();
        await cluster.StartMembersAsync(cluster.Unpack(Recorded.PathOf(release, name + ".tar.xz"), recorded.Members, recorded.Arguments));
        foreach (var member in cluster.Members)
        {
            using var client = new TreeClient(member.ZooKeeper);
            Assert.Equal(TreeClient.NoAuth, client.TryRead("/private"));
            client.AddDigest("ann:secret");
            string difference = Difference(recorded.Tree, client.ReadTree());
            Assert.True(difference.Length == 0, $"The tree of member {member.Options.Id} differs from that of {release}:\n{difference}");
        }
        if (Recorded.Recording is not null)
        {
            await RecordAsync(cluster, Recorded.PathOf(release, name));
            return;
        }
        await AssertCountersContinueAsync(cluster, recorded.Tree, Recorded.ReadJson<RecordedMember[]>(release, name + ".members.json"));
        await AssertMetricsExistAsync(cluster, File.ReadAllLines(Recorded.PathOf(release, name + ".metrics.txt")));
    }

    [Theory, MemberData(nameof(ClustersWithShortTimeouts)), Trait("Tier", "Slow"), Trait("Category", "Exclusive")]
    public Task A_pbft_or_totem_cluster_keeps_the_tree_of_an_earlier_release(string release, string name) =>
        A_cluster_keeps_the_tree_of_an_earlier_release(release, name);

    [Fact]
    public void The_comparison_names_a_lost_a_changed_and_a_new_znode()
    {
        var node = new Znode
        {
            DataHash = "ab",
            DataLength = 1,
            Czxid = 1,
            Mzxid = 1,
            Pzxid = 1,
            Ctime = 1,
            Mtime = 1,
            Version = 1,
            Cversion = 1,
            Aversion = 1,
            EphemeralOwner = 0,
            AccessList =
            [
                [31, "world", "anyone"],
            ],
        };
        var changed = node with
        {
            AccessList =
            [
                [1, "world", "anyone"],
            ],
        };
        var recorded = new Dictionary<string, Znode>
        {
            ["/lost"] = node,
            ["/same"] = node,
            ["/changed"] = node,
        };
        var found = new Dictionary<string, Znode>
        {
            ["/same"] = node with { },
            ["/changed"] = changed,
            ["/new"] = node,
        };

        string[] lines = Difference(recorded, found).Split('\n');

        var named = lines.Where(l => l[0] == '/').Select(l => string.Join(' ', l.Split(' ')[..3]));
        Assert.Equal(["/changed was data", "/lost was data", "/new was not"], named);
        Assert.EndsWith("access 1:world:anyone", lines[1], StringComparison.Ordinal);
    }

    /// <summary>Checks that the members keep their identities, and that sequence numbers, zxids, session IDs and runs only grow.</summary>
    private static async Task AssertCountersContinueAsync(EmbeddedCluster cluster, Dictionary<string, Znode> tree, RecordedMember[] members)
    {
        long newest = tree.Values.Max(n => Math.Max(n.Mzxid, n.Pzxid));
        int created = (tree["/app"].Cversion + tree.Keys.Count(p => p.StartsWith("/app/", StringComparison.Ordinal))) / 2;
        foreach (var (member, recorded) in cluster.Members.Zip(members))
        {
            using var client = new TreeClient(member.ZooKeeper);
            Assert.InRange(client.SessionNumber, recorded.Sessions + 1, long.MaxValue);
            var (path, zxid) = client.CreateSequential("/app/q-");
            Assert.Equal($"/app/q-{created++:d10}", path);
            Assert.InRange(zxid, newest + 1, long.MaxValue);
            newest = zxid;
            var status = await member.StatusAsync();
            Assert.Equal((recorded.Id, recorded.Cluster, recorded.Directory), (status.Id, status.Cluster, status.Directory));
            Assert.InRange(status.Run, recorded.Run, ulong.MaxValue);
        }
    }

    /// <summary>Waits for each metric, because some exist only while there is a leader or a ring.</summary>
    private static Task AssertMetricsExistAsync(EmbeddedCluster cluster, string[] missing) =>
        Wait.UntilAsync(
            () => (missing = [.. missing.Except(MetricsOf(cluster))]).Length == 0,
            "all recorded metrics exist",
            details: () => $"Missing: {string.Join(", ", missing)}"
        );

    private static async Task RecordAsync(EmbeddedCluster cluster, string prefix)
    {
        using var client = new TreeClient(cluster[1].ZooKeeper);
        long sessions = client.SessionNumber - 1 - cluster.Members.Count; // Excludes this session and those that read the trees.
        var statuses = await Task.WhenAll(cluster.Members.Select(static member => member.StatusAsync()));
        var members = statuses.Select(status => new RecordedMember(status.Id, status.Cluster, status.Directory, status.Run, sessions));
        await File.WriteAllTextAsync(prefix + ".members.json", JsonSerializer.Serialize(members, s_indented));
        await File.WriteAllLinesAsync(prefix + ".metrics.txt", MetricsOf(cluster));
    }

    /// <summary>Lists the names and types of all metrics. Member IDs in names are masked, because they depend on the leader.</summary>
    private static IEnumerable<string> MetricsOf(EmbeddedCluster cluster) =>
        cluster
            .Members.SelectMany(static member => HttpProbe.MetricsIn(QuorateMetrics.Prometheus(member)))
            .Select(static metric => MemberId().Replace(metric, "_N "))
            .Distinct()
            .Order(StringComparer.Ordinal);

    private static string Difference(Dictionary<string, Znode> recorded, Dictionary<string, Znode> found)
    {
        var lines = new List<string>();
        foreach (string path in recorded.Keys.Union(found.Keys).Order(StringComparer.Ordinal))
        {
            string? before = recorded.GetValueOrDefault(path)?.ToString();
            string? after = found.GetValueOrDefault(path)?.ToString();
            if (before != after)
                lines.Add($"{path} was {before ?? "not there"}\n    and is {after ?? "lost"}");
        }
        return string.Join('\n', lines);
    }

    [GeneratedRegex(@"_\d+ ")]
    private static partial Regex MemberId();
}
