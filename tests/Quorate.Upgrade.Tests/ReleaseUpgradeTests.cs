using Xunit.Abstractions;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Upgrade.Tests;

/// <summary>
/// Upgrades the members of an earlier release one at a time under load, as docs/run/upgrading.md describes. The client of that release
/// writes before the upgrade and reads after it. The current client produces the load, so it also runs against the older members.
/// </summary>
public sealed class ReleaseUpgradeTests(ITestOutputHelper output)
{
    /// <summary>The format that a data directory has during the rollback window.</summary>
    private const int WindowFormat = 17;

    /// <summary>The format of the first release whose clients support groups that are partitioned by key.</summary>
    private const int KeyedGroupsFormat = 6;

    private const int Locks = 10;

    [Theory, NewestRelease]
    public void A_rolling_upgrade_from_the_newest_release_loses_nothing(string release) => UpgradeWithGroups(EarlierRelease.Named(release));

    [Theory, OlderReleases, Trait("Tier", "Full")]
    public void A_rolling_upgrade_from_an_older_release_loses_nothing(string release) => UpgradeWithGroups(EarlierRelease.Named(release));

    [Theory, NewestRelease, Trait("Category", "Exclusive")]
    public void Totem_members_stay_equal_through_an_upgrade_from_the_newest_release(string release) =>
        UpgradeTotem(EarlierRelease.Named(release));

    [Theory, OlderReleases, Trait("Tier", "Full"), Trait("Category", "Exclusive")]
    public void Totem_members_stay_equal_through_an_upgrade_from_an_older_release(string release) =>
        UpgradeTotem(EarlierRelease.Named(release));

    private void UpgradeWithGroups(EarlierRelease old)
    {
        using var cluster = ProcessCluster.Start(3, OldProcesses.ClusterOf(old, output.WriteLine));
        foreach (var (name, protocol) in new[] { ("pay", "raft"), ("p", "multi-paxos"), ("z", "zab"), ("b", "primary-backup") })
            RunOldCommand(old, cluster, "groups", "create", name, "--partitions", "2", "--protocol", protocol).AssertSuccess();
        RunOldClient(old, cluster, "fill", "default", "p", "z", "b");

        using (var payers = StartPayers(cluster))
        {
            Upgrade(cluster, payers, () => Lines(payers, "paid").Count());
            payers.Kill();
            AssertNoPaymentIsLost(cluster, payers);
        }
        AssertOldClientFindsItsData(old, cluster, "default", "p", "z", "b");

        cluster.Run("groups", "create", "r", "--partitions", "4").AssertSuccess();
        cluster.Run("groups", "create", "k", "--partitions", "2", "--partition-by", "key").AssertSuccess();
        AssertOldClientCanUseGroups(old, cluster, old.Format >= KeyedGroupsFormat ? ["r", "k"] : ["r"]);
        if (old.Format < KeyedGroupsFormat)
            AssertOldClientIsRefusedByKeyedGroup(old, cluster, "k");
        AssertRollbackDependsOnFormat(old, cluster[0]);
    }

    /// <summary>Totem runs the primitives at every member, so all must change their rules at the same log position.</summary>
    private void UpgradeTotem(EarlierRelease old)
    {
        using var cluster = ProcessCluster.Start(3, OldProcesses.ClusterOf(old, output.WriteLine) with { Protocol = "totem" });
        RunOldClient(old, cluster, "fill", "default");
        using (var locker = Start(cluster.Servers, "busy", Amounts.Of(20, 1)))
        {
            Upgrade(cluster, locker, () => Grants(locker).Count);
            OneAtATime(Ends(locker), atLeast: 3);
        }
        AssertOldClientFindsItsData(old, cluster, "default");

        // Each member replays its log, which has entries of both releases, and must arrive at the same state as the others.
        foreach (var member in cluster.Members)
            Restart(member, TestedCommand.Path);
        cluster.WaitUntil(() => cluster.Members.Select(StateDigestOf).Distinct().Count() == 1, "all members have the same state");
        AssertRollbackDependsOnFormat(old, cluster[0]);
    }

    /// <summary>Replaces each member. The load must advance before and after each step, and a client must keep its locks.</summary>
    private static void Upgrade(ProcessCluster cluster, ChildProcess load, Func<int> progress)
    {
        using var holder = Start(cluster.Servers, $"kept*{Locks}", 0);
        holder.WaitUntil(() => Grants(holder).Count == Locks);
        WaitForProgress();
        foreach (var member in cluster.Members)
        {
            Restart(member, TestedCommand.Path);
            WaitForProgress();
        }
        Assert.Empty(Lines(holder, "lost"));

        void WaitForProgress()
        {
            int goal = progress() + 20;
            load.WaitUntil(() => progress() >= goal || load.Error.Length > 0, "the load advances");
            Assert.Equal("", load.Error);
        }
    }

