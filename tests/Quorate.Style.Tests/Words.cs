using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>
/// Pages for readers use the field's own terms. Only words are listed that have one meaning in these pages and an exact replacement,
/// so the rule has no exceptions to argue about. Decisions and evidence are records, and are left as they were written.
/// </summary>
public static partial class Words
{
    private static readonly (string Word, string Better)[] s_better =
    [
        ("liar", "Byzantine member"), ("liars", "Byzantine members"), ("beat", "heartbeat"), ("beats", "heartbeats"),
        ("who lags", "a member that is behind"), ("whoever lags", "a member that is behind"),
        ("the notes", "nothing: readers do not have them"),
    ];

    public static IReadOnlyList<Breach> Judge(Source page)
    {
        var breaches = new List<Breach>();
        string[] lines = page.Text.Split('\n');
        bool fenced = false;
        for (int i = 0; i < lines.Length; i++)
        {
            if (lines[i].TrimStart().StartsWith("```", StringComparison.Ordinal)) fenced = !fenced;
            if (fenced || lines[i].StartsWith("    ", StringComparison.Ordinal)) continue;
            string prose = Quoted().Replace(lines[i], "");
            foreach (var (word, better) in s_better)
                if (Regex.IsMatch(prose, $@"\b{word}\b", RegexOptions.IgnoreCase))
                    breaches.Add(new Breach($"{page.Name}:{i + 1}", $"says \"{word}\"; the field says: {better}"));
        }
        return breaches;
    }

    public static IEnumerable<Source> Pages() =>
        House.Files("", ".md").Concat(House.Files("docs", ".md")).Where(p => !p.IsIn("docs/decisions/") && !p.IsIn("docs/evidence/"))
            .Where(p => p.Name is not ("CHANGELOG.md" or "docs/glossary.md" or "docs/reference/limits.md"));

    [GeneratedRegex("`[^`]*`")]
    private static partial Regex Quoted();
}

public class WordsTests
{
    [Fact]
    public void Pages_speak_the_fields_language() => Verdict.None([.. Words.Pages().SelectMany(Words.Judge)]);

    [Theory]
    [InlineData("a beat carries it", "beat")]
    [InlineData("one of them is a liar.", "liar")]
    public void A_private_word_is_seen(string text, string word) =>
        Assert.Contains($"\"{word}\"", Assert.Single(Words.Judge(new Source("docs/page.md", text))).What, StringComparison.Ordinal);

    [Theory]
    [InlineData("a heartbeat carries it, see `--beats`")]
    [InlineData("    ./quorate explore --beats 1   # a beat")]
    [InlineData("```\nsays a beat\n```")]
    public void Code_and_the_fields_own_word_pass(string text) => Assert.Empty(Words.Judge(new Source("docs/page.md", text)));
}
