using System.Globalization;
using System.Text;

namespace Quorate.Style;

/// <summary>
/// No new line of code over 140 characters. long-lines.txt says how many each older file still has; a number may only fall.
/// Lines that move to another file of the same folder are no new ones, so a file can be split.
/// QUORATE_REWRITE=1 writes the list anew, as the sources are now.
/// </summary>
public static class LongLines
{
    public const int Most = 140;

    public static SortedDictionary<string, int> Count(IEnumerable<Source> sources)
    {
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach (var source in sources)
        {
            int count = 0;
            foreach (var line in source.Text.AsSpan().EnumerateLines())
                if (line.Length > Most)
                    count++;
            if (count > 0)
                counts[source.Name] = count;
        }
        return counts;
    }

    public static IReadOnlyList<Breach> Judge(SortedDictionary<string, int> now, SortedDictionary<string, int> allowed)
    {
        var breaches = new List<Breach>();
        foreach (var folder in now.GroupBy(file => FolderOf(file.Key)))
        {
            if (folder.Sum(file => file.Value) <= allowed.Where(file => FolderOf(file.Key) == folder.Key).Sum(file => file.Value))
                continue;
            foreach (var (name, count) in folder)
                if (allowed.GetValueOrDefault(name) is var most && count > most)
                    breaches.Add(new Breach(name, $"has {count} lines over {Most} characters, {most} are allowed"));
        }
        return breaches;
    }

    public static string Write(SortedDictionary<string, int> counts)
    {
        var text = new StringBuilder("# Lines that are too long, a file: see LongLines.cs. Written by QUORATE_REWRITE=1.\n");
        foreach (var (name, count) in counts)
            text.Append(CultureInfo.InvariantCulture, $"{count} {name}\n");
        return text.ToString();
    }

    public static SortedDictionary<string, int> Read(string text)
    {
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            if (line.Split(' ', 2) is [var count, var name] && int.TryParse(count, CultureInfo.InvariantCulture, out int number))
                counts[name] = number;
        return counts;
    }

    private static string FolderOf(string name) => name[..name.LastIndexOf('/')];
}

public class LongLinesTests
{
    private static readonly string s_list = House.PathOf("tests", "Quorate.Style.Tests", "long-lines.txt");

    [Fact]
    public void No_file_has_more_long_lines_than_it_had()
    {
        var now = LongLines.Count(new[] { "src", "tests", "bench", "samples" }.SelectMany(House.Sources));
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(s_list, LongLines.Write(now));
        Verdict.None(LongLines.Judge(now, LongLines.Read(File.ReadAllText(s_list))));
    }

    [Theory]
    [InlineData("3 a/x.cs", "3 a/x.cs", 0)]
    [InlineData("2 a/x.cs", "3 a/x.cs", 0)]
    [InlineData("1 a/x.cs\n2 a/new.cs", "3 a/x.cs", 0)] // the file was split
    [InlineData("4 a/x.cs", "3 a/x.cs", 1)]
    [InlineData("1 a/new.cs", "", 1)]
    [InlineData("3 a/x.cs\n1 b/new.cs", "3 a/x.cs\n1 a/y.cs", 1)]
    public void A_new_one_is_seen(string now, string allowed, int breaches) =>
        Assert.Equal(breaches, LongLines.Judge(LongLines.Read(now), LongLines.Read(allowed)).Count);

    [Fact]
    public void They_are_counted()
    {
        string text = new string('x', 140) + "\n" + new string('x', 141) + "\r\n";
        var counts = LongLines.Count([new Source("a/x.cs", text), new Source("a/y.cs", "short\n")]);
        Assert.Equal("1 a/x.cs", LongLines.Write(counts).Split('\n')[1]);
    }
}
