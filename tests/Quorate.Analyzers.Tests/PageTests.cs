using Microsoft.CodeAnalysis;

namespace Quorate.Analyzers.Tests;

public class PageTests
{
    private static readonly string[] s_entries = File.ReadAllText(Checkout.PathOf("docs/reference/analyzers.md")).Split("\n## ")[1..];

    public static TheoryData<string> Ids => [.. new QuorateAnalyzer().SupportedDiagnostics.Select(static rule => rule.Id)];

    [Theory, MemberData(nameof(Ids))]
    public async Task A_rule_reports_its_wrong_example_and_no_rule_reports_the_right_one(string id)
    {
        string[] parts = s_entries.Single(entry => entry.StartsWith(id)).Split(["```csharp", "// Right", "```"], StringSplitOptions.None);

        var found = Assert.Single(await Snippet.AnalyzeAsync(parts[1]), one => one.Id == id || one.Severity > DiagnosticSeverity.Info);

        Assert.Equal(id, found.Id);
        Assert.Contains(
            $"**{(found.Severity == DiagnosticSeverity.Warning ? "Warning" : "Suggestion")}: {found.Descriptor.Title}.**",
            parts[0]
        );
        Assert.Empty(await Snippet.AnalyzeAsync(parts[2]));
    }

    [Fact]
    public void The_page_has_no_other_entries() => Assert.Equal(Ids.Count, s_entries.Length);
}
