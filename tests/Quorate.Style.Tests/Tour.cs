using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>Checks that each file to which docs/internals/tour.md links declares the methods named after the link.</summary>
public static partial class Tour
{
    public static IReadOnlyList<Violation> Check(string page, Func<string, string?> read)
    {
        var violations = new List<Violation>();
        foreach (Match stop in Stop().Matches(page))
        {
            string file = stop.Groups["file"].Value;
            string? text = read(file);
            foreach (string method in stop.Groups["method"].Captures.Select(c => c.Value))
                if (text is null || !Declares(text, method))
                    violations.Add(new Violation("docs/internals/tour.md", $"{file} has no method {method}"));
        }
        return violations;
    }

    private static bool Declares(string text, string method) =>
        Regex.IsMatch(text, $@"^    [\w<>\[\], ?.()]* {method}\(", RegexOptions.Multiline);

    public static int Stops(string page) => Stop().Count(page);

    [GeneratedRegex(@"\]\(\.\./\.\./(?<file>src/[^)]+\.cs)\)\s+`(?<method>\w+)`(?:,\s+`(?<method>\w+)`)*")]
    private static partial Regex Stop();
}

public class TourTests
{
    [Fact]
    public void The_tour_names_existing_methods()
    {
        string page = File.ReadAllText(Checkout.PathOf("docs/internals/tour.md"));
        Assert.True(Tour.Stops(page) >= 25, "The pattern finds too few links in the tour.");
        Violations.AssertNone(Tour.Check(page, Files.Read));
    }

    [Fact]
    public void A_method_that_moved_is_reported()
    {
        var violations = Tour.Check("[x](../../src/Core/Quorate.Transport/Sockets/EventLoop.cs) `Turn`, `Fly`", Files.Read);
        Assert.EndsWith("EventLoop.cs has no method Fly", Assert.Single(violations).What, StringComparison.Ordinal);
    }
}