    /// <summary>Starts ten clients that pause between their transactions, except in ./test --full.</summary>
    private static ChildProcess StartPayers(ProcessCluster cluster) =>
        ChildProcess.Start(
            ["dotnet", Interop.Tests.Typed.Workers.Program, cluster.Servers, "pay", "0"],
            new ChildOptions { Environment = [("PAYER_PAUSE_MS", $"{Amounts.Of(400, 0)}")] }
        );

    private static void Restart(ClusterMember member, string program)
    {
        Replace(member, program);
        member.Process.WaitUntil(() => member.ReadyLine is not null, $"member {member.Id} is ready");
    }

    private static void Replace(ClusterMember member, string program)
    {
        Assert.Equal(0, member.Stop(Wait.Seconds));
        member.Program = program;
        member.Start();
    }

    private static void AssertNoPaymentIsLost(ProcessCluster cluster, ChildProcess payers)
    {
        using var sum = Start(cluster.Servers, "paid", 0);
        Assert.True(sum.WaitForExitCode() == 0, sum.Tail());
        Assert.Equal("0", Lines(sum, "sum").Single()[1]);
        var receipts = Lines(sum, "receipt").ToDictionary(line => line[1], line => int.Parse(line[2]));
        foreach (var payments in Lines(payers, "paid").GroupBy(line => line[1], line => int.Parse(line[2])))
            Assert.InRange(receipts.GetValueOrDefault(payments.Key), payments.Max(), payments.Max() + 1);
    }

    private static void AssertOldClientCanUseGroups(EarlierRelease old, ProcessCluster cluster, string[] groups)
    {
        RunOldClient(old, cluster, "fill", groups);

        // The data outside the groups has now been filled twice. The program would wait for a one-off job whose id was already used.
        using var show = ChildProcess.Start(OldClient(old, cluster, "show", groups), OldProcesses.Options);
        show.WaitUntil(() => show.Output.Contains("cookie:", StringComparison.Ordinal), "the old client has printed the groups");
        Assert.Equal(RecordedCluster.LinesWithoutVersions(old.Name, groups).Where(IsOfGroup), LinesOf(show.Output).Where(IsOfGroup));

        bool IsOfGroup(string line) => groups.Contains(line.Split(' ')[0]);
    }

    private static void AssertOldClientFindsItsData(EarlierRelease old, ProcessCluster cluster, params string[] groups) =>
        Assert.Equal(RecordedCluster.LinesWithoutVersions(old.Name, groups), LinesOf(RunOldClient(old, cluster, "show", groups)));

    private static IEnumerable<string> LinesOf(string output) => output.TrimEnd('\n').Split('\n').Select(RecordedCluster.WithoutVersion);

    private static void AssertOldClientIsRefusedByKeyedGroup(EarlierRelease old, ProcessCluster cluster, string group)
    {
        var put = RunOldCommand(old, cluster, "map", "put", "m", "a", "1", "--group", group);
        Assert.NotEqual(0, put.Code);
        Assert.Contains("partitioned by key", put.Error, StringComparison.Ordinal);
        Assert.Contains("upgrade the client", RunOldCommand(old, cluster, "groups", "--json").AssertSuccess(), StringComparison.Ordinal);
    }

    /// <summary>Checks that the old release serves the upgraded directory if it knows its format, and otherwise refuses it.</summary>
    private static void AssertRollbackDependsOnFormat(EarlierRelease old, ClusterMember member)
    {
        if (old.Format == WindowFormat)
        {
            Restart(member, old.Command);
            return;
        }
        Replace(member, old.Command);
        Assert.Equal(2, member.Process.WaitForExitCode());
        Assert.Contains($"written by a newer version (format {WindowFormat}", member.Process.Error, StringComparison.Ordinal);
    }

    private static string StateDigestOf(ClusterMember member) => member.FourLetterWord("mntr").Split("zk_state_digest\t")[1].Split('\n')[0];

    private static string RunOldClient(EarlierRelease old, ProcessCluster cluster, string verb, params string[] groups) =>
        ChildProcess.Run(OldClient(old, cluster, verb, groups), 180, OldProcesses.Options).AssertSuccess();

    private static string[] OldClient(EarlierRelease old, ProcessCluster cluster, string verb, string[] groups) =>
        [old.StoredProgram, verb, EarlierRelease.ServersForStoredProgram(cluster.Servers), .. groups];

    private static ProcessResult RunOldCommand(EarlierRelease old, ProcessCluster cluster, params string[] arguments) =>
        ChildProcess.Run([old.Command, .. arguments, "--servers", cluster.Servers], 180, OldProcesses.Options);
}
