using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Checks which operations stay available when a member is cut off from the others.</summary>
[Collection(Exclusive.Name), Trait("Category", "Exclusive")]
public sealed partial class PartitionTests
{
    [Fact]
    public void An_isolated_member_answers_only_gossip_and_the_writes_of_both_sides_are_kept()
    {
        var (code, output, error) = ChildProcess.Run([TestedCommand.Managed, "bench", "partition", "--seconds", "4"]);
        Assert.True(code == 0, output + error);
        Assert.Equal([true, true, false], Answered(output, "raft map, writes"));
        Assert.Equal([true, true, false], Answered(output, "raft map, reads"));
        Assert.Equal([true, true, true], Answered(output, "gossip map, writes"));
        Assert.Equal([true, true, true], Answered(output, "gossip map, reads"));
        // The last writes of members 1 and 2 may be concurrent, too.
        Assert.Matches("^  gossip map  (member [12]'s client and )+member 3's client$", output.TrimEnd().Split('\n')[^1]);
    }

    /// <summary>Returns for each member whether it answered any request.</summary>
    private static bool[] Answered(string output, string row)
    {
        string line = output.Split('\n').Single(l => l.Contains(row, StringComparison.Ordinal));
        return [.. Counts().Matches(line).Select(static m => int.Parse(m.Groups[1].ValueSpan, CultureInfo.InvariantCulture) > 0)];
    }

    [GeneratedRegex("([0-9]+) of [0-9]+")]
    private static partial Regex Counts();
}
