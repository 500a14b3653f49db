using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Interop.Tests.Ground;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Upgrades members of a2f511f one at a time while clients work, as docs/upgrading.md describes. The client of a2f511f writes before the
/// upgrade and reads after it; today's client produces the load, so it also runs against the older members.
/// </summary>
public sealed partial class ReleaseUpgradeTests
{
    private const int Locks = 10;
    private static readonly string s_oldCommand = Path.Combine(Mode.Release, "Quorate.Cli");
    private readonly string _scratch = Path.Combine(Mode.Scratch, "release-upgrade-" + Guid.NewGuid().ToString("N"));

    [InteropFact(Needs.Quorate | Needs.Release)]
    public void A_rolling_upgrade_with_groups_under_load_loses_nothing()
    {
        using var members = StartOld("raft");
        foreach (var (name, protocol) in new[] { ("pay", "raft"), ("p", "multi-paxos"), ("z", "zab"), ("b", "primary-backup") })
            Run(s_oldCommand, "groups", "create", name, "--partitions", "2", "--protocol", protocol, "--servers", members.Servers);
        RunOldClient(members, "fill", "default", "p", "z", "b");

        using (var payers = Start(_scratch, "payers", members.Servers, "pay", 0))
        {
            Upgrade(members, () => Lines(payers, "paid").Count(), () => payers.ErrText);
            payers.KillHard();
            AssertPaymentsAreWhole(members, payers);
        }
        AssertOldClientFindsItsData(members, "default", "p", "z", "b");

        Run(Mode.Quorate, "groups", "create", "r", "--partitions", "4", "--servers", members.Servers);
        RunOldClient(members, "fill", "r");
        AssertOldClientFindsItsData(members, "r");
        AssertOldClientCannotUseKeyedGroup(members);
        AssertOldReleaseIsRefused((QuorateMember)members[0]);
    }

    /// <summary>Totem runs the primitives at every member, so rules that changed at different log positions would split them.</summary>
    [InteropFact(Needs.Quorate | Needs.Release)]
    public void Totem_members_stay_equal_through_a_rolling_upgrade()
    {
        using var members = StartOld("totem");
        RunOldClient(members, "fill", "default");
        using (var locker = Start(_scratch, "locker", members.Servers, "busy", 1))
        {
            Upgrade(members, () => Grants(locker).Count, () => locker.ErrText);
            OneAtATime(Ends(locker), atLeast: 3);
        }
        AssertOldClientFindsItsData(members, "default");

        // Each member replays its log, which has entries of both levels, and must arrive at the same state as the others.
        foreach (var member in members.Members)
            Restart(member, Mode.Quorate);
        WaitFor(() => members.Members.Select(StateOf).Distinct().Count() == 1, "all members have the same state");
        AssertOldReleaseIsRefused((QuorateMember)members[0]);
    }

    private static Ensemble StartOld(string protocol)
    {
        var members = Ensemble.Make(zookeeper: false, 3, new Setting { Protocol = protocol });
        foreach (var member in members.Members.Cast<QuorateMember>())
        {
            member.Program = s_oldCommand;
            member.Start();
        }
        foreach (var member in members.Members)
            member.WaitUntilServing(60);
        return members;
    }

    /// <summary>Replaces each member. The load must advance before and after each step, and a client must keep its locks.</summary>
    private void Upgrade(Ensemble members, Func<int> progress, Func<string> errors)
    {
        using var holder = Start(_scratch, "holder", members.Servers, $"kept*{Locks}", 0);
        WaitFor(() => Grants(holder).Count == Locks, "a client has all its locks");
        AwaitProgress();
        foreach (var member in members.Members)
        {
            Restart(member, Mode.Quorate);
            AwaitProgress();
        }
        Assert.Empty(Lines(holder, "lost"));

        void AwaitProgress()
        {
            int goal = progress() + 20;
            WaitFor(() => progress() >= goal || errors().Length > 0, "the load goes on");
            Assert.Equal("", errors());
        }
    }

