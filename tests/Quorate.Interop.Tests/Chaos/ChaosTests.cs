using System.Globalization;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Chaos;

/// <summary>
/// Runs <c>quorate chaos</c>, which kills, pauses and isolates real members and fills their disks, and checks that nothing is lost.
/// </summary>
public sealed partial class ChaosTests(ITestOutputHelper output)
{
    /// <summary>Gets the runs. Only ./test --full uses the other protocols, whose members OutagesTests kills in every run.</summary>
    public static TheoryData<string, int> Kills =>
        Amounts.Full
            ? new()
            {
                { "raft", 200 },
                { "multi-paxos", 80 },
                { "zab", 80 },
                { "totem", 80 },
            }
            : new() { { "raft", 4 } };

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
            300 + 10 * replacements
        );

        output.WriteLine(text);
        Assert.True(code == 0, text + error);
        Assert.Matches("(?s)start first.*stop first.*all at once.*scale.*kill a voter.*no violation in [1-9]", text);
    }

    [Theory]
    [MemberData(nameof(Kills))]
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
                Amounts.Full ? "9" : "4",
                "--seed",
                Amounts.Full ? "2" : "1",
                "--data",
                Path.Combine(directory, "members"),
            ],
            Amounts.Full ? 1500 : 300
        );
        output.WriteLine(text + error);
        Assert.True(code == 0, text + error);
        Assert.Contains("violations", text, StringComparison.Ordinal);
        Assert.InRange(Number(KillsLine(), text), kills, 2 * kills);
        // The seed chooses the faults, and a short run must include both kinds.
        Assert.Contains("kill -9", text, StringComparison.Ordinal);
        Assert.Contains("SIGSTOP", text, StringComparison.Ordinal);
        // A run without operations would also report no violations.
        Assert.True(Number(AcknowledgedLine(), text) > 100 * kills, text);
        Assert.True(Number(EventsLine(), text) > 0, text);
        Assert.True(Number(OwnershipsLine(), text) > 0, text);
        Assert.False(Directory.Exists(Path.Combine(directory, "members")), "The data must be kept only after a violation.");
    }

    private static long Number(Regex line, string text) =>
        long.Parse(line.Match(text).Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"kills and pauses\W+([0-9,]+) ")]
    private static partial Regex KillsLine();

    [GeneratedRegex(@"operations acknowledged\W+([0-9,]+) ")]
    private static partial Regex AcknowledgedLine();

    [GeneratedRegex(@"([0-9,]+) events")]
    private static partial Regex EventsLine();

    [GeneratedRegex(@"([0-9,]+) ownerships")]
    private static partial Regex OwnershipsLine();
}
