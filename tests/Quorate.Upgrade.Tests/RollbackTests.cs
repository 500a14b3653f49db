using System.Text.Json;
using Quorate.Interop.Tests.Kills;
using Quorate.Interop.Tests.Typed;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>
/// Upgrades members one at a time under the load of ZooKeeper clients, rolls them back, and upgrades them again. No acknowledged write,
/// session or lock may be lost.
/// </summary>
public sealed class RollbackTests(ITestOutputHelper output)
{
    private const int Locks = 20;

    [Theory, NewestRelease]
    public void Members_are_rolled_back_to_the_newest_release_under_load(string release)
    {
        using var cluster = ProcessCluster.Start(3, OldProcesses.ClusterOf(EarlierRelease.Named(release), output.WriteLine));
        UpgradeAndRollBack(cluster, afterFirstUpgrade: static () => { });
    }

    /// <summary>The first group ends the possibility of this rollback (partitions.md §8).</summary>
    [Theory, NamedRelease("before-groups"), Trait("Tier", "Full"), Trait("Category", "Exclusive")]
    public void Members_are_rolled_back_to_a_release_without_groups_until_there_is_a_group(string release)
    {
        string old = EarlierRelease.Named(release).Command;
        foreach (string protocol in (string[])["raft", "multi-paxos", "zab"])
        {
            var options = new ClusterOptions
            {
                Program = old,
                Protocol = protocol,
                ElectionTimeoutMs = null,
                Log = output.WriteLine,
            };
            using var cluster = ProcessCluster.Start(3, options);
            UpgradeAndRollBack(cluster, afterFirstUpgrade: () => AssertGroupsAreRefused(cluster[0]));
            AssertGroupPreventsRollback(cluster);
        }
    }

    private void UpgradeAndRollBack(ProcessCluster cluster, Action afterFirstUpgrade)
    {
        var history = new History();
        CreateZnodesOfLoad(cluster[0]);
        using var holder = Workers.Start(cluster.Servers + ";sessionTimeout=00:00:04", $"kept*{Locks}", 0);
        holder.WaitUntil(() => Workers.Grants(holder).Count == Locks);
        LoadClient[] load =
        [
            new RegisterWriter(0, cluster, history),
            new LogAppender(1, cluster, history),
            new Locker(2, cluster, history),
        ];
        LoadClient.RunDuring(load, () =>
        {
            Replace([cluster[0]], TestedCommand.Path, history);
            afterFirstUpgrade();
            Replace(cluster.Members.Skip(1), TestedCommand.Path, history);
            Replace(cluster.Members, cluster.Options.Program!, history);
            Replace(cluster.Members, TestedCommand.Path, history);
        });
        Assert.Empty(Workers.Lines(holder, "lost"));
        AssertNothingIsLost(cluster, history);
    }

    private static void CreateZnodesOfLoad(ClusterMember member)
    {
        using var session = new RawSession(member.Port, 30000);
        foreach (string path in (string[])["/register-0", "/log"])
            session.CallOrThrow(Op.Create, Op.CreateBody(path, [], Acl.Open, 0));
        session.Close();
    }

    private void Replace(IEnumerable<ClusterMember> members, string program, History history)
    {
        foreach (var member in members)
        {
            int goal = history.Registers.Count + (int)Amounts.Of(20, 50);
            Assert.Equal(0, member.Stop(Wait.Seconds));
            member.Program = program;
            member.Start();
            member.WaitUntilServing();
            Wait.Until(() => history.Registers.Count >= goal, "the clients keep writing");
            output.WriteLine($"Member {member.Id} runs {program}; {history.Lost} sessions were lost so far.");
        }
    }

    private static void AssertNothingIsLost(ProcessCluster cluster, History history)
    {
        cluster.WaitUntilAllServe();
        var trees = cluster.Members.Select(TreeSnapshot.Read).ToList();
        Assert.All(trees, tree => Assert.Equal(trees[0].Text, tree.Text));
        Assert.Empty(history.LostIn(trees[0]).Take(10));
        Assert.Empty(history.Violations.Take(10));
        Assert.Equal(0, history.Lost);
    }

    private static void AssertGroupsAreRefused(ClusterMember upgraded)
    {
        var (code, _, error) = TestedCommand.Run("groups", "create", "early", "--partitions", "1", "--servers", upgraded.Address);
        Assert.Equal((1, "quorate: member 2 runs a release without partition groups: upgrade it\n"), (code, error));
    }

    /// <summary>This also applies to a member without a replica, because it may have to lead the root, which plans groups.</summary>
    private static void AssertGroupPreventsRollback(ProcessCluster cluster)
    {
        string created = cluster.Run("groups", "create", "orders", "--partitions", "1", "--replicas", "1", "--json").AssertSuccess();
        using var group = JsonDocument.Parse(created);
        var holders = group.RootElement.GetProperty("members").EnumerateArray().Select(static id => id.GetInt32()).ToList();
        var member = cluster.Members.First(m => !holders.Contains(m.Id));
        Assert.Equal(0, member.Stop());
        member.Program = cluster.Options.Program!;
        member.Start();
        Assert.Equal(2, member.Process.WaitForExitCode());
        Assert.Contains("written by a newer version", Assert.Single(member.Process.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
        member.Program = TestedCommand.Path;
        member.Restart();
    }
}
