using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>
/// Decides whether the remote certificate is trusted. It corrects the framework's result in two cases: an intermediate CA as the trust
/// anchor, and an IP address in the common name.
/// </summary>
internal static class TlsTrust
{
    private const X509ChainStatusFlags NoTrustedRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>
    /// Returns why the certificate is refused, or null if it is trusted. The host is the dialed name or address, and empty at the accepting
    /// end. The local identity is null if the framework's trust applies.
    /// </summary>
    public static string? Validate(SslPolicyErrors errors, X509Certificate? shown, X509Chain? chain, string host, TlsIdentity? local)
    {
        if (local is not { Endorsers.Count: > 0 })
            return ValidateChain(errors, shown, chain, host, local);
        bool isTrusted =
            Endorsements.IsEndorsed(shown, local.Endorsers)
            || (local.Authorities is { Count: > 0 } && ValidateChain(errors, shown, chain, host, local) is null);
        return isTrusted ? null : Endorsements.Mismatch;
    }

    private static string? ValidateChain(SslPolicyErrors errors, X509Certificate? shown, X509Chain? chain, string host, TlsIdentity? local)
    {
        if (local is { Rules.TrustsItself: true } && local.IsOwn(shown))
            return null;
        var authorities = local?.Authorities;
        // The framework trusts only self-signed authorities. Above a listed intermediate the root may be missing, or not listed.
        var faults = X509ChainStatusFlags.NoError;
        foreach (var status in chain?.ChainStatus ?? [])
            faults |= status.Status;
        bool reaches = chain is not null && authorities is not null && ReachesAuthority(chain, authorities);
        Mutants.Swap(Mutant.AnyRootTrusted, ref reaches, true);
        if (reaches)
        {
            faults &= ~NoTrustedRoot;
            if (faults == X509ChainStatusFlags.NoError)
                errors &= ~SslPolicyErrors.RemoteCertificateChainErrors;
        }
        if (shown is X509Certificate2 certificate && OmitsAddress(certificate, host))
            errors |= SslPolicyErrors.RemoteCertificateNameMismatch;
        return TlsErrors.DescribeRejection(local?.ApplyRules(errors, shown) ?? errors, shown, faults, host);
    }

    /// <summary>Returns whether the chain passes through a listed authority, and is not broken below it.</summary>
    private static bool ReachesAuthority(X509Chain chain, X509Certificate2Collection authorities)
    {
        foreach (var element in chain.ChainElements)
        {
            if (authorities.Any(a => a.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)))
                return true;
            if (element.ChainElementStatus.Any(static s => (s.Status & NoTrustedRoot) != 0))
                return false;
        }
        return false;
    }

    /// <summary>The framework accepts an IP address in the common name, even if the alternative names list only other hosts.</summary>
    private static bool OmitsAddress(X509Certificate2 certificate, string host) =>
        IPAddress.TryParse(host, out var address)
        && certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault() is { } names
        && !names.EnumerateIPAddresses().Any(a => a.GetAddressBytes().AsSpan().SequenceEqual(address.GetAddressBytes()))
        && !names.EnumerateDnsNames().Contains(host);
}
