using System.CommandLine;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Cli.Data;

/// <summary>
/// The options shared by commands that use the Quorate client, and their error handling. The exit codes are 0 for success, 1 for a failed
/// request, 2 for a usage error and 3 for not found.
/// </summary>
internal sealed class ClientCommandOptions
{
    public const int NotFound = 3;
    private readonly Option<string> _servers = ServersOption.Create();
    private readonly Option<bool> _json = new("--json") { Description = "Print one JSON object per line" };

    private readonly TlsFlags _tls;
    private readonly Option<string?> _user = new("--user")
    {
        Description = "User name, if the cluster requires authentication", HelpName = "NAME",
    };
    private readonly Option<string?> _password =
        new("--password") { Description = "Password of the user; default: QUORATE_PASSWORD", HelpName = "PASSWORD" };

    private readonly Option<string> _group = new("--group")
    {
        Description = "Partition group to use (see `quorate groups`)", HelpName = "NAME", DefaultValueFactory = _ => "default",
    };

    /// <param name="command">The command to add the options to.</param>
    /// <param name="hasJson">Whether to add --json.</param>
    /// <param name="hasGroup">Whether to add --group.</param>
    /// <param name="isRecursive">Whether subcommands inherit the options.</param>
    public ClientCommandOptions(Command command, bool hasJson = true, bool hasGroup = false, bool isRecursive = false)
    {
        _servers.Recursive = _user.Recursive = _password.Recursive = _json.Recursive = isRecursive;
        if (hasGroup) command.Options.Add(_group);
        command.Options.Add(_servers);
        _tls = new TlsFlags(command, isRecursive);
        command.Options.Add(_user);
        command.Options.Add(_password);
        if (hasJson) command.Options.Add(_json);
    }

    /// <summary>Gets or sets the shell's client, which commands use unless they specify --servers.</summary>
    public static QuorateClient? SharedClient { get; set; }

    /// <summary>Returns the group that --group selects.</summary>
    public QuorateGroup GroupOf(ParseResult parsed, QuorateClient client) => client.GetGroup(parsed.GetValue(_group)!);

    public QuorateGossip GossipOf(ParseResult parsed, QuorateClient client) => client.GetGossip(parsed.GetValue(_group)!);

    public string ServersOf(ParseResult parsed) => parsed.GetValue(_servers)!;

    public bool IsJson(ParseResult parsed) => parsed.GetValue(_json);

    /// <summary>Sets the action of a command that makes a few calls, which take the token of <c>--timeout</c>.</summary>
    public void SetAction(Command command, TimeoutOption timeout, Func<ParseResult, QuorateClient, CancellationToken, Task<int>> calls) =>
        command.SetAction(parsed => timeout.RunCalls(parsed, cancelled => RunAsync(parsed, client => calls(parsed, client, cancelled))));

    /// <summary>Runs a command with a client, and converts client errors to a <see cref="CommandException"/>.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="work">What the command does. A call without a cancellation token fails if no member responds.</param>
    /// <param name="failed">The exit code for a failed request.</param>
    public async Task<int> RunAsync(ParseResult parsed, Func<QuorateClient, Task<int>> work, int failed = 1)
    {
        try
        {
            if (SharedClient is { } kept && parsed.GetResult(_servers) is null or { Implicit: true })
                return await work(kept).ConfigureAwait(false);
            // What others see as the holder of a lock: which process on which machine.
            string name = string.Create(CultureInfo.InvariantCulture, $"{Environment.MachineName}, process {Environment.ProcessId}");
            var options =
                new QuorateClientOptions { ConnectionString = parsed.GetValue(_servers)!, ClientName = name, Tls = _tls.Of(parsed) };
            options.LoggerFactory = new StandardErrorLog();
            options.User = parsed.GetValue(_user) ?? "";
            options.Password = parsed.GetValue(_password) ?? Environment.GetEnvironmentVariable(EnvironmentSettings.Password) ?? "";
            var client = QuorateClient.Create(options);
            await using var closing = client.ConfigureAwait(false);
            return await work(client).ConfigureAwait(false);
        }
        catch (QuorateConfigurationException wrong)
        {
            throw new CommandException("--servers: " + wrong.Message);
        }
        catch (ArgumentException wrong)
        {
            string said = wrong.Message.ReplaceLineEndings(" "), named = $" (Parameter '{wrong.ParamName}')";
            if (said.EndsWith(named, StringComparison.Ordinal)) said = $"{wrong.ParamName}: {said[..^named.Length]}";
            throw new CommandException(said);
        }
        catch (Exception refused) when (refused is QuorateException or InvalidOperationException or FormatException)
        {
            throw new CommandException(refused.Message.ReplaceLineEndings(" "), failed);
        }
    }
}
