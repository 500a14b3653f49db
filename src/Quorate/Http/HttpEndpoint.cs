namespace Quorate.Http;

/// <summary>A member's HTTP address with its path prefix, written as HOST:PORT/PREFIX, preceded by https:// if the port uses TLS.</summary>
/// <param name="Prefix">Empty, or a path that begins with a slash and does not end with one.</param>
internal readonly record struct HttpEndpoint(bool Tls, Address Address, string Prefix)
{
    private const string Plain = "http://";
    private const string Secure = "https://";

    /// <summary>Parses an address, or a URL such as http://HOST/. Returns null and a reason if the text is invalid.</summary>
    public static HttpEndpoint? Parse(string text, out string reason)
    {
        bool tls = text.StartsWith(Secure, StringComparison.OrdinalIgnoreCase);
        bool schemed = tls || text.StartsWith(Plain, StringComparison.OrdinalIgnoreCase);
        string rest =
            tls ? text[Secure.Length..]
            : schemed ? text[Plain.Length..]
            : text;
        int slash = rest.IndexOf('/', StringComparison.Ordinal);
        string authority = slash < 0 ? rest : rest[..slash];
        string prefix = slash < 0 ? "" : rest[slash..].TrimEnd('/');
        if (schemed && authority.LastIndexOf(':') <= authority.LastIndexOf(']'))
            authority += tls ? ":443" : ":80";
        if (Address.Parse(authority, out reason) is not { } address)
            return null;
        if (!prefix.All(IsPathChar))
        {
            reason = $"'{prefix}' is not a valid path";
            return null;
        }
        return new HttpEndpoint(tls, address, prefix);
    }

    /// <summary>
    /// Replaces the wildcard host 0.0.0.0 or [::] with the member's peer host, so that other machines can use the address.
    /// </summary>
    public static string Reachable(string told, string peerAddress)
    {
        if (Parse(told, out _) is not { Address.Host: "0.0.0.0" or "::" } place || Address.Parse(peerAddress, out _) is not { } peer)
            return told;
        return (place with { Address = place.Address with { Host = peer.Host } }).ToString();
    }

    public bool IsLoopback => Address.IsLoopback;

    /// <summary>Returns the URI of a route, such as /api/status.</summary>
    public Uri UriOf(string path) => new((Tls ? Secure : Plain) + Address + Prefix + path);

    public override string ToString() => (Tls ? Secure : "") + Address + Prefix;

    private static bool IsPathChar(char c) => char.IsAsciiLetterOrDigit(c) || "/-._~%!$&'()*+,;=:@".Contains(c, StringComparison.Ordinal);
}
