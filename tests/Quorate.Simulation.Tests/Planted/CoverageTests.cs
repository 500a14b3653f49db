using System.Runtime.CompilerServices;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>What is counted, and the numbers that pages give to it.</summary>
public class CoverageTests
{
    [Fact]
    public void Every_rule_that_the_code_counts_has_one_number_and_a_text()
    {
        Assert.Equal(Enum.GetValues<Rule>().Order(), RuleCatalog.All.Select(r => r.Rule).Order());
        Assert.All(RuleCatalog.All, r => Assert.NotEmpty(r.Text));
    }

    [Theory]
    [InlineData("Raft", "Raft")]
    [InlineData("Multi-Paxos", "MultiPaxos")]
    [InlineData("ZAB", "Zab")]
    [InlineData("PBFT", "Pbft")]
    [InlineData("Totem", "Totem")]
    [InlineData("Primary-backup", "PrimaryBackup")]
    public void A_protocols_README_has_the_same_numbers(string room, string folder) =>
        Assert.Contains(
            ListOf(room),
            File.ReadAllText(Path.Combine(Root(), "src", "Quorate.Protocols", folder, "README.md")),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_world_says_which_messages_came_to_whom()
    {
        var tally = new CoverageTally();
        for (ulong seed = 1; seed <= 4; seed++)
            tally.Add(SimRun.Run(seed, new SimOptions()));
        Assert.Equal(4, tally.Seeds);
        int Named(string name) => tally.Classifier!.Names.ToList().IndexOf(name);
        Assert.Equal(4, tally.SeedsOf(Named("AppendEntries"), Role.Follower));
        Assert.Equal(4, tally.SeedsOf(Named("AppendEntries"), Role.Follower, Named("AppendAccepted"))); // it leaves when the disk is done
        Assert.Equal(0, tally.SeedsOf(Named("VoteGranted"), Role.Learner));
        Assert.InRange(tally.Reached, 10, tally.Pairs - 10);
    }

#if MUTANTS
    [Fact]
    [Trait("Category", "Mutants")]
    public void A_rule_counts_in_the_seeds_that_reach_it()
    {
        var tally = new CoverageTally();
        for (ulong seed = 1; seed <= 3; seed++)
            tally.Add(SimRun.Run(seed, new SimOptions()));
        Assert.Equal(3, tally.SeedsOf(Rule.TermOpened));
        Assert.Equal(0, tally.SeedsOf(Rule.SessionExpired)); // the core world has none
    }
#endif

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", ".."));

    /// <summary>The numbered list of a protocol's README.</summary>
    private static string ListOf(string room)
    {
        var text = new System.Text.StringBuilder();
        foreach (var rule in RuleCatalog.All)
            if (rule.Section.StartsWith(room, StringComparison.Ordinal))
                text.Append(System.Globalization.CultureInfo.InvariantCulture, $"{rule.Number}. {rule.Text} (`{rule.Rule}`)\n");
        return text.ToString();
    }
}
