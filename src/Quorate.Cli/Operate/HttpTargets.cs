using System.CommandLine;
using System.Net.Security;
using Quorate.Commands;
using Quorate.Http;
using Quorate.Wire.Tls;

namespace Quorate.Cli.Operate;

/// <summary>The HTTP addresses of the members to contact, with the headers and TLS options for each request.</summary>
internal sealed record HttpTargets(
    IReadOnlyList<HttpEndpoint> Addresses,
    IReadOnlyList<(string Name, string Value)> Headers,
    SslClientAuthenticationOptions Tls
)
{
    /// <summary>Gets the members in --servers whose HTTP addresses were not found.</summary>
    public IReadOnlyList<(string Server, string Reason)> Failures { get; init; } = [];

    /// <summary>Gets the number of members that the user specified.</summary>
    public int Count => Addresses.Count + Failures.Count;

    public void AddHeaders(HttpRequestMessage request)
    {
        foreach (var (name, value) in Headers)
            request.Headers.TryAddWithoutValidation(name, value);
    }
}

/// <summary>The options shared by commands that call a member's HTTP API.</summary>
internal sealed class HttpCommandOptions
{
    private const int DefaultPort = LocalMember.HttpPort;

    private readonly ServersOption _servers = new()
    {
        Description = $"Client addresses of one or more members, which report their HTTP addresses; default: {EnvironmentSettings.Servers}",
        DefaultValueFactory = null,
    };

    private readonly Option<string> _http = Flag.WithDefault(
        "--http",
        "HOST:PORT[/PREFIX],...",
        $"127.0.0.1:{DefaultPort}",
        "HTTP addresses of one or more members, instead of --servers"
    );

    private readonly Option<string[]> _header = Flag.Repeated(
        "--header",
        "NAME:VALUE",
        "Header to send with each request, for example for authorization"
    );

    private readonly TlsFlags _tls;

    /// <summary>Adds the options to a command, and with <paramref name="recursive"/> to its subcommands.</summary>
    public HttpCommandOptions(Command command, bool recursive = false)
    {
        _servers.Recursive = _http.Recursive = _header.Recursive = recursive;
        command.Options.Add(_servers);
        command.Options.Add(_http);
        command.Options.Add(_header);
        _tls = new TlsFlags(command, recursive);
    }

    /// <summary>Gets or sets the shell's --http and --servers, so that all of its commands go to the same cluster.</summary>
    public static (string? Http, ClusterAddresses Cluster)? Shell { get; set; }

    /// <summary>Returns the members to contact. Options take precedence over the shell, and the shell over the environment.</summary>
    public HttpTargets Of(ParseResult parsed)
    {
        var tls = _tls.Of(parsed);
        var settings = new HttpTargets([], [.. (parsed.GetValue(_header) ?? []).Select(Header)], tls ?? new());
        var shell = _servers.IsGiven(parsed) ? null : Shell;
        bool hasServers = shell is not null || _servers.IsGiven(parsed) || ServersOption.Variable is not null;
        string? http =
            parsed.GetResult(_http) is { Implicit: false } || !(hasServers || LocalMember.HasOnlyClientPort())
                ? parsed.GetValue(_http)
                : shell?.Http;
        if (http is not null)
            return settings with { Addresses = MemberHttpClient.Parse(http) };
        var cluster = shell?.Cluster ?? _servers.Parse(parsed, _tls);
        settings = settings with { Tls = tls ?? (cluster.Tls is TlsFileOptions { IsClientKey: true } ? null : cluster.Tls) ?? new() };
        var discovery = new HttpDiscovery(settings, cluster.Tls, shell is null ? null : DefaultPort);
        return discovery.FindAsync(cluster.Servers).GetAwaiter().GetResult();
    }

    private static (string, string) Header(string text)
    {
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        string name = colon < 0 ? "" : text[..colon].Trim();
        return name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
            ? (name, text[(colon + 1)..].Trim())
            : throw new CommandException($"--header: '{text}' is not NAME:VALUE");
    }
}
