using System.Runtime.CompilerServices;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>Tests the coverage counters, and the rule numbers that the documentation uses.</summary>
public class CoverageTests
{
    [Fact]
    public void Every_counted_rule_has_one_number_and_a_description()
    {
        Assert.Equal(Enum.GetValues<Rule>().Order(), RuleCatalog.All.Select(r => r.Rule).Order());
        Assert.All(RuleCatalog.All, r => Assert.NotEmpty(r.Text));
    }

    [Theory]
    [InlineData("Raft", "raft.md")]
    [InlineData("Multi-Paxos", "multi-paxos.md")]
    [InlineData("ZAB", "zab.md")]
    [InlineData("PBFT", "pbft.md")]
    [InlineData("Totem", "totem.md")]
    [InlineData("Primary-backup", "primary-backup.md")]
    public void The_page_of_a_protocol_has_the_same_rule_numbers(string protocol, string page) =>
        Assert.Contains(
            ListOf(protocol),
            File.ReadAllText(Path.Combine(Root(), "docs", "internals", "protocols", page)),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_run_records_which_messages_each_role_received()
    {
        var tally = new CoverageTally();
        for (ulong seed = 1; seed <= 4; seed++)
            tally.Add(SimRun.Run(seed, new SimOptions()));
        Assert.Equal(4, tally.Seeds);
        int Named(string name) => tally.Classifier!.Names.ToList().IndexOf(name);
        Assert.Equal(4, tally.SeedsOf(Named("AppendEntries"), Role.Follower));
        // The reply is sent after the disk write.
        Assert.Equal(4, tally.SeedsOf(Named("AppendEntries"), Role.Follower, Named("AppendAccepted")));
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
        Assert.Equal(0, tally.SeedsOf(Rule.SessionExpired)); // the core simulation has no sessions
    }
#endif

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", ".."));

    /// <summary>Builds the numbered list that a protocol's page must contain.</summary>
    private static string ListOf(string protocol)
    {
        var text = new System.Text.StringBuilder();
        foreach (var rule in RuleCatalog.All)
            if (rule.Section.StartsWith(protocol, StringComparison.Ordinal))
                text.Append(System.Globalization.CultureInfo.InvariantCulture, $"{rule.Number}. {rule.Text} (`{rule.Rule}`)\n");
        return text.ToString();
    }
}
