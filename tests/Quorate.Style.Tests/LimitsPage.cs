using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>Generates docs/reference/limits.md from Limits.cs. QUORATE_REWRITE=1 rewrites the page.</summary>
public static partial class LimitsPage
{
    private const string Introduction = """
        # Limits

        This page is generated from `src/Core/Quorate.Kernel/Limits.cs`. Where a [setting](settings.md) exists, the value is its default.

        | limit | value | meaning |
        |---|---:|---|

        """;

    public static string Create(string source)
    {
        var page = new StringBuilder(Introduction);
        foreach (Match match in Constant().Matches(source))
        {
            string name = match.Groups["name"].Value;
            var field = typeof(Limits).GetField(name, BindingFlags.Public | BindingFlags.Static)
                ?? throw new InvalidOperationException("Limits." + name + " does not exist");
            long value = Convert.ToInt64(field.GetRawConstantValue(), CultureInfo.InvariantCulture);
            page.Append("| ")
                .Append(name)
                .Append(" | ")
                .Append(value.ToString("#,0", CultureInfo.InvariantCulture))
                .Append(" | ")
                .Append(match.Groups["why"].Value.Trim())
                .Append(" |\n");
        }
        return page.ToString();
    }

    [GeneratedRegex(@"/// <summary>(?<why>(?:(?!</summary>).)*)</summary>\s*public const \w+ (?<name>\w+)", RegexOptions.Singleline)]
    private static partial Regex Constant();
}

public class LimitsPageTests
{
    private static string Source => File.ReadAllText(Checkout.PathOf("src/Core/Quorate.Kernel/Limits.cs"));

    [Fact]
    public void The_limits_page_matches_the_source()
    {
        string path = Checkout.PathOf("docs/reference/limits.md"),
            page = LimitsPage.Create(Source);
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(path, page);
        Assert.Equal(page, File.Exists(path) ? File.ReadAllText(path) : "");
    }

    [Fact]
    public void Every_limit_is_named_with_its_reason()
    {
        string page = LimitsPage.Create(Source);
        foreach (var field in typeof(Limits).GetFields(BindingFlags.Public | BindingFlags.Static))
            Assert.Contains("| " + field.Name + " |", page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_changed_number_is_reported() =>
        Assert.NotEqual(LimitsPage.Create(Source), LimitsPage.Create(Source).Replace("4,194,304", "4,194,305", StringComparison.Ordinal));
}
