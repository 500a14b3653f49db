using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>
/// A comment that says "storage.md §2.4" leads to a heading: the page is in the clone, and the section has that number.
/// Else the reason of a rule is nowhere. The same for a label ("pbft.md §17 H4") and for a numbered mistake ("raft.md, bug 16").
/// </summary>
public static partial class Citations
{
    public static IReadOnlyList<Breach> Judge(Source source, Chapters chapters)
    {
        var breaches = new List<Breach>();
        string[] context = [];
        string[] lines = source.Text.Split('\n');
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i],
                where = $"{source.Name}:{i + 1}";
            foreach (Match match in Cited().Matches(line))
                JudgeOne(where, match, chapters, breaches);
            if (Context(line, i > 0 ? lines[i - 1] : "") is { } named)
                context = [.. named.Where(chapters.Knows)];
            foreach (Match match in Bare().Matches(line))
            {
                string section = match.Groups["section"].Value,
                    label = match.Groups["label"].Value;
                if (context.Length > 0 && !context.Any(page => chapters.Has(page, section, label)))
                    breaches.Add(new Breach(where, $"{string.Join(" or ", context)} has no {match.Value}"));
            }
        }
        return breaches;
    }

    private static void JudgeOne(string where, Match match, Chapters chapters, List<Breach> breaches)
    {
        string page = match.Groups["page"].Value,
            section = "";
        if (!chapters.Knows(page))
        {
            breaches.Add(new Breach(where, page + " is no page below docs/ with numbered sections"));
            return;
        }
        foreach (Match part in Part().Matches(match.Groups["list"].Value))
        {
            if (part.Groups["section"].Success)
                section = part.Groups["section"].Value;
            string label = part.Groups["label"].Value;
            if (!chapters.Has(page, section, label))
                breaches.Add(new Breach(where, $"{page} has no §{section} {label}".TrimEnd()));
        }
        foreach (Capture number in match.Groups["number"].Captures)
        {
            string row = match.Groups["what"].Value + " " + number.Value;
            if (!chapters.Has(page, "", row))
                breaches.Add(new Breach(where, $"{page} has no {row}"));
        }
    }

    /// <summary>
    /// In a list whose title, or a table whose head, names a page, "§2.4" at the begin of a column is that page's.
    /// Null: the line changes nothing.
    /// </summary>
    private static string[]? Context(string line, string before)
    {
        bool head = line.StartsWith('#') || (line.StartsWith('|') && !before.StartsWith('|'));
        if (head)
            return [.. Page().Matches(line).Select(m => m.Value)];
        return line.Length == 0 && before.StartsWith('|') ? [] : null;
    }

    /// <summary>What may cite: sources, scripts, pages. This file's own examples are none.</summary>
    public static IEnumerable<Source> Citing() =>
        new[] { "src", "tests", "bench", "docs", "samples" }
            .SelectMany(folder => House.Files(folder, ".cs", ".md", ".txt", ".csproj"))
            .Concat(House.Files("", ".md", ".props"))
            .Where(s => s.Name != "tests/Quorate.Style.Tests/Citations.cs");

    private const string Name = @"(?:[A-Za-z][\w-]*\.md|\bDESIGN)",
        Number = @"(?<number>\d+[a-z]?'?)";
    private const string Section = @"§ ?(?<section>\d+(?:\.\d+)*)",
        Label = @"(?<label>[A-Z]\d+'?)(?!\w)";
    private const string Begin = @"[`)]?,? ?(?=§ ?\d|(?:bug|race)s? \d)";
    private const string More = "(?:(?:,|;| and| to| or)? (?:" + Section + "|" + Label + "))*";

    [GeneratedRegex(Name)]
    private static partial Regex Page();

    [GeneratedRegex(
        "(?<page>"
            + Name
            + ")"
            + Begin
            + "(?<list>"
            + Section
            + More
            + ")?"
            + "(?:,? ?(?<what>bug|race)s? "
            + Number
            + "(?:(?:,| and| to) "
            + Number
            + ")*)?"
    )]
    private static partial Regex Cited();

    [GeneratedRegex(Section + "|" + Label)]
    private static partial Regex Part();

    [GeneratedRegex(@"(?<=^|\| )" + Section + @"(?: " + Label + ")?")]
    private static partial Regex Bare();
}

public class CitationTests
{
    private static readonly Chapters s_chapters = Chapters.OfThePages();

    private static IReadOnlyList<Breach> Judge(Source source) => Citations.Judge(source, s_chapters);

    [Fact]
    public void Every_section_that_a_comment_cites_has_a_heading() => Verdict.None([.. Citations.Citing().SelectMany(Judge)]);

    [Theory]
    [InlineData("// so that nobody votes twice (storage.md §2.99)", "storage.md has no §2.99")]
    [InlineData("// storage.md §2.4, §7.7: why", "storage.md has no §7.7")]
    [InlineData("// pbft.md §17 H4 and H99", "pbft.md has no §17 H99")]
    [InlineData("// raft.md, bugs 16 and 99", "raft.md has no bug 99")]
    [InlineData("// nowhere.md §1", "nowhere.md is no page below docs/ with numbered sections")]
    [InlineData("// DESIGN §77", "DESIGN has no §77")]
    [InlineData("| storage.md | rule |\n|---|---|\n| §2.4 | is there |\n| §2.98 | is not |", "storage.md has no §2.98")]
    public void One_that_leads_nowhere_is_seen(string text, string what) =>
        Assert.Equal(what, Assert.Single(Judge(new Source("src/Snippet.cs", text))).What);

    [Theory]
    [InlineData("// sessions.md §6.1, §6.2; storage.md §2.4: why; P §5.3; the paper's §99")]
    [InlineData("// totem.md §10 P1, P3 to P5; zab.md §1.5 L4, L5; paxos.md §15, bug 5; totem.md §12 race 13")]
    public void One_that_leads_to_a_heading_passes(string text) => Assert.Empty(Judge(new Source("src/Snippet.cs", text)));
}
