using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Tests;

/// <summary>What cores note from level 1 on is read by operators: as a sentence, with the numbers in their places.</summary>
public partial class CoreNotesTests
{
    [Theory]
    [InlineData("damaged entry brought back: index, term", 5, 2, 0, "damaged entry repaired by the leader: entry 5 of term 2")]
    [InlineData(
        "whole entries above go with it: from, to",
        164,
        204,
        0,
        "the undamaged entries 164 to 204 are discarded too, because they follow a discarded entry"
    )]
    [InlineData(
        "a member lies: two batches for one slot: who, view, slot",
        1,
        0,
        7,
        "member 1 violated the protocol: two batches for one slot (view 0, slot 7)"
    )]
    [InlineData("stands aside: its key is another one", 0, 0, 0, "this member is not participating: its key is another one")]
    public void A_fact_for_operators_is_a_sentence(string fact, long a, long b, long c, string line) =>
        Assert.Equal(line, CoreLogMessages.Of(2, fact, a, b, c).Text);

    [Fact]
    public void A_fact_for_traces_has_its_numbers_behind_it() =>
        Assert.Equal((LogEvent.Protocol, "leader in term 5"), CoreLogMessages.Of(0, "leader in term", 5, 0, 0));

    [Fact]
    public void Every_fact_for_operators_in_the_cores_has_its_sentence()
    {
        int found = 0;
        foreach (
            string file in Directory.EnumerateFiles(Path.Combine(Root(), "src", "Quorate.Protocols"), "*.cs", SearchOption.AllDirectories)
        )
        foreach (Match note in ForOperators().Matches(File.ReadAllText(file)))
        foreach (Match text in Literal().Matches(note.Value))
        {
            found++;
            string fact = text.Groups[1].Value;
            if (fact.StartsWith(": ", StringComparison.Ordinal))
                continue; // the end of one that is put together
            Assert.False(
                CoreLogMessages.Of(1, fact, 1, 2, 3).Text.EndsWith(" 1 2 3", StringComparison.Ordinal),
                $"{Path.GetFileName(file)}: '{fact}' has no sentence in CoreNotes"
            );
        }
        Assert.True(found > 15, $"only {found} were found");
    }

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));

    [GeneratedRegex(@"\b(_out|outbox)\.Log\([^;]*level: [123]\)")]
    private static partial Regex ForOperators();

    [GeneratedRegex("\"([^\"]+)\"")]
    private static partial Regex Literal();
}
