using Quorate.Transport.Sockets;
using Quorate.Wire.Tls;

namespace Quorate.Hosting;

/// <summary>Loads a member's certificates and creates the TLS layers for client and peer connections.</summary>
internal sealed class MemberTls
{
    private readonly QuorateOptions _options;
    private readonly IEventLog _eventLog;
    private readonly Certificates _certificates;
    private readonly Certificates? _peerCertificates;

    private MemberTls(QuorateOptions options, IEventLog eventLog)
    {
        (_options, _eventLog) = (options, eventLog);
        _certificates = new Certificates(options.TlsFiles!, Log);
        if (options.PeerTlsFiles is not { } files) return;
        // Both ports use the same certificate, so only problems with the members' CA are reported again.
        _peerCertificates = files == options.TlsFiles ? _certificates : new Certificates(files, (level, text) =>
        {
            if (text.Contains(files.Authority, StringComparison.Ordinal)) Log(level, text);
        });
        var identity = _peerCertificates.Current;
        if (!identity.IsForServersAndClients)
        {
            Log(2, $"tlsMembers: other members will refuse {files.Certificate}: members connect in both directions, so the "
                + "certificate's extended key usage needs both serverAuth and clientAuth");
        }
        if (_peerCertificates != _certificates && identity.TrustsRootOfIntermediate)
        {
            Log(2, $"tlsMembers: {files.Authority} lists an intermediate authority and its root, so every certificate below that root "
                + "is accepted as a member: remove the root from the file");
        }
    }

    /// <summary>Returns null if no certificate is configured. Throws if the certificate files cannot be used.</summary>
    public static MemberTls? Open(QuorateOptions options, IEventLog eventLog)
    {
        foreach (string warning in SecuritySettings.TlsWarnings(options)) eventLog.Log(LogEvent.Setting, 2, warning);
        if (options.TlsFiles is null) return null;
        try
        {
            return new MemberTls(options, eventLog);
        }
        catch (TlsException no)
        {
            throw new QuorateConfigurationException("TLS: " + no.Message, no);
        }
    }

    /// <summary>Gets the validity of the certificates that are in use now.</summary>
    public IReadOnlyList<CertificateExpiry> Expiries =>
        [.. CertificateExpiry.Of(_certificates.Current, _peerCertificates == _certificates ? null : _peerCertificates?.Current)];

    /// <summary>Reloads changed files. Called periodically, off the event loop.</summary>
    public void ReloadIfChanged()
    {
        _certificates.CheckForChanges();
        if (_peerCertificates != _certificates) _peerCertificates?.CheckForChanges();
    }

    public TlsNetwork ForClients(SocketNetwork network) =>
        new(network, _certificates, _options.ClientCertificateMode, new HandshakeFailureLog(_eventLog, areMembers: false));

    /// <summary>Returns null if connections between members are not encrypted.</summary>
    public TlsNetwork? ForMembers(SocketNetwork network) => _peerCertificates is null ? null
        : new TlsNetwork(network, _peerCertificates, ClientCertificatePolicy.Need, new HandshakeFailureLog(_eventLog, areMembers: true));

    private void Log(int level, string text) => _eventLog.Log(LogEvent.Certificate, level, text);
}
