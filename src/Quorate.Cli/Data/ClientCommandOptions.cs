using System.CommandLine;
using Quorate.Client;
using Quorate.Commands;

namespace Quorate.Cli.Data;

/// <summary>
/// The options shared by commands that use the Quorate client, and their error handling. The exit codes are 0 for success, 1 for a failed
/// request, 2 for a usage error and 3 for not found.
/// </summary>
internal sealed class ClientCommandOptions
{
    public const int NotFound = 3;
    private readonly ServersOption _servers = new() { FindLocal = Operate.LocalMember.FindClientAddress };
    private readonly Option<bool> _json = Flag.Switch("--json", "Print one JSON object per line");

    private readonly TlsFlags _tls;
    private readonly Option<string?> _user = Flag.Optional<string?>("--user", "NAME", "User name, if the cluster requires authentication");
    private readonly Option<string?> _password = Flag.Optional<string?>(
        "--password",
        "PASSWORD",
        "Password of the user; default: QUORATE_PASSWORD"
    );

    private readonly Option<string> _group = Flag.WithDefault(
        "--group",
        "NAME",
        "default",
        "Partition group to use (see `quorate groups`)"
    );

    /// <summary>Adds the options to a command, and with <paramref name="isRecursive"/> to its subcommands.</summary>
    public ClientCommandOptions(Command command, bool hasJson = true, bool hasGroup = false, bool isRecursive = false)
    {
        _servers.Recursive = _user.Recursive = _password.Recursive = _json.Recursive = isRecursive;
        if (hasGroup)
            command.Options.Add(_group);
        command.Options.Add(_servers);
        _tls = new TlsFlags(command, isRecursive);
        command.Options.Add(_user);
        command.Options.Add(_password);
        if (hasJson)
            command.Options.Add(_json);
    }

    /// <summary>Gets or sets the shell's client, which commands use unless they specify --servers.</summary>
    public static QuorateClient? SharedClient { get; set; }

    public QuorateGroup GroupOf(ParseResult parsed, QuorateClient client) => client.GetGroup(parsed.GetValue(_group)!);

    public QuorateGossip GossipOf(ParseResult parsed, QuorateClient client) => client.GetGossip(parsed.GetValue(_group)!);

    public ClusterAddresses AddressesOf(ParseResult parsed) => _servers.Parse(parsed, _tls);

    public bool IsJson(ParseResult parsed) => parsed.GetValue(_json);

    /// <summary>Sets the action of a command that makes a few calls, which take the token of <c>--timeout</c>.</summary>
    public void SetAction(Command command, TimeoutOption timeout, Func<ParseResult, QuorateClient, CancellationToken, Task<int>> calls) =>
        command.SetAction(parsed =>
        {
            string status = "";
            return StandardStreams.Output.InBlocks(() =>
                timeout.RunCalls(parsed, cancelled => RunAsync(parsed, client => CallAsync(client, cancelled)), () => status)
            );

            async Task<int> CallAsync(QuorateClient client, CancellationToken cancelled)
            {
                try
                {
                    return await calls(parsed, client, cancelled);
                }
                finally
                {
                    status = DescribeTimeout((ConnectedClient)client); // before the client is closed
                }
            }
        });

    private static string DescribeTimeout(ConnectedClient client) =>
        $"{(client.ConnectionError is { Length: > 0 } error ? error : "the members did not answer")} (see: quorate status)"
        + (client.MayHaveSent ? ". A change that was sent may still take effect" : "");

    /// <summary>Runs a command with a client, and converts client errors to a <see cref="CommandException"/>.</summary>
    /// <param name="failed">The exit code for a failed request.</param>
    public async Task<int> RunAsync(ParseResult parsed, Func<QuorateClient, Task<int>> work, int failed = 1)
    {
        try
        {
            if (SharedClient is { } kept && !_servers.IsGiven(parsed))
                return await work(kept);
            // Other clients see this name as the holder of a lock.
            string name = $"{Environment.MachineName}, process {Environment.ProcessId}";
            var options = new QuorateClientOptions
            {
                ConnectionString = _servers.Of(parsed),
                ClientName = name,
                Application = $"quorate run by {Environment.UserName}",
                Tls = _tls.Of(parsed),
                OutlastsShortages = false,
            };
            options.LoggerFactory = new StandardErrorLog();
            options.User = parsed.GetValue(_user) ?? "";
            options.Password = parsed.GetValue(_password) ?? Environment.GetEnvironmentVariable(EnvironmentSettings.Password) ?? "";
            await using var client = QuorateClient.Create(CommandSecret.AddTo(options));
            return await work(client);
        }
        catch (QuorateConfigurationException wrong)
        {
            throw _servers.Invalid(parsed, wrong.Message);
        }
        catch (ArgumentException wrong) when (!ResourceLimits.IsFileTooLarge(wrong))
        {
            string message = wrong.Message.ReplaceLineEndings(" ");
            string named = $" (Parameter '{wrong.ParamName}')";
            if (message.EndsWith(named, StringComparison.Ordinal))
                message = $"{wrong.ParamName}: {message[..^named.Length]}";
            throw new CommandException(message);
        }
        catch (Exception refused) when (refused is QuorateException or InvalidOperationException or FormatException)
        {
            throw new CommandException(ResourceLimits.Describe(refused) ?? refused.Message.ReplaceLineEndings(" "), failed);
        }
    }
}
