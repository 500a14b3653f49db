using System.Text;
using System.Text.RegularExpressions;
using Quorate.Kernel;

namespace Quorate.Style;

/// <summary>Checks the table in docs/reference/log-events.md against the enum's comments. QUORATE_REWRITE=1 rewrites it.</summary>
public partial class LogEventsPageTests
{
    private const string Header = "| event | kind | meaning |\n";

    [Fact]
    public void The_page_lists_every_log_event()
    {
        string path = Checkout.PathOf("docs/reference/log-events.md"),
            page = File.ReadAllText(path),
            table = CreateTable();
        int begin = page.IndexOf(Header, StringComparison.Ordinal);
        Assert.True(begin >= 0, "docs/reference/log-events.md has no table of events");
        string expected = page[..begin] + table; // The table ends the page.
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(path, expected);
        Assert.True(
            File.ReadAllText(path) == expected,
            "docs/reference/log-events.md is out of date. To regenerate it: "
                + "QUORATE_REWRITE=1 dotnet test tests/Quorate.Style.Tests --filter LogEvents"
        );
    }

    private static string CreateTable()
    {
        var declaration = new Regex($@"\benum {nameof(LogEvent)}\b(?<body>.*?)\n\}}", RegexOptions.Singleline);
        var source = Assert.Single(Files.Find("src", ".cs").Select(file => declaration.Match(file.Text)), match => match.Success);
        var summaries = Member()
            .Matches(source.Groups["body"].Value)
            .ToDictionary(m => m.Groups["name"].Value, m => m.Groups["text"].Value);
        var table = new StringBuilder(Header + "|---:|---|---|\n");
        foreach (var kind in Enum.GetValues<LogEvent>())
        {
            Assert.True(summaries.TryGetValue(kind.ToString(), out string? summary), $"The log event {kind} has no summary comment.");
            table.Append("| ").Append((int)kind).Append(" | ").Append(kind).Append(" | ");
            table.Append(LineBreak().Replace(summary, " ").Trim()).Append(" |\n");
        }
        return table.ToString();
    }

    [GeneratedRegex(@"<summary>(?<text>(?:(?!</summary>).)*)</summary>\s*(?<name>\w+) =", RegexOptions.Singleline)]
    private static partial Regex Member();

    [GeneratedRegex(@"\s*\n\s*///\s*")]
    private static partial Regex LineBreak();
}
