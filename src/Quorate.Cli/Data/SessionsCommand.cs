using System.CommandLine;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Http.Responses;
using Quorate.Wire.Tls;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate sessions</c>, which lists, shows and ends the sessions of clients.</summary>
internal sealed class SessionsCommand
{
    public const string TimeoutHelp = "Time after which the command exits with 1; default: no limit while the cluster responds";

    private readonly Option<string?> _group = Flag.Optional<string?>("--group", "NAME", "Partition group to search; default: all groups");
    private readonly Argument<string> _id = new("ID") { Description = "Id of the session, with or without its @PARTITION" };
    private readonly ClientCommandOptions _options;

    private SessionsCommand(Command command)
    {
        _group.Recursive = true;
        command.Options.Add(_group);
        _options = new ClientCommandOptions(command, isRecursive: true);
    }

    public static Command Create()
    {
        var command = new Command("sessions", "List the sessions of clients with what they hold, or end a session.");
        var sessions = new SessionsCommand(command);
        var options = sessions._options;
        var timeout = new TimeoutOption(command, TimeoutHelp, isRecursive: true);
        var list = new Command("list", "List the sessions, each with the first things that it holds or waits for.");
        var show = new Command("show", "Show everything that a session holds or waits for. Exits with 3 if it does not exist.")
        {
            sessions._id,
        };
        var end = new Command("end", "Revoke a session, and wait until what it holds is released. Exits with 3 if it does not exist.")
        {
            sessions._id,
        };
        var revoking = new RevocationOptions(end, options);
        options.SetAction(command, timeout, sessions.ListAsync);
        options.SetAction(list, timeout, sessions.ListAsync);
        options.SetAction(show, timeout, sessions.ShowAsync);
        options.SetAction(end, timeout, (parsed, client, cancelled) => sessions.EndAsync(parsed, client, revoking, cancelled));
        foreach (var subcommand in (Command[])[list, show, end])
            command.Subcommands.Add(subcommand);
        return command;
    }

    private async Task<int> ListAsync(ParseResult parsed, QuorateClient client, CancellationToken cancelled)
    {
        int count = 0;
        await foreach (var session in client.Sessions.ListAsync(parsed.GetValue(_group), cancelled).Where(static s => !s.IsOwn))
        {
            if (_options.IsJson(parsed))
            {
                DataOutput.WriteLine(SessionJson.Of(session));
                continue;
            }
            if (count++ == 0)
                Console.WriteLine(SessionText.Header);
            Console.WriteLine(SessionText.Line(session, HasKey(client)));
            foreach (var resource in session.Resources)
                Console.WriteLine(SessionText.Line(resource));
            if (session.HasMoreResources)
                Console.WriteLine(SessionText.More(session.Id));
        }
        if (count == 0 && !_options.IsJson(parsed))
            Console.WriteLine("no other client has a session");
        return 0;
    }

    private async Task<int> ShowAsync(ParseResult parsed, QuorateClient client, CancellationToken cancelled)
    {
        var session = await FindAsync(parsed, client, cancelled);
        bool isJson = _options.IsJson(parsed);
        if (isJson)
            DataOutput.WriteLine(SessionJson.Of(session));
        else
            Console.WriteLine(SessionText.Header + Environment.NewLine + SessionText.Line(session, HasKey(client)));
        await foreach (var resource in client.Sessions.ListResourcesAsync(session.Id, cancelled))
        {
            if (isJson)
                DataOutput.WriteLine(SessionResourceJson.Of(resource));
            else
                Console.WriteLine(SessionText.Line(resource));
        }
        return 0;
    }

    private async Task<int> EndAsync(ParseResult parsed, QuorateClient client, RevocationOptions revoking, CancellationToken cancelled)
    {
        var session = await FindAsync(parsed, client, cancelled);
        await revoking.ShowAsync(parsed, client.Sessions, session, cancelled);
        revoking.Confirm(parsed, "The client loses everything that this session holds.");
        var revocation = await client.Sessions.EndAsync(session.Id, cancelled) ?? throw Missing(parsed);
        return await revoking.FinishAsync(parsed, revocation, cancelled);
    }

    private async Task<QuorateSessionInfo> FindAsync(ParseResult parsed, QuorateClient client, CancellationToken cancelled) =>
        await client.Sessions.GetAsync(parsed.GetValue(_id)!, parsed.GetValue(_group), cancelled) ?? throw Missing(parsed);

    private static bool HasKey(QuorateClient client) => ((ConnectedClient)client).Options.Tls is TlsFileOptions { IsClientKey: true };

    private CommandException Missing(ParseResult parsed) =>
        new($"session {parsed.GetValue(_id)} does not exist (see: quorate sessions)", ClientCommandOptions.NotFound);
}
