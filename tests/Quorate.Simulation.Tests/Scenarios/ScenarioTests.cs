using System.Runtime.CompilerServices;
using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Scenarios;

/// <summary>
/// Runs the scenario files in this folder. QUORATE_REWRITE=1 updates their transcripts; review the difference before you commit it.
/// </summary>
public class ScenarioTests
{
    public static TheoryData<string> Names => new(Files());

    [Theory, MemberData(nameof(Names))]
    public void A_scenario_passes_and_matches_its_transcript(string name)
    {
        string file = Path.Combine(Folder(), name + ".txt"),
            written = File.ReadAllText(file);
        var (played, broken) = Scenario.Run(written);
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(file, played);
        else
            Assert.Equal(written, played);
        Assert.True(broken is null, broken);
    }

    /// <summary>Checks the limit that operations.md states for a copy that is started without reaching a peer.</summary>
    [Theory, InlineData(24, true), InlineData(25, false)]
    public void An_older_copy_is_detected_after_at_most_24_starts(int starts, bool isDetected)
    {
        string alone = string.Concat(Enumerable.Repeat("start n3\nrun 100ms\nkill n3\n", starts - 1));
        var (played, broken) = Scenario.Run(
            "cluster 3 leader=n1\nstop n3\ncopy n3\nstart n3\nuntil n3 serves\nstop n3\nrestore n3\n"
                + $"isolate n3\n{alone}heal\nstart n3\nrun 500ms\nexpect n3 up\n"
        );
        Assert.True(broken is null, broken);
        Assert.Equal(isDetected, played.Contains("the data directory of member 3 is an older copy", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("cluster 1 protcol=zab", "unexpected setting 'protcol'")]
    [InlineData("cluster 1\nrepeat 2 run 1ms within=1s", "unexpected setting 'within'")]
    [InlineData("cluster 1\nexpect n1 said \"never=said\"", "'n1 said' is false")]
    [InlineData("world core seed=1 faults=1ms protcol=zab\nexpect holds", "unexpected setting 'protcol'")]
    public void No_part_of_a_command_is_ignored(string script, string error) => Assert.Contains(error, Scenario.Run(script).Broken);

    /// <summary>The first line of each file states the rule that it tests, and this folder's README lists those lines.</summary>
    [Fact]
    public void The_README_lists_every_scenario()
    {
        var rows = new List<(string Rule, string Row)>();
        foreach (string name in Files())
        {
            string first = File.ReadLines(Path.Combine(Folder(), name + ".txt")).First();
            int colon = first.IndexOf(": ", StringComparison.Ordinal);
            Assert.True(
                first.StartsWith("# ", StringComparison.Ordinal) && colon > 0,
                $"{name}.txt does not begin with '# page.md §N: the sentence'"
            );
            rows.Add(
                (
                    first[2..colon],
                    $"| {first[2..colon]} | [`{name}`]({name}.txt) | {first[(colon + 2)..].Replace("|", "\\|", StringComparison.Ordinal)} |"
                )
            );
        }
        string file = Path.Combine(Folder(), "README.md"),
            written = File.ReadAllText(file);
        int from = written.IndexOf("| rule |", StringComparison.Ordinal);
        string wanted =
            written[..from]
            + "| rule | file | what it checks |\n|---|---|---|\n"
            + string.Concat(rows.OrderBy(r => r.Rule, StringComparer.Ordinal).Select(r => r.Row + "\n"));
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(file, wanted);
        else
            Assert.Equal(wanted, written);
    }

    private static IEnumerable<string> Files() =>
        Directory.GetFiles(Folder(), "*.txt").Select(f => Path.GetFileNameWithoutExtension(f)!).Order(StringComparer.Ordinal);

    private static string Folder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
