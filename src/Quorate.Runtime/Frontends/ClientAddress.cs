using System.Globalization;
using System.Net;
using System.Text;

namespace Quorate.Runtime.Frontends;

/// <summary>Addresses of clients, in Java's form: access lists, whoAmI and the four-letter words show them.</summary>
internal static class ClientAddress
{
    /// <summary>ADDRESS of ADDRESS:PORT, an IPv4 address that came over an IPv6 socket in its own form.</summary>
    public static ReadOnlySpan<char> HostOf(string remote)
    {
        int colon = remote.LastIndexOf(':');
        var address = (colon < 0 ? remote : remote.AsSpan(0, colon)).Trim("[]");
        return address.StartsWith("::ffff:", StringComparison.OrdinalIgnoreCase) && address.Contains('.') ? address[7..] : address;
    }

    /// <summary>An IPv6 address with all of its eight groups; others as they are.</summary>
    public static string Whole(ReadOnlySpan<char> address)
    {
        Span<byte> bytes = stackalloc byte[16];
        if (!address.Contains(':') || !IPAddress.TryParse(address, out var parsed)) return address.ToString();
        if (!parsed.TryWriteBytes(bytes, out int count) || count < 16) return address.ToString();
        var text = new StringBuilder();
        for (int i = 0; i < bytes.Length; i += 2)
        {
            if (i > 0) text.Append(':');
            text.Append(CultureInfo.InvariantCulture, $"{(bytes[i] << 8) | bytes[i + 1]:x}");
        }
        return text.ToString();
    }

    /// <summary>Checks whether a result of <see cref="Whole"/> is localhost. Other loopback addresses are typically proxies.</summary>
    public static bool IsLocal(string address) => address is "127.0.0.1" or "0:0:0:0:0:0:0:1";

    /// <summary>The address with its port.</summary>
    public static string Written(string address, string remote)
    {
        string port = remote[(remote.LastIndexOf(':') + 1)..];
        return address.Contains(':', StringComparison.Ordinal) ? $"[{address}]:{port}" : $"{address}:{port}";
    }

    /// <summary>The first bytes of something that is not understood, for a log line.</summary>
    public static string Shown(ReadOnlySpan<byte> bytes)
    {
        if (bytes is [0x16, 0x03, ..]) return "a TLS handshake, but this port does not use TLS";
        var first = bytes[..Math.Min(bytes.Length, 16)];
        foreach (byte b in first)
            if (b is < 0x20 and not (0x0a or 0x0d) or > 0x7e) return "bytes " + Convert.ToHexStringLower(first);
        return $"'{Encoding.ASCII.GetString(first).ReplaceLineEndings(" ").Trim()}'";
    }
}
