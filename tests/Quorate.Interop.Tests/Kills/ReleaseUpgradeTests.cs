using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Upgrades members of a2f511f one at a time while clients work, as docs/upgrading.md describes. The client of a2f511f writes before the
/// upgrade and reads after it; today's client produces the load, so it also runs against the older members.
/// </summary>
public sealed partial class ReleaseUpgradeTests
{
    private const int Locks = 10;
    private static readonly string s_oldCommand = Path.Combine(OldReleases.Release, "Quorate.Cli");

    [NeedsFact(Needs.Release)]
    public void A_rolling_upgrade_with_groups_under_load_loses_nothing()
    {
        using var members = StartOld("raft");
        foreach (var (name, protocol) in new[] { ("pay", "raft"), ("p", "multi-paxos"), ("z", "zab"), ("b", "primary-backup") })
            Run(s_oldCommand, "groups", "create", name, "--partitions", "2", "--protocol", protocol, "--servers", members.Servers);
        RunOldClient(members, "fill", "default", "p", "z", "b");

        using (var payers = Start(members.Servers, "pay", 0))
        {
            Upgrade(members, () => Lines(payers, "paid").Count(), () => payers.Error);
            payers.Kill();
            AssertPaymentsAreWhole(members, payers);
        }
        AssertOldClientFindsItsData(members, "default", "p", "z", "b");

        Run(TestedCommand.Path, "groups", "create", "r", "--partitions", "4", "--servers", members.Servers);
        RunOldClient(members, "fill", "r");
        AssertOldClientFindsItsData(members, "r");
        AssertOldClientCannotUseKeyedGroup(members);
        AssertOldReleaseIsRefusedmembers[0];
    }

    /// <summary>Totem runs the primitives at every member, so rules that changed at different log positions would split them.</summary>
    [NeedsFact(Needs.Release)]
    public void Totem_members_stay_equal_through_a_rolling_upgrade()
    {
        using var members = StartOld("totem");
        RunOldClient(members, "fill", "default");
        using (var locker = Start(members.Servers, "busy", 1))
        {
            Upgrade(members, () => Grants(locker).Count, () => locker.Error);
            OneAtATime(Ends(locker), atLeast: 3);
        }
        AssertOldClientFindsItsData(members, "default");

        // Each member replays its log, which has entries of both levels, and must arrive at the same state as the others.
        foreach (var member in members.Members)
            Restart(member, TestedCommand.Path);
        Wait.Until(() => members.Members.Select(StateOf).Distinct().Count() == 1, "all members have the same state");
        AssertOldReleaseIsRefusedmembers[0];
    }

    private static ProcessCluster StartOld(string protocol)
    {
        var members = ProcessCluster.Create(3, new ClusterOptions { Protocol = protocol, ElectionTimeoutMs = null });
        foreach (var member in members.Members)
        {
            member.Program = s_oldCommand;
            member.Start();
        }
        foreach (var member in members.Members)
            member.WaitUntilServing();
        return members;
    }

    /// <summary>Replaces each member. The load must advance before and after each step, and a client must keep its locks.</summary>
    private void Upgrade(ProcessCluster members, Func<int> progress, Func<string> errors)
    {
        using var holder = Start(members.Servers, $"kept*{Locks}", 0);
        Wait.Until(() => Grants(holder).Count == Locks, "a client has all its locks");
        AwaitProgress();
        foreach (var member in members.Members)
        {
            Restart(member, TestedCommand.Path);
            AwaitProgress();
        }
        Assert.Empty(Lines(holder, "lost"));

        void AwaitProgress()
        {
            int goal = progress() + 20;
            Wait.Until(() => progress() >= goal || errors().Length > 0, "the load goes on");
            Assert.Equal("", errors());
        }
    }

