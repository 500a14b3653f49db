using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>
/// Finds wording that CONTRIBUTING.md rules out. Pages and tests must have none. Some strings in src/ are replicated or stored and
/// cannot change; wording.txt counts them per project.
/// </summary>
public static partial class Wording
{
    /// <summary>Checks the prose of a page. Code blocks and code spans are skipped.</summary>
    public static IReadOnlyList<Violation> Check(Source page)
    {
        var violations = new List<Violation>();
        string[] lines = page.Text.Split('\n');
        bool fenced = false;
        for (int i = 0; i < lines.Length; i++)
        {
            if (lines[i].TrimStart().StartsWith("```", StringComparison.Ordinal))
                fenced = !fenced;
            if (fenced || lines[i].StartsWith("    ", StringComparison.Ordinal))
                continue;
            if (Avoided().Match(Quoted().Replace(lines[i], "")) is { Success: true } word)
                violations.Add(Describe(page, i, word));
        }
        return violations;
    }

    /// <summary>Checks the comments and the test names in a file. Strings are skipped, because tests quote the product.</summary>
    public static IEnumerable<Violation> CheckTests(Source source)
    {
        if (!Avoided().IsMatch(source.Text.Replace('_', ' ')))
            return [];
        var root = CSharpSyntaxTree
            .ParseText(source.Text, new CSharpParseOptions(documentationMode: DocumentationMode.None, preprocessorSymbols: ["MUTANTS"]))
            .GetRoot();
        var comments = root.DescendantTrivia()
            .Where(trivia => trivia.IsKind(SyntaxKind.SingleLineCommentTrivia))
            .Select(comment => (Text: Quoted().Replace(comment.ToString(), ""), Location: comment.GetLocation()));
        var names = root.DescendantNodes()
            .OfType<MethodDeclarationSyntax>()
            .Select(method => (Text: method.Identifier.Text.Replace('_', ' '), Location: method.Identifier.GetLocation()));
        return comments
            .Concat(names)
            .Where(part => Avoided().IsMatch(part.Text))
            .Select(part => Describe(source, part.Location.GetLineSpan().StartLinePosition.Line, Avoided().Match(part.Text)));
    }

    /// <summary>Counts, per project, the lines with such wording in a comment or a string.</summary>
    public static SortedDictionary<string, int> Count(IEnumerable<Source> sources) =>
        new(
            sources
                .SelectMany(source =>
                    CommentOrString().Matches(source.Text).Where(text => Avoided().IsMatch(text.Value)).Select(_ => source.Project)
                )
                .CountBy(project => project)
                .ToDictionary(),
            StringComparer.Ordinal
        );

    public static IEnumerable<Source> Pages() =>
        Files.Find("", ".md").Concat(Files.Find("docs", ".md")).Concat(Files.Find("src", ".md")).Concat(Files.Find("tests", ".md"));

    private static Violation Describe(Source source, int lineIndex, Match word) =>
        new($"{source.Name}:{lineIndex + 1}", $"says \"{word.Value}\"; name the subject, or use the field's term");

    [GeneratedRegex(
        @"\b(he|his|him|whoever|nobody|somebody|liars?|beats?|strands?|pumped|doors?|patience|chores|believ(e|es|ed)"
            + @"|hangs? up|stands? still|no room|\d a second)\b",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Avoided();

    [GeneratedRegex("//.*|\"[^\"\n]* [^\"\n]*\"")]
    private static partial Regex CommentOrString();

    [GeneratedRegex(@"`[^`]*`|<c>.*?</c>|cref=""[^""]*""|\]\([^)]*\)")]
    private static partial Regex Quoted();
}

public class WordingTests
{
    [Fact]
    public void Pages_use_standard_terms() => Violations.AssertNone([.. Wording.Pages().SelectMany(Wording.Check)]);

    [Fact]
    public void No_project_gains_nonstandard_wording() =>
        Violations.AssertNone([
            .. Allowances
                .FindExceeded("wording.txt", Wording.Count(Files.Sources("src")))
                .Select(count => new Violation(
                    count.Key,
                    $"has {count.Value} comments or strings with wording that CONTRIBUTING.md rules out"
                )),
        ]);

    [Theory]
    [InlineData("tests")]
    [InlineData("samples")]
    [InlineData("bench")]
    public void Comments_and_test_names_use_standard_terms(string folder) =>
        Violations.AssertNone([.. Files.Sources(folder).SelectMany(Wording.CheckTests)]);

    [Theory]
    [InlineData("int x; // whoever asks", true)]
    [InlineData("/// <summary>Has no room.</summary>\nclass A;", true)]
    [InlineData("class A { void A_lock_that_nobody_holds_is_free() { } }", true)]
    [InlineData("class A { void A_heartbeat_is_sent() => Send(\"// nobody\"); }", false)]
    [InlineData("/// <summary>Sets <c>--beats</c> and `--liars`.</summary>\nclass A;", false)]
    public void Comments_and_names_are_checked_but_not_data(string code, bool isReported) =>
        Assert.Equal(isReported, Wording.CheckTests(new Source("tests/A.cs", code)).Any());

    [Fact]
    public void Comments_and_strings_are_counted() =>
        Assert.Equal(2, Wording.Count([new Source("src/P/A.cs", "int beat; // whoever asks\nFail(\"nobody leads\");\nint door;")])["P"]);

    [Theory]
    [InlineData("a beat carries it", "beat")]
    [InlineData("one of them is a liar.", "liar")]
    public void A_nonstandard_word_is_found(string text, string word) =>
        Assert.Contains($"\"{word}\"", Assert.Single(Wording.Check(new Source("docs/page.md", text))).What, StringComparison.Ordinal);

    [Theory]
    [InlineData("a heartbeat carries it, see `--beats`")]
    [InlineData("    ./quorate explore --beats 1   # a beat")]
    [InlineData("```\nsays a beat\n```")]
    public void Code_and_standard_terms_pass(string text) => Assert.Empty(Wording.Check(new Source("docs/page.md", text)));
}
