namespace Quorate.ServiceDiscovery;

/// <summary>Decides which hosts can be services. A name has no dot, so an entry can never redirect a host on the internet.</summary>
internal static class ServiceName
{
    public const string Rule = "Use up to 63 letters, digits, hyphens and underscores, beginning with a letter, other than \"localhost\".";

    public static bool IsValid(string? name) =>
        name is { Length: > 0 and <= 63 }
        && char.IsAsciiLetter(name[0])
        && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
        && !name.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>Determines whether a URL has the form <c>http://orders</c> or <c>http://_admin.orders</c>, without a port.</summary>
    public static bool IsIn(Uri? url) =>
        url is { IsAbsoluteUri: true, IsDefaultPort: true, Host: var host }
        && IsValid(host.StartsWith('_') ? host[(host.IndexOf('.') + 1)..] : host);
}