    private static void Restart(ClusterMember member, string program)
    {
        Assert.Equal(0, member.Stop());
        var ours = member;
        ours.Program = program;
        ours.Start();
        Wait.Until(() => ours.ReadyLine is not null || !ours.IsRunning, $"member {member.Id} is ready");
        Assert.True(ours.IsRunning, ours.Output());
    }

    private void AssertPaymentsAreWhole(ProcessCluster members, ChildProcess payers)
    {
        using var sum = Start(members.Servers, "paid", 0);
        Assert.True(sum.WaitForExit(60) && sum.ExitCode == 0, sum.Error + members.Output());
        Assert.Equal("0", Lines(sum, "sum").Single()[1]);
        var receipts = Lines(sum, "receipt").ToDictionary(line => line[1], line => Number(line[2]));
        foreach (var payments in Lines(payers, "paid").GroupBy(line => line[1], line => Number(line[2])))
            Assert.InRange(receipts.GetValueOrDefault(payments.Key), payments.Max(), payments.Max() + 1);
    }

    /// <summary>Compares the output with that of the release, except for versions, which depend on the log.</summary>
    private void AssertOldClientFindsItsData(ProcessCluster members, params string[] groups)
    {
        string recorded = Path.Combine(Checkout.Root, "tests/Quorate.Release.Tests/Released/a2f511f/typed/typed-groups.typed");
        using var facts = JsonDocument.Parse(File.ReadAllText(recorded));
        var expected = facts
            .RootElement.GetProperty("lines")
            .EnumerateArray()
            .Select(line => line.GetString()!)
            .Where(line => line.Split(' ')[0] is var group && (groups.Contains(group) || group == "cookie:"));
        string[] printed = RunOldClient(members, "show", groups).TrimEnd('\n').Split('\n');
        Assert.Equal(expected.Select(WithoutVersion), printed.Select(WithoutVersion));
    }

    private void AssertOldClientCannotUseKeyedGroup(ProcessCluster members)
    {
        Run(TestedCommand.Path, "groups", "create", "k", "--partitions", "2", "--partition-by", "key", "--servers", members.Servers);
        var put = ChildProcess.Run([s_oldCommand, "map", "put", "m", "a", "1", "--group", "k", "--servers", members.Servers]);
        Assert.NotEqual(0, put.Code);
        Assert.Contains("partitioned by key", put.Error, StringComparison.Ordinal);
        var list = ChildProcess.Run([s_oldCommand, "groups", "--json", "--servers", members.Servers]);
        Assert.Equal(0, list.Code);
        Assert.Contains("upgrade the client", list.Output, StringComparison.Ordinal);
    }

    private static void AssertOldReleaseIsRefused(ClusterMember member)
    {
        Assert.Equal(0, member.Stop());
        member.Program = s_oldCommand;
        member.Start();
        Assert.True(member.Process.WaitForExit(60), "a2f511f serves a directory that follows newer rules\n" + member.Output());
        Assert.Equal(2, member.Process.ExitCode);
        Assert.Contains("written by a newer version (format 10", member.Process.Error, StringComparison.Ordinal);
    }

    /// <summary>Returns the state digest, which a2f511f prints in hexadecimal.</summary>
    private static long StateOf(ClusterMember member) =>
        Convert.ToInt64(
            member.FourLetterWord("mntr").Split("zk_state_digest\t")[1].Split('\n')[0],
            member.Program == s_oldCommand ? 16 : 10
        );

    private string RunOldClient(ProcessCluster members, string verb, params string[] groups) =>
        Run([Path.Combine(OldReleases.Release, "stored", "Stored"), verb, members.Servers, .. groups]);

    private string Run(params string[] command)
    {
        var (code, output, error) = ChildProcess.Run(command, 180);
        Assert.True(code == 0, $"{string.Join(' ', command)} ended with {code}: {error}");
        return output;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static string WithoutVersion(string line) => Version().Replace(line, "]");

    [GeneratedRegex(@"\]@\d+")]
    private static partial Regex Version();
}