    private static void Restart(Member member, string program)
    {
        Assert.Equal(0, member.Stop());
        var ours = (QuorateMember)member;
        ours.Program = program;
        ours.Start();
        WaitFor(() => ours.ReadyLine is not null || !ours.Runs, $"member {member.Id} is ready");
        Assert.True(ours.Runs, ours.Words());
    }

    private void AssertPaymentsAreWhole(Ensemble members, Child payers)
    {
        using var sum = Start(_scratch, "sum", members.Servers, "paid", 0);
        Assert.True(sum.WaitForExit(60) && sum.ExitCode == 0, sum.ErrText + members.Words());
        Assert.Equal("0", Lines(sum, "sum").Single()[1]);
        var receipts = Lines(sum, "receipt").ToDictionary(line => line[1], line => Number(line[2]));
        foreach (var payments in Lines(payers, "paid").GroupBy(line => line[1], line => Number(line[2])))
            Assert.InRange(receipts.GetValueOrDefault(payments.Key), payments.Max(), payments.Max() + 1);
    }

    /// <summary>Compares the output with that of the release, except for versions, which depend on the log.</summary>
    private void AssertOldClientFindsItsData(Ensemble members, params string[] groups)
    {
        string recorded = Path.Combine(Mode.Root, "tests/Quorate.Release.Tests/Released/a2f511f/typed/typed-groups.typed");
        using var facts = JsonDocument.Parse(File.ReadAllText(recorded));
        var expected = facts
            .RootElement.GetProperty("lines")
            .EnumerateArray()
            .Select(line => line.GetString()!)
            .Where(line => line.Split(' ')[0] is var group && (groups.Contains(group) || group == "cookie:"));
        string[] printed = RunOldClient(members, "show", groups).TrimEnd('\n').Split('\n');
        Assert.Equal(expected.Select(WithoutVersion), printed.Select(WithoutVersion));
    }

    private void AssertOldClientCannotUseKeyedGroup(Ensemble members)
    {
        Run(Mode.Quorate, "groups", "create", "k", "--partitions", "2", "--partition-by", "key", "--servers", members.Servers);
        var put = Child.Run(_scratch, [s_oldCommand, "map", "put", "m", "a", "1", "--group", "k", "--servers", members.Servers], 60);
        Assert.NotEqual(0, put.Code);
        Assert.Contains("partitioned by key", put.Err, StringComparison.Ordinal);
        var list = Child.Run(_scratch, [s_oldCommand, "groups", "--json", "--servers", members.Servers], 60);
        Assert.Equal(0, list.Code);
        Assert.Contains("upgrade the client", list.Out, StringComparison.Ordinal);
    }

    private static void AssertOldReleaseIsRefused(QuorateMember member)
    {
        Assert.Equal(0, member.Stop());
        member.Program = s_oldCommand;
        member.Start();
        Assert.True(member.Child!.WaitForExit(60), "a2f511f serves a directory that follows newer rules\n" + member.Words());
        Assert.Equal(2, member.Child.ExitCode);
        Assert.Contains("written by a newer version (format 10", member.Child.ErrText, StringComparison.Ordinal);
    }

    /// <summary>Returns the state digest, which a2f511f prints in hexadecimal.</summary>
    private static long StateOf(Member member) =>
        Convert.ToInt64(
            member.Word("mntr").Split("zk_state_digest\t")[1].Split('\n')[0],
            ((QuorateMember)member).Program == s_oldCommand ? 16 : 10
        );

    private string RunOldClient(Ensemble members, string verb, params string[] groups) =>
        Run([Path.Combine(Mode.Release, "stored", "Stored"), verb, members.Servers, .. groups]);

    private string Run(params string[] command)
    {
        var (code, output, error) = Child.Run(Path.Combine(_scratch, "command"), command, 180);
        Assert.True(code == 0, $"{string.Join(' ', command)} ended with {code}: {error}");
        return output;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static string WithoutVersion(string line) => Version().Replace(line, "]");

    [GeneratedRegex(@"\]@\d+")]
    private static partial Regex Version();
}
