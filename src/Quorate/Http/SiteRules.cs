using System.Net;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http;

/// <summary>
/// Tells the member's own page from other web pages in an operator's browser (access.md §4.3). Any page can send requests to this port,
/// and with DNS rebinding, a page of another site has the same origin as the requests that it sends here.
/// </summary>
/// <param name="memberHosts">The host names in the member's own settings.</param>
internal sealed class SiteRules(IReadOnlyCollection<string> memberHosts)
{
    /// <summary>Suffixes that public DNS does not serve (RFC 6762, RFC 8375, ICANN's .internal, and Kubernetes services).</summary>
    private static readonly string[] s_local = [".local", ".internal", ".localhost", ".home.arpa", ".svc"];

    /// <summary>Checks for a foreign origin. A proxy may replace the Host header, so the browser's comparison takes precedence.</summary>
    public static bool IsFromAnotherSite(HttpRequest request)
    {
        if (FetchSiteOf(request) is "cross-site" or "same-site")
            return true;
        if (request.Headers.Origin.ToString().Length == 0)
            return false;
        return PageOf(request) is not { } page || (!IsSameOrigin(request) && page.Authority != request.Host.Value);
    }

    /// <summary>Checks whether a page of the same origin could be a rebound one. Over TLS, the certificate rules that out.</summary>
    public bool MayBeRebound(HttpRequest request) =>
        PageOf(request) is { } page && !IsOwnHost(page.Host) && !(page.Scheme == Uri.UriSchemeHttps && IsSameOrigin(request));

    /// <summary>Checks for the member's own host, a single word, or a suffix that public DNS does not serve.</summary>
    public bool IsLocalHost(string host) =>
        IsOwnHost(host)
        || !host.Contains('.', StringComparison.Ordinal)
        || s_local.Any(end => host.EndsWith(end, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Predicts from a read whether its page can both read and write without a credential. Browsers send Sec-Fetch-Site only over TLS and
    /// to loopback.
    /// </summary>
    public bool IsOwnSite(HttpRequest request) => IsOwnHost(request.Host.Host) || (IsLocalHost(request.Host.Host) && IsSameOrigin(request));

    private bool IsOwnHost(string host) =>
        host == "localhost"
        || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || IPAddress.TryParse(host.Trim('[', ']'), out _)
        || memberHosts.Contains(host, StringComparer.OrdinalIgnoreCase);

    private static bool IsSameOrigin(HttpRequest request) => FetchSiteOf(request) == "same-origin";

    private static string FetchSiteOf(HttpRequest request) => request.Headers["Sec-Fetch-Site"].ToString();

    private static Uri? PageOf(HttpRequest request) =>
        Uri.TryCreate(request.Headers.Origin.ToString(), UriKind.Absolute, out var page) ? page : null;
}
