using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>
/// The preconditions If-Match and If-None-Match of a request for an entry (RFC 9110 section 13.1). A weak tag counts like a strong one:
/// proxies that compress weaken the tag, but the version in it still identifies exactly one value.
/// </summary>
/// <param name="Match">The unquoted tags of If-Match; empty if the header is absent.</param>
/// <param name="NoneMatch">The unquoted tags of If-None-Match.</param>
internal readonly record struct EntryCondition(string[] Match, string[] NoneMatch)
{
    private const string Any = "*";

    public bool IsNone => Match.Length + NoneMatch.Length == 0;

    /// <summary>Whether the only condition is that the entry does not exist.</summary>
    public bool IsAbsent => Match is [] && NoneMatch is [Any];

    /// <summary>The version, if the only condition is that the entry has that version; otherwise null.</summary>
    public long? Version => NoneMatch is [] && Match is [var tag] ? VersionIn(tag) : null;

    /// <summary>Reads the conditions of a read. A tag that is not a version matches no entry.</summary>
    public static EntryCondition ForRead(HttpRequest request) =>
        new(Tags(request.Headers.IfMatch.ToString()), Tags(request.Headers.IfNoneMatch.ToString()));

    /// <summary>Reads the conditions of a change. Throws <see cref="FormatException"/> for a tag that is not a version.</summary>
    public static EntryCondition ForChange(HttpRequest request)
    {
        var condition = ForRead(request);
        Check("If-Match", condition.Match);
        Check("If-None-Match", condition.NoneMatch);
        return condition;
    }

    /// <summary>Returns whether If-Match holds for an entry of this version; null stands for an entry that does not exist.</summary>
    public bool MatchHolds(long? version) => Match is [] || Lists(Match, version);

    public bool NoneMatchHolds(long? version) => !Lists(NoneMatch, version);

    public static string TagOf(long version) => $"\"{JsonLine.VersionOf(version)}\"";

    /// <summary>Returns a tag without its quotes and without the mark of a weak tag.</summary>
    public static string Unquoted(string tag) => (tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag).Trim('"');

    private static string[] Tags(string header) =>
        header.Length == 0 ? [] : [.. header.Split(',', StringSplitOptions.TrimEntries).Select(Unquoted)];

    private static bool Lists(string[] tags, long? version) => version is not null && tags.Any(t => t == Any || VersionIn(t) == version);

    private static long? VersionIn(string tag) =>
        long.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out long version) ? version : null;

    private static void Check(string header, string[] tags)
    {
        if (Array.Find(tags, static tag => tag != Any && VersionIn(tag) is null) is { } wrong)
            throw new FormatException($"{header}: '{wrong}' is not allowed; it must be * or \"VERSION\", as given in the ETag");
    }
}
