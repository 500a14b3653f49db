using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>
/// Checks that each citation in a comment or page exists: a section ("storage.md §2.4"), a label ("pbft.md §17 H4") or a numbered bug
/// ("raft.md, bug 16").
/// </summary>
public static partial class Citations
{
    public static IReadOnlyList<Violation> Check(Source source, Sections sections)
    {
        var violations = new List<Violation>();
        string[] context = [];
        string[] lines = source.Text.Split('\n');
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i],
                where = $"{source.Name}:{i + 1}";
            if (line.Contains(".md", StringComparison.Ordinal) || line.Contains(Sections.Design, StringComparison.Ordinal))
                foreach (Match match in Cited().Matches(line))
                    CheckOne(where, match, sections, violations);
            if (Context(line, i > 0 ? lines[i - 1] : "") is { } named)
                context = [.. named.Where(sections.Knows)];
            if (context.Length == 0)
                continue;
            foreach (Match match in Bare().Matches(line))
            {
                string section = match.Groups["section"].Value,
                    label = match.Groups["label"].Value;
                if (!context.Any(page => sections.Has(page, section, label)))
                    violations.Add(new Violation(where, $"{string.Join(" or ", context)} has no {match.Value}"));
            }
        }
        return violations;
    }

    private static void CheckOne(string where, Match match, Sections sections, List<Violation> violations)
    {
        string page = match.Groups["page"].Value,
            section = "";
        if (!sections.Knows(page))
        {
            violations.Add(new Violation(where, page + " is not a page in docs/ with numbered sections"));
            return;
        }
        foreach (Match part in Part().Matches(match.Groups["list"].Value))
        {
            if (part.Groups["section"].Success)
                section = part.Groups["section"].Value;
            string label = part.Groups["label"].Value;
            if (!sections.Has(page, section, label))
                violations.Add(new Violation(where, $"{page} has no §{section} {label}".TrimEnd()));
        }
        foreach (Capture number in match.Groups["number"].Captures)
        {
            string row = match.Groups["what"].Value + " " + number.Value;
            if (!sections.Has(page, "", row))
                violations.Add(new Violation(where, $"{page} has no {row}"));
        }
    }

    /// <summary>
    /// Returns the pages that a heading or table header names, to which a bare "§2.4" in the rows below refers. Returns null if the line
    /// keeps the current pages.
    /// </summary>
    private static string[]? Context(string line, string before)
    {
        bool head = line.StartsWith('#') || (line.StartsWith('|') && !before.StartsWith('|'));
        if (head)
            return [.. Page().Matches(line).Select(m => m.Value)];
        return line.Length == 0 && before.StartsWith('|') ? [] : null;
    }

    /// <summary>Returns the files that can contain citations, except this one, whose examples are wrong on purpose.</summary>
    public static IEnumerable<Source> Citing() =>
        new[] { "src", "tests", "bench", "docs", "samples" }
            .SelectMany(folder => Files.Find(folder, ".cs", ".md", ".txt", ".csproj"))
            .Concat(Files.Find("", ".md", ".props"))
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
    private static readonly Sections s_sections = Sections.ReadAll();

    private static IReadOnlyList<Violation> Check(Source source) => Citations.Check(source, s_sections);

    [Fact]
    public void Every_section_that_a_comment_cites_has_a_heading() => Violations.AssertNone([.. Citations.Citing().SelectMany(Check)]);

    [Theory]
    [InlineData("// so that no member votes twice (storage.md §2.99)", "storage.md has no §2.99")]
    [InlineData("// storage.md §2.4, §7.7: why", "storage.md has no §7.7")]
    [InlineData("// pbft.md §17 H4 and H99", "pbft.md has no §17 H99")]
    [InlineData("// raft.md, bugs 16 and 99", "raft.md has no bug 99")]
    [InlineData("// nowhere.md §1", "nowhere.md is not a page in docs/ with numbered sections")]
    [InlineData("// DESIGN §77", "DESIGN has no §77")]
    [InlineData("| storage.md | rule |\n|---|---|\n| §2.4 | is there |\n| §2.98 | is not |", "storage.md has no §2.98")]
    public void A_citation_of_a_missing_section_is_reported(string text, string what) =>
        Assert.Equal(what, Assert.Single(Check(new Source("src/Snippet.cs", text))).What);

    [Theory]
    [InlineData("// sessions.md §6.1, §6.2; storage.md §2.4: why; P §5.3; the paper's §99")]
    [InlineData("// totem.md §10 P1, P3 to P5; zab.md §1.5 L4, L5; paxos.md §15, bug 5; totem.md §12 race 13")]
    public void A_citation_of_an_existing_section_passes(string text) => Assert.Empty(Check(new Source("src/Snippet.cs", text)));
}
