using System.Net;

namespace Quorate.Http;

/// <summary>Creates and recognizes the name of the client through which a member serves its HTTP callers.</summary>
internal static class HttpClientNames
{
    private const string Prefix = "HTTP of ";

    public static string Of(string memberAddress) => Prefix + memberAddress;

    public static bool Matches(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal)
        && IPEndPoint.TryParse(name.AsSpan(Prefix.Length), out var member)
        && member.Port != 0;

    /// <summary>Describes the client that made a change. A member only forwards the change of an HTTP caller.</summary>
    public static string AsAuthor(string name) => Matches(name) ? "console or HTTP, via member " + name[Prefix.Length..] : name;
}
