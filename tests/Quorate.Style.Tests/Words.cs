using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>
/// Finds wording that CONTRIBUTING.md rules out. The manual must have none. Older comments and replicated texts in src/ still have some:
/// wording.txt counts those lines per project, and a count may only fall. QUORATE_REWRITE=1 records the current counts.
/// </summary>
public static partial class Words
{
    /// <summary>Checks the prose of a page. Code blocks and code spans are skipped.</summary>
    public static IReadOnlyList<Breach> Judge(Source page)
    {
        var breaches = new List<Breach>();
        string[] lines = page.Text.Split('\n');
        bool fenced = false;
        for (int i = 0; i < lines.Length; i++)
        {
            if (lines[i].TrimStart().StartsWith("```", StringComparison.Ordinal))
                fenced = !fenced;
            if (fenced || lines[i].StartsWith("    ", StringComparison.Ordinal))
                continue;
            if (Avoided().Match(Quoted().Replace(lines[i], "")) is { Success: true } word)
                breaches.Add(new Breach($"{page.Name}:{i + 1}", $"says \"{word.Value}\"; name the subject, or use the field's term"));
        }
        return breaches;
    }

    /// <summary>Counts, per project, the lines with such wording in a comment or a string.</summary>
    public static SortedDictionary<string, int> Count(IEnumerable<Source> sources) =>
        new(
            sources
                .SelectMany(source =>
                    CommentOrString().Matches(source.Text).Where(text => Avoided().IsMatch(text.Value)).Select(_ => source.Folders[1])
                )
                .CountBy(project => project)
                .ToDictionary(),
            StringComparer.Ordinal
        );

    public static IEnumerable<Source> Pages() =>
        House.Files("", ".md").Concat(House.Files("docs", ".md")).Concat(House.Files("src", ".md")).Where(p => !p.IsIn("docs/evidence/"));

    [GeneratedRegex(
        @"\b(he|his|him|whoever|nobody|somebody|liars?|beats?|strands?|pumped|doors?|patience|chores|believ(e|es|ed)"
            + @"|hangs? up|stands? still|no room|\d a second)\b",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Avoided();

    [GeneratedRegex("//.*|\"[^\"\n]* [^\"\n]*\"")]
    private static partial Regex CommentOrString();

    [GeneratedRegex(@"`[^`]*`|\]\([^)]*\)")]
    private static partial Regex Quoted();
}

public class WordsTests
{
    [Fact]
    public void Pages_use_standard_terms() => Verdict.None([.. Words.Pages().SelectMany(Words.Judge)]);

    [Fact]
    public void No_project_gains_nonstandard_wording()
    {
        string list = House.PathOf("tests", "Quorate.Style.Tests", "wording.txt");
        var now = Words.Count(House.Sources("src"));
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllLines(list, now.Select(p => $"{p.Value} {p.Key}"));
        var allowed = LongLines.Read(File.ReadAllText(list));
        Verdict.None([
            .. now.Where(p => p.Value > allowed.GetValueOrDefault(p.Key))
                .Select(p => new Breach(p.Key, $"has {p.Value} comments or strings with wording that CONTRIBUTING.md rules out")),
        ]);
    }

    [Fact]
    public void Comments_and_strings_are_counted() =>
        Assert.Equal(2, Words.Count([new Source("src/P/A.cs", "int beat; // whoever asks\nFail(\"nobody leads\");\nint door;")])["P"]);

    [Theory]
    [InlineData("a beat carries it", "beat")]
    [InlineData("one of them is a liar.", "liar")]
    public void A_nonstandard_word_is_found(string text, string word) =>
        Assert.Contains($"\"{word}\"", Assert.Single(Words.Judge(new Source("docs/page.md", text))).What, StringComparison.Ordinal);

    [Theory]
    [InlineData("a heartbeat carries it, see `--beats`")]
    [InlineData("    ./quorate explore --beats 1   # a beat")]
    [InlineData("```\nsays a beat\n```")]
    public void Code_and_standard_terms_pass(string text) => Assert.Empty(Words.Judge(new Source("docs/page.md", text)));
}
