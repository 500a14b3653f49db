using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>A relative link in a page leads to a file of the checkout, and to a heading in it when it names one.</summary>
public static partial class Links
{
    public static IReadOnlyList<Breach> Judge(Source page, Func<string, string?> read)
    {
        var breaches = new List<Breach>();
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
                breaches.Add(new Breach(page.Name, "links to " + target + ", which is not there"));
            else if (parts.Length == 2 && !Anchors(text).Contains(parts[1]))
                breaches.Add(new Breach(page.Name, "links to " + target + ", and no heading is called so"));
        }
        return breaches;
    }

    /// <summary>What a link may name behind '#': the headings, as GitHub writes them.</summary>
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

    [GeneratedRegex(@"^#{1,6} (?<text>.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Dropped();
}

public class LinkTests
{
    [Fact]
    public void Every_link_of_a_page_leads_somewhere()
    {
        var pages = new[] { "", "docs", "src", "tests", "bench", "samples" }.SelectMany(folder => House.Files(folder, ".md"));
        Verdict.None([.. pages.SelectMany(p => Links.Judge(p, House.Read))]);
    }

    [Theory]
    [InlineData("[x](nowhere.md)", "which is not there")]
    [InlineData("[x](client.md#nothing)", "no heading is called so")]
    [InlineData("# Here\n[x](#there)", "no heading is called so")]
    public void A_link_that_leads_nowhere_is_seen(string text, string what) =>
        Assert.EndsWith(what, Assert.Single(Links.Judge(new Source("docs/page.md", text), House.Read)).What, StringComparison.Ordinal);

    [Fact]
    public void One_that_leads_somewhere_passes()
    {
        const string Text = "# A page, of words\n[a](#a-page-of-words) [b](client.md#limits) [c](../src/Quorate) [d](https://example.org)";
        Assert.Empty(Links.Judge(new Source("docs/page.md", Text), House.Read));
    }
}
