using System.Globalization;

namespace Quorate;

/// <summary>HOST:PORT; an IPv6 host is written in brackets.</summary>
public readonly record struct Address(string Host, int Port)
{
    /// <summary>Null and a reason when the text is no address; the reason says what to write instead where that can be told.</summary>
    public static Address? Parse(string text, out string reason)
    {
        text = text.Trim();
        int scheme = text.IndexOf("://", StringComparison.Ordinal), colon = text.LastIndexOf(':');
        string host = colon < 0 ? text : text[..colon], port = colon < 0 ? "" : text[(colon + 1)..];
        bool bracketed = host.StartsWith('[') && host.EndsWith(']');
        if (bracketed) host = host[1..^1];
        reason = text.Length == 0 ? "it is empty"
            : scheme >= 0 ? $"write {text[(scheme + 3)..].TrimEnd('/')}"
            : colon < 0 && IsPort(text, out _) ? $"the host is missing; 127.0.0.1:{text}?"
            : colon < 0 || port.Length == 0 || (text.StartsWith('[') && text.EndsWith(']')) ? "the port is missing"
            : !bracketed && host.Contains(':', StringComparison.Ordinal) ? $"an IPv6 address is written in brackets: [{host}]:{port}"
            : host.Length == 0 ? $"the host is missing; 127.0.0.1:{port}?"
            : host is "*" or "+" ? $"write 0.0.0.0:{port} for every address of this machine"
            : !IsPort(port, out _) ? "the port is not a number from 0 to 65535"
            : Uri.CheckHostName(host) == UriHostNameType.Unknown ? "the host is not a name or an address"
            : "";
        return reason.Length == 0 && IsPort(port, out int number) ? new Address(host, number) : null;
    }

    public override string ToString() => Host.Contains(':', StringComparison.Ordinal)
        ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
        : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    /// <summary>Only this machine reaches it.</summary>
    internal bool IsLoopback => Host == "localhost"
        || (System.Net.IPAddress.TryParse(Host, out var ip) && System.Net.IPAddress.IsLoopback(ip));

    private static bool IsPort(string text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port <= 65535;
}
