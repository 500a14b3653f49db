using System.Globalization;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Chaos;

/// <summary>
/// Runs <c>quorate chaos</c>, which kills, pauses and isolates real members, cuts their power and fills their disks.
/// </summary>
public sealed class ChaosTests(ITestOutputHelper output)
{
    [Theory, InlineData("raft", 300), InlineData("zab", 9), InlineData("multi-paxos", 9)]
    [Trait("Tier", "Full")]
    public void Deployments_lose_no_write_no_change_and_no_lock(string protocol, int replacements)
    {
        string directory = Path.Combine(Scratch.NewDirectory(), "instances");

        var (code, text, error) = ChildProcess.Run(
            [
                TestedCommand.Managed,
                "chaos",
                "--slow-requests",
                "--deploy",
                $"{replacements}",
                "--protocol",
                protocol,
                "--data",
                directory,
                "--command",
                TestedCommand.Path,
            ],
            300 + 30 * replacements
        );

        output.WriteLine(text);
        Assert.True(code == 0, text + error);
        Assert.Matches("(?s)start first.*stop first.*all at once.*scale.*kill a voter.*no violation in [1-9]", text);
    }

    [Theory, InlineData("raft", 200), InlineData("multi-paxos", 80), InlineData("zab", 80), InlineData("totem", 80)]
    [Trait("Tier", "Full")]
    public void All_guarantees_hold_while_members_are_killed_and_paused(string protocol, int kills)
    {
        string directory = Scratch.NewDirectory();

        var (code, text, error) = ChildProcess.Run(
            [
                TestedCommand.Managed,
                "chaos",
                "--protocol",
                protocol,
                "--kills",
                kills.ToString(CultureInfo.InvariantCulture),
                "--clients",
                "9",
                "--seed",
                "2",
                "--data",
                Path.Combine(directory, "members"),
            ],
            300 + 20 * kills
        );
        output.WriteLine(text + error);
        Assert.True(code == 0, text + error);
        Assert.Contains("violations", text, StringComparison.Ordinal);
        Assert.InRange(Number(@"kills and pauses\W+([0-9,]+) ", text), kills, 2 * kills);
        // The seed chooses the faults, and the run must include both kinds.
        Assert.Contains("kill -9", text, StringComparison.Ordinal);
        Assert.Contains("SIGSTOP", text, StringComparison.Ordinal);
        // A run without operations would also report no violations.
        Assert.True(Number(@"operations acknowledged\W+([0-9,]+) ", text) > 100 * kills, text);
        Assert.True(Number("([0-9,]+) events", text) > 0, text);
        Assert.True(Number("([0-9,]+) ownerships", text) > 0, text);
        Assert.False(Directory.Exists(Path.Combine(directory, "members")), "The data must be kept only after a violation.");
    }

    [NeedsTheory(Needs.LoopDevices), FullData("--members"), InlineData("--join")]
    public void Transactions_are_strictly_serializable_through_power_cuts(string forming)
    {
        string directory = Scratch.NewDirectory();
        string history = Path.Combine(directory, "history.edn");
        ulong cuts = Amounts.Of(2, 100);
        ulong transactions = Amounts.Of(300, 100_000);
        string[] join = forming == "--join" ? [forming] : [];

        var (code, text) = Chaos(
            directory,
            ["--power-cuts", $"{cuts}", "--transactions", $"{transactions}", "--history", history, .. join]
        );

        Assert.True(code == 0, text);
        Assert.InRange(Number(@"power cuts\W+([0-9,]+) ", text), (long)cuts, long.MaxValue);
        Assert.InRange(Number(@"StrictlySerializable\W+([0-9,]+) ", text), (long)transactions, long.MaxValue);
        string[] evidence = ["across groups", "grants", "deliveries", "changes", "duplicates", "ordered deliveries", "owners of shards"];
        Assert.All(evidence, what => Assert.True(Number($"([0-9,]+) {what}", text) > 0, text));
        Assert.InRange(File.ReadLines(history).Count(static line => line.Contains(":type :ok")), (long)transactions, long.MaxValue);
        AssertNoDeviceRemains(directory);
    }

