using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Starts a real ZooKeeper from the directories of killed members.</summary>
public sealed class ZooKeeperExportTests
{
    private const int Ephemeral = 1,
        Sequential = 2,
        Container = 4,
        WithTtl = 5;

    public static TheoryData<string> Protocols => Amounts.Full ? ["raft", "zab"] : ["raft"];

    [NeedsFact(Needs.ZooKeeper)]
    public void A_standalone_server_shows_every_field_and_continues_the_counters()
    {
        using var ours = ProcessCluster.Start(1);
        using var theirs = ZooKeeperEnsemble.Create(1, new ClusterOptions { Settings = ["znode.container.checkIntervalMs=100"] });
        using var before = new RawSession(ours[0].Port, 40_000);
        Create(before, "/app");
        before.CallOrThrow(Op.SetData, Op.SetDataBody("/", [1, 2], -1));
        before.CallOrThrow(
            Op.SetAcl,
            Op.SetAclBody("/app", [.. Acl.Open, new(1, "ip", "10.0.0.0/8"), new(3, "digest", ClusterOptions.SuperDigest)], 0)
        );
        before.CallOrThrow(Op.Delete, Op.PathVersion(Create(before, "/app/n", Sequential), -1));
        before.CallOrThrow(Op.CreateContainer, Op.CreateBody("/app/box", [], Acl.Open, Container));
        before.CallOrThrow(Op.CreateTtl, Op.CreateTtlBody("/app/ttl", [3], Acl.Open, WithTtl, 3_600_000));
        Create(before, "/app/box/lock", Ephemeral);
        Create(before, "/zookeeper/quota/app");
        before.CallOrThrow(Op.Create, Op.CreateBody("/zookeeper/quota/app/zookeeper_limits", "count=9,bytes=-1"u8.ToArray(), Acl.Open, 0));
        Create(before, "/zookeeper/quota/app/zookeeper_stats");
        Create(before, "/zookeeper/quota/zookeeper_limits2");
        string[] unloadable = ["/zookeeper/quota/zookeeper_limits", "/zookeeper/quota/zookeeper_limits2/zookeeper_limits"];
        foreach (string path in unloadable)
            before.CallOrThrow(Op.Create, Op.CreateBody(path, "count=99,bytes=-1"u8.ToArray(), Acl.Open, 0));
        var expected = Dump(before, "/").FindAll(line => !IsNearUnloadable(line));
        ours[0].Kill();

        string warnings = Export(ours[0], theirs[0]);
        Assert.Contains("extendedTypesEnabled=true", warnings);
        Start(theirs[0]);
        using var after = new RawSession(theirs[0].Port, lastZxid: before.LastZxid);
        Assert.Equal(expected, Dump(after, "/").FindAll(line => !IsNearUnloadable(line)));
        Assert.All(unloadable, path => Assert.Contains(path + " is not exported", warnings));
        Assert.Equal("/app/n0000000003", Create(after, "/app/n", Sequential));
        Assert.Contains("zk_digest_mismatches_count\t0", theirs[0].FourLetterWord("mntr"));
        after.CallOrThrow(Op.Delete, Op.PathVersion("/app/box/lock", -1));
        Wait.Until(() => after.Call(Op.Exists, Op.PathWatch("/app/box", false)).Err != 0, "the empty container is deleted");

        // The stat of a parent shows that its child was left out.
        bool IsNearUnloadable(string line) =>
            unloadable.Any(path => (path + "/").StartsWith(line.Split(' ')[0] + "/") && line.StartsWith("/zookeeper/quota"));
    }

    [NeedsTheory(Needs.ZooKeeper), Trait("Tier", "Full")]
    [MemberData(nameof(Protocols))]
    public void An_ensemble_keeps_all_acknowledged_writes_if_the_most_advanced_server_starts_last(string protocol)
    {
        using var ours = ProcessCluster.Start(3, new ClusterOptions { Protocol = protocol });
        using var theirs = ZooKeeperEnsemble.Create(3);
        var leader = ours.Leader();
        var (current, behind) = (ours.Members.First(m => m != leader), ours.Members.Last(m => m != leader)); // a higher id wins a tie
        using var before = new RawSession(leader.Port);
        Create(before, "/app");
        behind.WaitUntilApplied(before.LastZxid);
        behind.Kill();
        for (int i = 0; i < 20; i++)
            Create(before, "/app/n", Sequential);
        var expected = Dump(before, "/app");
        current.Pause();
        before.Connection.Send(RawConnection.Request(1000, Op.Create, Op.CreateBody("/unacknowledged", [], Acl.Open, 0)));
        Thread.Sleep(300); // lets the leader store the write; the assertions also hold if it does not
        leader.Kill();
        current.Kill();

        foreach (var member in ours.Members)
            Export(member, theirs[member.Id - 1]);
        Start(theirs[behind.Id - 1], theirs[current.Id - 1]);
        using var first = new RawSession(theirs.Leader().Port, 40_000, lastZxid: before.LastZxid) { PingsIfLate = true };
        Assert.Equal(expected, Dump(first, "/app"));
        Assert.Equal("/app/n0000000020", Create(first, "/app/n", Sequential));
        Start(theirs[leader.Id - 1]);
        foreach (var server in theirs.Members)
        {
            using var after = new RawSession(server.Port, lastZxid: before.LastZxid) { PingsIfLate = true };
            Assert.Equal(Dump(first, "/"), Dump(after, "/"));
        }
    }

    private static string Create(RawSession session, string path, int flags = 0) =>
        new JuteReader(session.CallOrThrow(Op.Create, Op.CreateBody(path, null, Acl.Open, flags)).Body).String()!;

    private static void Start(params ServerProcess[] servers)
    {
        foreach (var server in servers)
            server.Start();
        foreach (var server in servers)
            server.WaitUntilServing();
    }

    private static string Export(ClusterMember from, ServerProcess to)
    {
        var (code, _, warnings) = TestedCommand.Run("export", "--data", from.Data, "--zookeeper-dir", Path.Combine(to.Directory, "data"));
        Assert.True(code == 0, warnings);
        return warnings;
    }

    private static List<string> Dump(RawSession session, string path)
    {
        if (path == "/zookeeper/config")
            return [];
        byte[] read = Op.PathWatch(path, false);
        byte[] fields = [.. session.CallOrThrow(Op.GetData, read).Body, .. session.CallOrThrow(Op.GetAcl, Op.JustPath(path)).Body];
        var children = new JuteReader(session.CallOrThrow(Op.GetChildren, read).Body).Strings().Order(StringComparer.Ordinal);
        return [$"{path} {Convert.ToHexString(fields)}", .. children.SelectMany(name => Dump(session, $"{path.TrimEnd('/')}/{name}"))];
    }
}
