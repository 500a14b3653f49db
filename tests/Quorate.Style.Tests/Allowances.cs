using System.Globalization;

namespace Quorate.Style;

/// <summary>
/// Compares counts with a file that lists the known exceptions to a rule, one "COUNT NAME" per line. A count may only fall.
/// QUORATE_REWRITE=1 records the current counts.
/// </summary>
public static class Allowances
{
    public static IEnumerable<KeyValuePair<string, int>> FindExceeded(string file, SortedDictionary<string, int> counts)
    {
        string path = Checkout.PathOf($"tests/Quorate.Style.Tests/{file}");
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllLines(path, counts.Select(count => $"{count.Value} {count.Key}"));
        var allowed = File.ReadLines(path)
            .Select(line => line.Split(' ', 2))
            .ToDictionary(fields => fields[1], fields => int.Parse(fields[0], CultureInfo.InvariantCulture));
        return counts.Where(count => count.Value > allowed.GetValueOrDefault(count.Key));
    }
}