    [NeedsTheory(Needs.LoopDevices), InlineData("session-reads"), InlineData("unsynced"), Trait("Tier", "Full")]
    public void The_history_of_an_unsafe_configuration_is_rejected(string control)
    {
        string directory = Scratch.NewDirectory();

        var (code, text) = Chaos(directory, ["--control", control, "--transactions", "600"]);

        Assert.True(code == 1 && text.Contains("violates StrictlySerializable"), text);
        Assert.NotEmpty(File.ReadLines(Path.Combine(directory, "members", "history.edn")));
        AssertNoDeviceRemains(directory);
    }

    [NeedsFact(Needs.LoopDevices), Trait("Tier", "Full")]
    public void Without_the_privilege_to_mount_it_says_so_and_runs_the_other_faults()
    {
        string[] withoutPrivilege = ["setpriv", "--bounding-set", "-sys_admin", "--inh-caps", "-sys_admin"];

        var (code, text) = Chaos(Scratch.NewDirectory(), ["--power-cuts", "1"], withoutPrivilege);

        Assert.True(code == 0, text);
        Assert.Matches("power cuts and full disks are skipped: cannot mount .*Operation not permitted", text);
        Assert.Contains("kill -9 of all members", text, StringComparison.Ordinal);
        Assert.Equal(0, Number(@"power cuts\W+([0-9,]+) ", text));
    }

    [NeedsFact(Needs.LoopDevices)]
    public async Task A_killed_run_leaves_no_device_behind()
    {
        string directory = Scratch.NewDirectory();
        using var run = ChildProcess.Start([TestedCommand.Managed, "chaos", "--data", directory]);
        await Wait.UntilAsync(() => File.Exists(Path.Combine(directory, "quorate", "3", "log")));
        Assert.Equal(3, DevicesIn(directory));

        run.Signal(ChildProcess.SigKill);

        await Wait.UntilAsync(() => DevicesIn(directory) == 0);
    }

    [NeedsFact(Needs.LoopDevices), Trait("Tier", "Full")]
    public async Task An_interrupted_run_behind_a_symbolic_link_checks_and_exports_a_complete_history()
    {
        string directory = Scratch.NewDirectory();
        string history = Path.Combine(directory, "history.edn");
        string data = Path.Combine(Directory.CreateSymbolicLink(Path.Combine(directory, "link"), Scratch.NewDirectory()).FullName, "a b");
        using var run = ChildProcess.Start([TestedCommand.Managed, "chaos", "--clients", "2", "--data", data, "--history", history]);
        await run.WaitUntilAsync(() => run.Error.Contains("power cuts, "), "the first fault", 300);

        run.Signal(ChildProcess.SigTerm);

        Assert.Equal(130, run.WaitForExitCode());
        Assert.Matches(@"(?s)interrupted.*power cut of all members.*StrictlySerializable.*violations\W+none", run.Output);
        string[] lines = File.ReadAllLines(history);
        Assert.Equal(lines.Length, 2 * lines.Count(static line => line.Contains(":type :invoke")));
        Assert.False(Directory.Exists(data));
    }

    private static int DevicesIn(string directory) => ChildProcess.Run(["losetup", "--list"]).Output.Split(directory).Length - 1;

    private static void AssertNoDeviceRemains(string directory) => Assert.Equal(0, DevicesIn(directory));

    private (int Code, string Text) Chaos(string directory, string[] options, params string[] launcher)
    {
        string[] common = ["chaos", "--clients", "3", "--seed", "1", "--data", Path.Combine(directory, "members")];
        var (code, text, error) = ChildProcess.Run([.. launcher, TestedCommand.Managed, .. common, .. options], Amounts.Full ? 3000 : 400);
        output.WriteLine(text + error);
        return (code, text + error);
    }

    private static long Number(string pattern, string text) =>
        long.Parse(Regex.Match(text, pattern).Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
}
