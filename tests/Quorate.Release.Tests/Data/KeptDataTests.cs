namespace Quorate.Release.Tests.Data;

/// <summary>Whatever a release acknowledged and left on the disk is found by this one, at every member.</summary>
[Trait("Tier", "Slow")]
public class KeptDataTests
{
    [Theory]
    [MemberData(nameof(Released.Groups), MemberType = typeof(Released))]
    public async Task A_group_of_an_older_release_goes_on_with_all_that_it_had(string release, string name)
    {
        await using var group = await KeptGroup.StartAsync(release, name);
        foreach (var member in group.Members)
        {
            using var client = TreeClient.Open(member.ZooKeeper);
            Assert.Equal(TreeClient.NoAuth, client.TryRead("/private"));
            client.AddDigest("ann:secret");
            string difference = Difference(group.Facts.Tree, client.ReadTree());
            Assert.True(difference.Length == 0, $"member {member.Options.Id} has another tree than {release} left:\n{difference}");
        }
        if (Released.Recording is null)
            await NothingGoesBackwardsAsync(group);
        else
            await group.RecordAsync(name);
    }

    /// <summary>The comparison names what differs.</summary>
    [Fact]
    public void A_lost_a_changed_and_a_new_node_are_named()
    {
        var node = new Node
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
        var kept = new Dictionary<string, Node>
        {
            ["/lost"] = node,
            ["/same"] = node,
            ["/changed"] = node,
        };
        var changed = node with
        {
            AccessList =
            [
                [1, "world", "anyone"],
            ],
        };
        var found = new Dictionary<string, Node>
        {
            ["/same"] = node with { },
            ["/changed"] = changed,
            ["/new"] = node,
        };
        string[] lines = Difference(kept, found).Split('\n');
        var named = lines.Where(l => l[0] == '/').Select(l => string.Join(' ', l.Split(' ')[..3]));
        Assert.Equal(["/changed was data", "/lost was data", "/new was not"], named);
        Assert.EndsWith("access 1:world:anyone", lines[1], StringComparison.Ordinal);
    }

    /// <summary>
    /// Sequential counters, transaction ids, sessions and the number of starts only grow. What the members told monitors, they still
    /// tell.
    /// </summary>
    private static async Task NothingGoesBackwardsAsync(KeptGroup group)
    {
        long newest = group.Facts.Tree.Values.Max(n => Math.Max(n.Mzxid, n.Pzxid));
        var app = group.Facts.Tree["/app"];
        int created = (app.Cversion + group.Facts.Tree.Keys.Count(p => p.StartsWith("/app/", StringComparison.Ordinal))) / 2;
        foreach (var (member, left) in group.Members.Zip(group.Left))
        {
            using var client = TreeClient.Open(member.ZooKeeper);
            long session = KeptGroup.SessionNumber(client.Session);
            Assert.True(session > left.Sessions, $"session {session} was given before: the release had given {left.Sessions}");
            var (path, zxid) = client.CreateSequential("/app/q-");
            Assert.Equal($"/app/q-{created++:d10}", path);
            Assert.True(zxid > newest, $"transaction {zxid:x} comes after {newest:x}");
            newest = zxid;
            var status = await member.StatusAsync();
            Assert.Equal((left.Id, left.Cluster, left.Directory), (status.Id, status.Cluster, status.Directory));
            Assert.True(status.Run >= left.Run, $"run {status.Run} comes after {left.Run}");
        }
        // Some figures are there only while somebody leads or a ring holds, which may just be changing.
        string[] missing = [.. group.LeftMetrics];
        for (long began = Environment.TickCount64; missing.Length > 0 && Environment.TickCount64 - began < 20_000; await Task.Delay(50))
            missing = [.. missing.Except(group.Metrics())];
        Assert.True(missing.Length == 0, $"metrics are missing: {string.Join(", ", missing)}");
    }

    private static string Difference(IReadOnlyDictionary<string, Node> kept, IReadOnlyDictionary<string, Node> found)
    {
        var lines = new List<string>();
        foreach (string path in kept.Keys.Union(found.Keys).Order(StringComparer.Ordinal))
        {
            string? before = kept.GetValueOrDefault(path)?.ToString(),
                now = found.GetValueOrDefault(path)?.ToString();
            if (before != now)
                lines.Add($"{path} was {before ?? "not there"}\n    and is {now ?? "lost"}");
        }
        return string.Join('\n', lines);
    }
}
