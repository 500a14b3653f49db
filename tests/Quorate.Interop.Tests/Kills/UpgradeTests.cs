using System.Globalization;
using System.Text.Json;
using Quorate.Interop.Tests.Typed;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Members of the release before there were groups are replaced one by one, under load, and set back. Nothing that was acknowledged is
/// lost, and nobody loses a session or a lock. With the first group there is no way back (partitions.md §8).
/// </summary>
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private const int Locks = 20;

    private readonly History _history = new();

    public static TheoryData<string> Protocols => Amounts.Full ? ["multi-paxos", "zab", "raft"] : ["raft"];

    [NeedsTheory(Needs.Before), MemberData(nameof(Protocols))]
    public void Members_are_upgraded_and_set_back_under_load_until_there_is_a_group(string protocol)
    {
        using var all = ProcessCluster.Create(3, new ClusterOptions { Protocol = protocol, ElectionTimeoutMs = null });
        try
        {
            Play(all);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"{e.Message}\n{all.Output()}", e);
        }
    }

    private void Play(ProcessCluster all)
    {
        foreach (var m in all.Members)
            Begin(m, OldReleases.Before);
        all.WaitUntilAllServe();
        using (var s = new RawSession(all[0].Port, 30000))
        {
            foreach (string path in new[] { "/register-0", "/log" })
                _ = s.Must(Op.Create, Op.CreateBody(path, [], Acl.Open, 0));
            s.Close();
        }
        LoadClient[] workers = [new RegisterWriter(0, all, _history), new LogAppender(1, all, _history), new Locker(2, all, _history)];
        foreach (var w in workers)
            w.Start();
        using var holder = Workers.Start(all.Servers + ";sessionTimeout=00:00:04", $"kept*{Locks}", 0);
        try
        {
            Wait.Until(() => Workers.Grants(holder).Count == Locks, "a client has all its locks");
            Replace(all[0], TestedCommand.Path);
            var (code, _, error) = Groups(all[0], "create", "early", "--partitions", "1");
            Assert.Equal(1, code);
            Assert.Equal("quorate: member 2 runs a release without partition groups: upgrade it\n", error);
            Replace(all[1], TestedCommand.Path);
            Replace(all[2], TestedCommand.Path);
            foreach (var m in all.Members)
                Replace(m, OldReleases.Before);
            foreach (var m in all.Members)
                Replace(m, TestedCommand.Path);
        }
        finally
        {
            foreach (var w in workers)
                w.Stop();
            foreach (var w in workers)
                w.Join();
        }
        Assert.Empty(Workers.Lines(holder, "lost"));
        all.WaitUntilAllServe();
        var tree = all.Members.Select(TreeSnapshot.Read).ToList();
        Assert.All(tree, s => Assert.Equal(tree[0].Text, s.Text));
        Assert.Empty(_history.LostIn(tree[0]).Take(10));
        Assert.Empty(_history.Violations.Take(10));
        Assert.Equal(0, _history.Lost);
        NoWayBack(all);
    }

    /// <summary>Who holds nothing of the group is bound by it, too: it may have to lead the root, where all groups are made.</summary>
    private static void NoWayBack(ProcessCluster all)
    {
        var (code, printed, error) = Groups(all[0], "create", "orders", "--partitions", "1", "--replicas", "1", "--json");
        Assert.True(code == 0, error);
        using var group = JsonDocument.Parse(printed);
        var holders = group.RootElement.GetProperty("members").EnumerateArray().Select(m => m.GetInt32()).ToList();
        var member = all.Members.First(m => !holders.Contains(m.Id));
        Assert.Equal(0, member.Stop());
        member.Program = OldReleases.Before;
        member.Start();
        Assert.True(member.Process.WaitForExit(60), "the older release serves a directory that knows groups\n" + member.Output());
        Assert.Equal(2, member.Process.ExitCode);
        Assert.Contains("written by a newer version", Assert.Single(member.Process.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
        Begin(member, TestedCommand.Path);
        member.WaitUntilServing();
    }

    private static void Begin(ClusterMember member, string program)
    {
        member.Program = program;
        member.Start();
    }

    private void Replace(ClusterMember member, string program)
    {
        var (began, written) = (_history.Now, _history.Registers.Count);
        Assert.Equal(0, member.Stop());
        Begin(member, program);
        member.WaitUntilServing();
        for (double end = _history.Now + 30; _history.Registers.Count < written + 50; Thread.Sleep(10))
            Assert.True(_history.Now < end, "clients do not write any more");
        string release = program == OldReleases.Before ? "the older" : "this";
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"member {member.Id} runs {release} release after "
                    + $"{_history.Now - began:0.0} s: {_history.Registers.Count - written} writes meanwhile, {_history.Lost} sessions lost"
            )
        );
    }

    private static ProcessResult Groups(ClusterMember member, params string[] words) =>
        TestedCommand.Run(["groups", .. words, "--servers", member.Address]);
}
