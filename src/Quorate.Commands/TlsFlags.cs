using System.CommandLine;
using System.Net.Security;
using Quorate.Client;

namespace Quorate.Commands;

/// <summary>The options of every command that connects to a port with TLS.</summary>
internal sealed class TlsFlags
{
    private readonly Option<bool> _tls = new("--tls") { Description = "speak TLS; any of the next says so, too" };

    private readonly Option<string?> _authority = new("--tls-authority")
    {
        Description = "whose certificates are believed; default: those that the system knows", HelpName = "FILE",
    };

    private readonly Option<string?> _certificate =
        new("--tls-certificate") { Description = "the own certificate, PEM or PKCS12", HelpName = "FILE" };
    private readonly Option<string?> _key =
        new("--tls-key") { Description = "its private key, PEM, when it stands elsewhere", HelpName = "FILE" };
    private readonly Option<string?> _password =
        new("--tls-password") { Description = "of the key, or of the PKCS12 file", HelpName = "PASSWORD" };

    /// <param name="command">Gets the options.</param>
    /// <param name="recursive">Its subcommands have them, too.</param>
    public TlsFlags(Command command, bool recursive = false)
    {
        foreach (var option in new Option[] { _tls, _authority, _certificate, _key, _password })
        {
            option.Recursive = recursive;
            command.Options.Add(option);
        }
    }

    /// <summary>Null: none was asked for. Throws <see cref="CommandException"/> with one line.</summary>
    public SslClientAuthenticationOptions? Of(ParseResult parsed)
    {
        var given = new TlsOptions();
        if (parsed.GetValue(_tls)) given.Take("tls", "true");
        given.Take("tlsAuthority", parsed.GetValue(_authority) ?? "");
        given.Take("tlsCertificate", parsed.GetValue(_certificate) ?? "");
        given.Take("tlsKey", parsed.GetValue(_key) ?? "");
        given.Take("tlsPassword", parsed.GetValue(_password) ?? "");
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
