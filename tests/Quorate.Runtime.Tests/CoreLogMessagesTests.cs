using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Tests;

/// <summary>Tests that the events of protocol cores from level 1 up become sentences for operators.</summary>
public partial class CoreLogMessagesTests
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
    public void An_event_for_operators_becomes_a_sentence(string fact, long a, long b, long c, string line) =>
        Assert.Equal(line, CoreLogMessages.Of(Severity.Warning, fact, a, b, c).Text);

    [Fact]
    public void An_event_for_traces_is_followed_by_its_numbers() =>
        Assert.Equal((LogEvent.Protocol, "leader in term 5"), CoreLogMessages.Of(Severity.Debug, "leader in term", 5, 0, 0));

    [Fact]
    public void Every_event_for_operators_in_the_cores_has_a_sentence()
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
                continue; // the end of a concatenated string
            Assert.False(
                CoreLogMessages.Of(Severity.Info, fact, 1, 2, 3).Text.EndsWith(" 1 2 3", StringComparison.Ordinal),
                $"{Path.GetFileName(file)}: '{fact}' has no sentence in CoreLogMessages"
            );
        }
        Assert.True(found > 15, $"only {found} were found");
    }

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));

    [GeneratedRegex(@"\b(_out|outbox)\.Log\([^;]*level: Severity\.(Info|Warning|Error)\s*\)")]
    private static partial Regex ForOperators();

    [GeneratedRegex("\"([^\"]+)\"")]
    private static partial Regex Literal();
}
