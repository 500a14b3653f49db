using System.CommandLine;
using System.Net.Security;
using Quorate.Commands;
using Quorate.Http;

namespace Quorate.Cli.Operate;

/// <summary>The HTTP addresses of the members to contact, with the headers and TLS options for each request.</summary>
internal sealed class HttpTargets(IReadOnlyList<HttpEndpoint> places, IReadOnlyList<(string Name, string Value)> headers, SslClientAuthenticationOptions? tls)
{
    /// <summary>Gets the TLS options for https:// addresses.</summary>
    public SslClientAuthenticationOptions Tls => tls ?? new();

    public IReadOnlyList<HttpEndpoint> Addresses => places;

    public void AddHeaders(HttpRequestMessage request)
    {
        foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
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

    private readonly Option<string[]> _header = new("--header")
    {
        Description = "Header to send with each request, for example for authorization", HelpName = "NAME:VALUE",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly TlsFlags _tls;

    /// <param name="command">The command to add the options to.</param>
    /// <param name="recursive">Whether subcommands inherit the options.</param>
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
        new(MemberHttpClient.Parse(parsed.GetValue(_http)!), [.. (parsed.GetValue(_header) ?? []).Select(Header)], _tls.Of(parsed));

    private static (string, string) Header(string text)
    {
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        string name = colon < 0 ? "" : text[..colon].Trim();
        return name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? (name, text[(colon + 1)..].Trim())
            : throw new CommandException($"--header: '{text}' is not NAME:VALUE");
    }
}
