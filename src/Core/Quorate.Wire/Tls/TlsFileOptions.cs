using System.Net.Security;

namespace Quorate.Wire.Tls;

/// <summary>
/// A client's TLS options that come from files or a client key.
/// <see cref="TlsHandshake"/> reads changed files before each connection. Other consumers,
/// such as an HTTP client, get the certificates that were read first.
/// </summary>
internal sealed class TlsFileOptions : SslClientAuthenticationOptions
{
    public TlsFileOptions(Certificates certificates)
    {
        var first = certificates.Current;
        Certificates = certificates;
        ClientCertificateContext = first.ClientContext;
        CertificateChainPolicy = first.Policy();
        RemoteCertificateValidationCallback = (stream, shown, chain, errors) =>
            (LastRefusal = TlsTrust.Validate(errors, shown, chain, ((SslStream)stream).TargetHostName, first)) is null;
    }

    public Certificates Certificates { get; }

    /// <summary>Gets whether the options come from a client key, which is valid only at the client port.</summary>
    public bool IsClientKey => Certificates.Current.Endorsers.Count > 0;

    /// <summary>Gets whether a member that does not have the secret yet is used in plaintext (secret.md §6).</summary>
    public bool AllowsPlaintext { get; init; }

    /// <summary>Gets why the latest certificate was refused, which the framework's exception omits; null if it was accepted.</summary>
    public string? LastRefusal { get; private set; }
}
