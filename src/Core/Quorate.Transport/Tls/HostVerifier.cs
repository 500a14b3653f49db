using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Checks that a trusted certificate belongs to the remote machine, by ZooKeeper's rules. It runs after the handshake and before any data
/// is exchanged, because a validation callback cannot await a DNS lookup.
/// </summary>
internal static class HostVerifier
{
    private const string CommonName = "2.5.4.3";

    /// <summary>Closes the stream and throws <see cref="TlsException"/> if the remote certificate is for another machine.</summary>
    /// <param name="host">The name that was dialed, or null if only the address is known.</param>
    public static async Task VerifyAsync(SslStream stream, IPAddress address, string? host, TlsRules rules, HandshakeSteps steps)
    {
        if (stream.RemoteCertificate is not X509Certificate2 certificate)
            return; // the handshake has decided that none is needed
        if (await FindMismatchAsync(certificate, address, host, rules, steps.WaitAsync).ConfigureAwait(false) is not { } mismatch)
            return;
        await stream.DisposeAsync().ConfigureAwait(false);
        throw new TlsException(
            $"the peer's certificate {mismatch}. "
                + "Add the name to the certificate, or change the host name verification (docs/run/security.md)"
        );
    }

    /// <summary>Completes a sentence about a certificate that is for another machine. Returns null if it names this one.</summary>
    public static async Task<string?> FindMismatchAsync(
        X509Certificate2 certificate,
        IPAddress address,
        string? host,
        TlsRules rules,
        Func<NameLookup, Task> wait
    )
    {
        string number = new IPAddress((address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes()).ToString();
        string reason;
        try
        {
            if (Names(certificate, number))
                return null;
            if (host is null && rules.UsesReverseDns)
            {
                // The owner of an address chooses its reverse name, so the name counts only if it resolves back to the address.
                var lookup = NameLookup.StartReverse(IPAddress.Parse(number));
                await wait(lookup).ConfigureAwait(false);
                if (lookup.Entry is not { } entry)
                    return $"is not for {number}: that address has no name in DNS";
                if (entry.AddressList.Contains(IPAddress.Parse(number)))
                    host = entry.HostName;
            }
            if (host is not null && Names(certificate, host))
                return null;
            reason = "it names " + TlsErrors.Names(certificate);
        }
        catch (CryptographicException)
        {
            reason = "its names are malformed";
        }
        return $"is not for {number}{(host is null ? "" : " or " + host)}: {reason}";
    }

    /// <summary>Determines whether a certificate names a host. The common name counts only without alternative names.</summary>
    public static bool Names(X509Certificate2 certificate, string host)
    {
        var alternatives = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        string[] names = [.. alternatives?.EnumerateDnsNames() ?? []];
        IPAddress[] addresses = [.. alternatives?.EnumerateIPAddresses() ?? []];
        if (names.Length + addresses.Length > 0)
            return IPAddress.TryParse(host, out var address) ? addresses.Contains(address) : names.Any(name => Matches(name, host));
        return certificate
                .SubjectName.EnumerateRelativeDistinguishedNames()
                .FirstOrDefault(static part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
                ?.GetSingleElementValue()
                is { } common
            && Matches(common, host);
    }

    /// <summary>Compares names. One asterisk stands for a label or a part of one.</summary>
    private static bool Matches(string pattern, string host) =>
        pattern.Split('*', 2) is [var prefix, var suffix]
            ? host.Length >= prefix.Length + suffix.Length
                && host.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
                && host.EndsWith(suffix, StringComparison.OrdinalIgnoreCase)
                && !host.AsSpan(prefix.Length..^suffix.Length).Contains('.')
            : host.Equals(pattern, StringComparison.OrdinalIgnoreCase);
}
