using System.Globalization;

namespace Quorate;

/// <summary>A network address, written as HOST:PORT. An IPv6 host is written in brackets.</summary>
/// <param name="Host">The host name or IP address, without brackets.</param>
/// <param name="Port">The port number.</param>
public readonly record struct Address(string Host, int Port)
{
    /// <summary>Parses an address of the form HOST:PORT.</summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="reason">Why the text is invalid, with a suggested correction where possible; empty on success.</param>
    /// <returns>The address, or <see langword="null"/> if the text is invalid.</returns>
    public static Address? Parse(string text, out string reason)
    {
        text = text.Trim();
        int scheme = text.IndexOf("://", StringComparison.Ordinal);
        int colon = text.LastIndexOf(':');
        string host = colon < 0 ? text : text[..colon];
        string port = colon < 0 ? "" : text[(colon + 1)..];
        bool bracketed = host.StartsWith('[') && host.EndsWith(']');
        if (bracketed)
            host = host[1..^1];
        reason =
            text.Length == 0 ? "it is empty"
            : scheme >= 0 ? $"omit the scheme and write {text[(scheme + 3)..].TrimEnd('/')}"
            : colon < 0 && IsPort(text, out _) ? $"the host is missing; did you mean 127.0.0.1:{text}?"
            : colon < 0 || port.Length == 0 || (text.StartsWith('[') && text.EndsWith(']')) ? "the port is missing"
            : !bracketed && host.Contains(':', StringComparison.Ordinal) ? $"an IPv6 address is written in brackets: [{host}]:{port}"
            : host.Length == 0 ? $"the host is missing; did you mean 127.0.0.1:{port}?"
            : host is "*" or "+" ? $"write 0.0.0.0:{port} to listen on all addresses of this machine"
            : !IsPort(port, out _) ? "the port is not a number from 0 to 65535"
            : Uri.CheckHostName(host) == UriHostNameType.Unknown ? "the host is not a valid host name or IP address"
            : "";
        return reason.Length == 0 && IsPort(port, out int number) ? new Address(host, number) : null;
    }

    /// <summary>Formats the address as HOST:PORT.</summary>
    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal)
            ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
            : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    /// <summary>Whether only this machine can reach the address.</summary>
    internal bool IsLoopback =>
        Host == "localhost" || (System.Net.IPAddress.TryParse(Host, out var ip) && System.Net.IPAddress.IsLoopback(ip));

    private static bool IsPort(string text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port <= 65535;
}
