using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Members that are processes, and a network that is cut between them (CAP).</summary>
public sealed partial class PartitionTests
{
    [Fact]
    public void Of_a_member_that_is_cut_off_only_gossip_answers_and_keeps_what_both_sides_wrote()
    {
        var (code, output, error) = TestedCommand.Run("bench", "partition", "--seconds", "4");
        Assert.True(code == 0, output + error);
        Assert.Equal([true, true, false], Answered(output, "raft map, writes"));
        Assert.Equal([true, true, false], Answered(output, "raft map, reads"));
        Assert.Equal([true, true, true], Answered(output, "gossip map, writes"));
        Assert.Equal([true, true, true], Answered(output, "gossip map, reads"));
        // The last writes of members 1 and 2 may be concurrent, too.
        Assert.Matches("^  gossip map  (member [12]'s client and )+member 3's client$", output.TrimEnd().Split('\n')[^1]);
    }

    /// <summary>Whether each member answered anything.</summary>
    private static bool[] Answered(string output, string row)
    {
        string line = output.Split('\n').Single(l => l.Contains(row, StringComparison.Ordinal));
        return [.. Counts().Matches(line).Select(static m => int.Parse(m.Groups[1].ValueSpan, CultureInfo.InvariantCulture) > 0)];
    }

    [GeneratedRegex("([0-9]+) of [0-9]+")]
    private static partial Regex Counts();
}
