using System.Net.Security;
using Quorate.Wire.Tls;

namespace Quorate.Client;

/// <summary>The TLS options of a connection string. Specifying an authority or certificate file enables TLS.</summary>
internal sealed class TlsOptions
{
    public const string Names = "tls, tlsAuthority, tlsCertificate, tlsKey and tlsPassword";
    private bool? _wanted;
    private string _authority = "";
    private string _certificate = "";
    private string _key = "";
    private string _password = "";

    /// <summary>Records an option. Returns false if it is not a TLS option.</summary>
    public bool TrySet(string name, string value)
    {
        switch (name.ToUpperInvariant())
        {
            case "TLS":
                _wanted = bool.TryParse(value, out bool wanted)
                    ? wanted
                    : throw new QuorateConfigurationException($"The connection string has \"tls={value}\". Use true or false.");
                return true;
            case "TLSAUTHORITY":
                _authority = value;
                return true;
            case "TLSCERTIFICATE":
                _certificate = value;
                return true;
            case "TLSKEY":
                _key = value;
                return true;
            case "TLSPASSWORD":
                _password = value;
                return true;
            default:
                return false;
        }
    }

    /// <summary>Throws <see cref="QuorateConfigurationException"/> when a file cannot be used.</summary>
    public void Apply(QuorateClientOptions options)
    {
        bool hasFiles = _authority.Length + _certificate.Length > 0;
        if (_wanted == false)
            options.Tls = null;
        if (_wanted is null && !hasFiles && options.Tls is null && _key.Length + _password.Length > 0)
        {
            throw new QuorateConfigurationException(
                $"The option {(_key.Length > 0 ? "tlsKey" : "tlsPassword")} is set without tlsCertificate, so the connection would "
                    + "not be encrypted. Add tlsCertificate, or choose explicitly with tls=true or tls=false."
            );
        }
        if (!(_wanted ?? hasFiles))
            return;
        if (!hasFiles)
        {
            options.Tls ??= new SslClientAuthenticationOptions();
            return;
        }
        try
        {
            var log = new ClientLog(options.LoggerFactory);
            options.Tls = new TlsFileOptions(
                new Certificates(new TlsFiles(_certificate, _key, _password, _authority, _password), (level, text) =>
                    log.Log(LogEvent.Certificate, Math.Clamp(level, 1, 2), text)
                )
            );
        }
        catch (TlsException error)
        {
            throw new QuorateConfigurationException("TLS: " + error.Message, error);
        }
    }
}
