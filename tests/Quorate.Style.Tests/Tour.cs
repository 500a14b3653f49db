using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>docs/tour.md follows a write through the code: each file that it links to has the methods named behind the link.</summary>
public static partial class Tour
{
    public static IReadOnlyList<Breach> Judge(string page, Func<string, string?> read)
    {
        var breaches = new List<Breach>();
        foreach (Match stop in Stop().Matches(page))
        {
            string file = stop.Groups["file"].Value;
            string? text = read(file);
            foreach (string method in stop.Groups["method"].Captures.Select(c => c.Value))
                if (text is null || !Declares(text, method))
                    breaches.Add(new Breach("docs/tour.md", $"{file} has no method {method}"));
        }
        return breaches;
    }

    private static bool Declares(string text, string method) =>
        Regex.IsMatch(text, $@"^    [\w<>\[\], ?.()]* {method}\(", RegexOptions.Multiline);

    public static int Stops(string page) => Stop().Count(page);

    [GeneratedRegex(@"\]\(\.\./(?<file>src/[^)]+\.cs)\)\s+`(?<method>\w+)`(?:,\s+`(?<method>\w+)`)*")]
    private static partial Regex Stop();
}

public class TourTests
{
    [Fact]
    public void The_tour_names_what_is_there()
    {
        string page = File.ReadAllText(House.PathOf("docs", "tour.md"));
        Assert.True(Tour.Stops(page) >= 25, "the tour's stops are not found any more");
        Verdict.None(Tour.Judge(page, House.Read));
    }

    [Fact]
    public void A_method_that_moved_is_seen()
    {
        var breaches = Tour.Judge("[x](../src/Quorate.Transport/Sockets/EventLoop.cs) `Turn`, `Fly`", House.Read);
        Assert.EndsWith("EventLoop.cs has no method Fly", Assert.Single(breaches).What, StringComparison.Ordinal);
    }
}
