using System.Globalization;

namespace Quorate.Runtime.Health;

/// <summary>Formats lists for messages to operators, and keeps them short.</summary>
internal static class ListFormat
{
    private const int MaxNumbers = 8;
    private const int MaxItems = 3;

    /// <summary>Formats "partition 7" or "partitions 7, 8".</summary>
    public static string Partitions(IReadOnlyList<int> numbers) => Numbered("partition", numbers);

    /// <summary>Formats "partition 7 has" or "partitions 7, 8 have", with the specified verb forms.</summary>
    public static string Partitions(IReadOnlyList<int> numbers, string singular, string plural) =>
        $"{Partitions(numbers)} {(numbers.Count == 1 ? singular : plural)}";

    /// <summary>Formats "member 2" or "members 2, 3".</summary>
    public static string Members(IEnumerable<ReplicaId> ids) => Numbered("member", [.. ids.Select(static id => (int)id.Value)]);

    /// <summary>Joins the first few items, and counts the rest.</summary>
    public static string JoinTruncated(IReadOnlyList<string> items, string separator) =>
        string.Join(separator, items.Take(MaxItems)) + Rest(items.Count - MaxItems);

    private static string Numbered(string noun, IReadOnlyList<int> numbers) =>
        $"{noun}{(numbers.Count == 1 ? "" : "s")} "
        + string.Join(", ", numbers.Take(MaxNumbers).Select(static n => n.ToString(CultureInfo.InvariantCulture)))
        + Rest(numbers.Count - MaxNumbers);

    private static string Rest(int count) => count <= 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" and {count} more");
}
