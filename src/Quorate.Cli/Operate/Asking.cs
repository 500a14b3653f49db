using System.CommandLine;
using System.Net.Security;
using Quorate.Commands;
using Quorate.Http;

namespace Quorate.Cli.Operate;

/// <summary>Who is asked, and what is sent with each question.</summary>
internal sealed class Asking(IReadOnlyList<HttpPlace> places, IReadOnlyList<(string Name, string Value)> headers, SslClientAuthenticationOptions? tls)
{
    /// <summary>How https:// is judged.</summary>
    public SslClientAuthenticationOptions Tls => tls ?? new();

    public IReadOnlyList<HttpPlace> Places => places;

    public void Put(HttpRequestMessage request)
    {
        foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
    }
}

/// <summary>The options of every command that asks a member over HTTP.</summary>
internal sealed class AskingOptions
{
    public const int DefaultPort = 8080;

    private readonly Option<string> _http = new("--http")
    {
        Description = "the HTTP side of a member, which names the others; or of several", HelpName = "HOST:PORT[/PREFIX],...",
        DefaultValueFactory = _ => DefaultHttp,
    };

    private readonly Option<string[]> _header = new("--header")
    {
        Description = "sent with each question, where an application asks for authorization", HelpName = "NAME:VALUE",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly TlsFlags _tls;

    /// <param name="command">Gets the options.</param>
    /// <param name="recursive">Its subcommands have them, too, before their name as well as behind it.</param>
    public AskingOptions(Command command, bool recursive = false)
    {
        _http.Recursive = _header.Recursive = recursive;
        command.Options.Add(_http);
        command.Options.Add(_header);
        _tls = new TlsFlags(command, recursive);
    }

    /// <summary>Gets or sets the default of --http. A shell sets it, so that all of its commands go to the same cluster.</summary>
    public static string DefaultHttp { get; set; } = $"127.0.0.1:{DefaultPort}";

    public Asking Of(ParseResult parsed) =>
        new(Member.Parse(parsed.GetValue(_http)!), [.. (parsed.GetValue(_header) ?? []).Select(Header)], _tls.Of(parsed));

    private static (string, string) Header(string text)
    {
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        string name = colon < 0 ? "" : text[..colon].Trim();
        return name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? (name, text[(colon + 1)..].Trim())
            : throw new CommandException($"--header: '{text}' is not NAME:VALUE");
    }
}
