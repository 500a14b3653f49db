using System.CommandLine;
using System.Net.Security;
using Quorate.Client;

namespace Quorate.Commands;

/// <summary>The options of every command that connects to a port with TLS.</summary>
internal sealed class TlsFlags
{
    private readonly Option<bool> _tls = new("--tls") { Description = "Connect with TLS; implied by the other --tls options" };

    private readonly Option<string?> _authority = new("--tls-authority")
    {
        Description = "Trusted CA certificates; default: the system trust store", HelpName = "FILE",
    };

    private readonly Option<string?> _certificate =
        new("--tls-certificate") { Description = "Client certificate, in PEM or PKCS12 format", HelpName = "FILE" };
    private readonly Option<string?> _key =
        new("--tls-key") { Description = "Private key in PEM format, if it is not in the certificate file", HelpName = "FILE" };
    private readonly Option<string?> _password =
        new("--tls-password") { Description = "Password of the private key or PKCS12 file", HelpName = "PASSWORD" };

    /// <param name="command">The command to add the options to.</param>
    /// <param name="recursive">Whether subcommands inherit the options.</param>
    public TlsFlags(Command command, bool recursive = false)
    {
        foreach (var option in new Option[] { _tls, _authority, _certificate, _key, _password })
        {
            option.Recursive = recursive;
            command.Options.Add(option);
        }
    }

    /// <summary>
    /// Returns the TLS options, or null if TLS was not requested. Throws <see cref="CommandException"/> if they are invalid.
    /// </summary>
    public SslClientAuthenticationOptions? Of(ParseResult parsed)
    {
        var given = new TlsOptions();
        if (parsed.GetValue(_tls)) given.TrySet("tls", "true");
        given.TrySet("tlsAuthority", parsed.GetValue(_authority) ?? "");
        given.TrySet("tlsCertificate", parsed.GetValue(_certificate) ?? "");
        given.TrySet("tlsKey", parsed.GetValue(_key) ?? "");
        given.TrySet("tlsPassword", parsed.GetValue(_password) ?? "");
        var options = new QuorateClientOptions();
        try
        {
            given.Apply(options);
            return options.Tls;
        }
        catch (QuorateConfigurationException wrong)
        {
            throw new CommandException(wrong.Message);
        }
    }
}
