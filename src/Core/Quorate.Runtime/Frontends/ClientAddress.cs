using System.Globalization;
using System.Net;
using System.Text;

namespace Quorate.Runtime.Frontends;

/// <summary>Formats client addresses as Java does, for access lists, whoAmI and the four-letter words.</summary>
internal static class ClientAddress
{
    /// <summary>Removes the port from an address, and unwraps an IPv4 address that is mapped to IPv6.</summary>
    public static ReadOnlySpan<char> HostOf(string remote)
    {
        int colon = remote.LastIndexOf(':');
        var address = (colon < 0 ? remote : remote.AsSpan(0, colon)).Trim("[]");
        return address.StartsWith("::ffff:", StringComparison.OrdinalIgnoreCase) && address.Contains('.') ? address[7..] : address;
    }

    /// <summary>Expands an IPv6 address to all eight groups. Other addresses are unchanged.</summary>
    public static string Expand(ReadOnlySpan<char> address)
    {
        Span<byte> bytes = stackalloc byte[16];
        if (!address.Contains(':') || !IPAddress.TryParse(address, out var parsed))
            return address.ToString();
        if (!parsed.TryWriteBytes(bytes, out int count) || count < 16)
            return address.ToString();
        var text = new StringBuilder();
        for (int i = 0; i < bytes.Length; i += 2)
        {
            if (i > 0)
                text.Append(':');
            text.Append(CultureInfo.InvariantCulture, $"{(bytes[i] << 8) | bytes[i + 1]:x}");
        }
        return text.ToString();
    }

    /// <summary>Checks whether a result of <see cref="Expand"/> is localhost. Other loopback addresses are typically proxies.</summary>
    public static bool IsLocal(string address) => address is "127.0.0.1" or "0:0:0:0:0:0:0:1";

    public static string WithPort(string address, string remote)
    {
        string port = remote[(remote.LastIndexOf(':') + 1)..];
        return address.Contains(':', StringComparison.Ordinal) ? $"[{address}]:{port}" : $"{address}:{port}";
    }

    /// <summary>Describes the first bytes of unrecognized input for a log line.</summary>
    public static string DescribeBytes(ReadOnlySpan<byte> bytes)
    {
        if (bytes is [0x16, 0x03, ..])
            return "a TLS handshake, but this port does not use TLS";
        var first = bytes[..Math.Min(bytes.Length, 16)];
        foreach (byte b in first)
            if (b is < 0x20 and not (0x0a or 0x0d) or > 0x7e)
                return "bytes " + Convert.ToHexStringLower(first);
        return $"'{Encoding.ASCII.GetString(first).ReplaceLineEndings(" ").Trim()}'";
    }
}
