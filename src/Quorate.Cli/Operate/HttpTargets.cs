using System.CommandLine;
using System.Net.Security;
using Quorate.Commands;
using Quorate.Http;

namespace Quorate.Cli.Operate;

/// <summary>The HTTP addresses of the members to contact, with the headers and TLS options for each request.</summary>
internal sealed record HttpTargets(
    IReadOnlyList<HttpEndpoint> Addresses, IReadOnlyList<(string Name, string Value)> Headers, SslClientAuthenticationOptions Tls)
{
    public void AddHeaders(HttpRequestMessage request)
    {
        foreach (var (name, value) in Headers) request.Headers.TryAddWithoutValidation(name, value);
    }
}

/// <summary>The options shared by commands that call a member's HTTP API.</summary>
internal sealed class HttpCommandOptions
{
    public const int DefaultPort = 8080;

    private readonly Option<string> _http = new("--http")
    {
        Description = "HTTP address of one or more members", HelpName = "HOST:PORT[/PREFIX],...",
        DefaultValueFactory = _ => DefaultHttp,
    };

    private readonly Option<string[]> _header = Flag.Repeated("--header", "NAME:VALUE",
        "Header to send with each request, for example for authorization");

    private readonly TlsFlags _tls;

    /// <summary>Adds the options to a command, and with <paramref name="recursive"/> to its subcommands.</summary>
    public HttpCommandOptions(Command command, bool recursive = false)
    {
        _http.Recursive = _header.Recursive = recursive;
        command.Options.Add(_http);
        command.Options.Add(_header);
        _tls = new TlsFlags(command, recursive);
    }

    /// <summary>Gets or sets the default of --http. A shell sets it, so that all of its commands go to the same cluster.</summary>
    public static string DefaultHttp { get; set; } = $"127.0.0.1:{DefaultPort}";

    public HttpTargets Of(ParseResult parsed) =>
        new(MemberHttpClient.Parse(parsed.GetValue(_http)!), [.. (parsed.GetValue(_header) ?? []).Select(Header)],
            _tls.Of(parsed) ?? new());

    private static (string, string) Header(string text)
    {
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        string name = colon < 0 ? "" : text[..colon].Trim();
        return name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? (name, text[(colon + 1)..].Trim())
            : throw new CommandException($"--header: '{text}' is not NAME:VALUE");
    }
}
