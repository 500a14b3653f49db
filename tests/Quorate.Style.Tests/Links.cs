using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>Checks that each relative link in a page points to an existing file and heading.</summary>
public static partial class Links
{
    public static IReadOnlyList<Violation> Check(Source page, Func<string, string?> read)
    {
        var violations = new List<Violation>();
        string folder = string.Join('/', page.Folders);
        foreach (Match match in Link().Matches(page.Text))
        {
            string target = match.Groups["to"].Value;
            if (target.Contains("://", StringComparison.Ordinal) || target.StartsWith("mailto:", StringComparison.Ordinal))
                continue;
            string[] parts = target.Split('#', 2);
            string path = parts[0].Length == 0 ? page.Name : Resolve(folder, parts[0]);
            string? text = path == page.Name ? page.Text : read(path);
            if (text is null)
                violations.Add(new Violation(page.Name, "links to " + target + ", which does not exist"));
            else if (text.Length == 0)
                violations.Add(new Violation(page.Name, "links to " + target + ", which is a folder that the website cannot show"));
            else if (parts.Length == 2 && !Anchors(text).Contains(parts[1]))
                violations.Add(new Violation(page.Name, "links to " + target + ", but the page has no such heading"));
        }
        return violations;
    }

    /// <summary>Checks the pages of the manual that a message, a comment or a deployment file names.</summary>
    public static IReadOnlyList<Violation> CheckMentions(Source file, Func<string, string?> read)
    {
        var links = Mention().Matches(file.Text).Select(static match => $"[](docs/{match.Groups["to"].Value})");
        return [.. Check(new Source("", string.Concat(links)), read).Select(found => new Violation(file.Name, found.What))];
    }

    /// <summary>Returns the anchors that GitHub generates for the headings.</summary>
    private static HashSet<string> Anchors(string text) =>
        [
            .. Heading()
                .Matches(text)
                .Select(m => m.Groups["text"].Value.Trim().ToLowerInvariant())
                .Select(title => Dropped().Replace(title, "").Replace(' ', '-')),
        ];

    private static string Resolve(string folder, string target)
    {
        var parts = folder.Length == 0 ? [] : folder.Split('/').ToList();
        foreach (string part in target.Split('/'))
        {
            if (part == ".." && parts.Count > 0)
                parts.RemoveAt(parts.Count - 1);
            else if (part is not ("." or ""))
                parts.Add(part);
        }
        return string.Join('/', parts);
    }

    [GeneratedRegex(@"\]\((?<to>[^)\s]+)\)")]
    private static partial Regex Link();

    /// <summary>Matches a path in docs/. The console's advice leaves that folder out.</summary>
    [GeneratedRegex(@"\bdocs/(?<to>[\w/-]+\.md(#[\w-]+)?)|""(?<to>[\w/-]+\.md#[\w-]+)""")]
    private static partial Regex Mention();

    [GeneratedRegex(@"^#{1,6} (?<text>.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Dropped();
}

public class LinkTests
{
    [Fact]
    public void Every_link_has_a_target()
    {
        var pages = new[] { "", "docs", "src", "tests", "bench", "samples" }.SelectMany(folder => Files.Find(folder, ".md"));
        Violations.AssertNone([.. pages.SelectMany(p => Links.Check(p, Files.Read))]);
    }

    [Fact]
    public void Every_page_that_the_product_mentions_exists()
    {
        var files = Files.Find("src", ".cs", ".js", ".json").Concat(Files.Find("deploy", ".yml", ".yaml", ".service"));
        Violations.AssertNone([.. files.SelectMany(file => Links.CheckMentions(file, Files.Read))]);
    }

    [Theory]
    [InlineData("See docs/security.md")]
    [InlineData("new Advice(\"run/backup.md#nothing\")")]
    public void A_mention_of_a_missing_page_or_heading_is_reported(string text) =>
        Assert.Single(Links.CheckMentions(new Source("src/A.cs", text), Files.Read));

    [Theory]
    [InlineData("[x](nowhere.md)", "which does not exist")]
    [InlineData("[x](build/client.md#nothing)", "no such heading")]
    [InlineData("[x](../src)", "the website cannot show")]
    [InlineData("# Here\n[x](#there)", "no such heading")]
    public void A_broken_link_is_reported(string text, string what) =>
        Assert.EndsWith(what, Assert.Single(Links.Check(new Source("docs/page.md", text), Files.Read)).What, StringComparison.Ordinal);

    [Fact]
    public void Valid_links_pass()
    {
        const string Text = "# A page, of words\n[a](#a-page-of-words) [b](build/client.md#limits) [c](../test) [d](https://example.org)";
        Assert.Empty(Links.Check(new Source("docs/page.md", Text), Files.Read));
    }
}
