using System.CommandLine;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Http.Data;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate break</c>, which takes a lock away from its holder.</summary>
internal static class BreakCommand
{
    public static Command Create()
    {
        var kindName = new Argument<string>("KIND") { Description = "Kind of the lock: " + SessionApi.LockKinds };
        var lockName = new Argument<string>("NAME") { Description = "Name of the lock" };
        var token = Flag.Optional<long?>("--token", "TOKEN", "Break only the holder with this fencing token, so that a retry is safe");
        var session = Flag.Optional<string?>("--session", "ID", "Break only the holder with this session");
        var command = new Command(
            "break",
            "Break a lock by revoking its holder's session, and wait for the release. Exits with 3 if no holder matches."
        )
        {
            kindName,
            lockName,
            token,
            session,
        };
        var options = new ClientCommandOptions(command, hasGroup: true);
        var revoking = new RevocationOptions(command, options);
        options.SetAction(command, new TimeoutOption(command, SessionsCommand.TimeoutHelp), async (parsed, client, cancelled) =>
        {
            var kind = SessionApi.ParseKind(parsed.GetValue(kindName)!);
            var name = parsed.GetValue(lockName)!;
            if (parsed.GetValue(token) <= 0)
                throw new CommandException("--token: must be a number above 0");
            string group = options.GroupOf(parsed, client).Name;
            string subject = $"{parsed.GetValue(kindName)} {name}";
            var sessions = (ConnectedSessions)client.Sessions;
            var holders = await sessions.ListHoldersAsync(
                kind,
                name,
                parsed.GetValue(token) ?? 0,
                group,
                parsed.GetValue(session),
                cancelled
            );
            foreach (var found in holders)
                revoking.Report(parsed, $"{subject} is held by {Describe(found)}");
            if (holders is not [var holder, ..])
                throw NoHolder(subject);
            if (holders.Exists(other => other.SessionId != holder.SessionId))
                throw new CommandException($"{subject} has several holders: choose one with --session");
            if (holder.SessionId is { } id)
            {
                var described = await sessions.GetAsync(id, group, cancelled) ?? throw NoHolder(subject);
                await revoking.ShowAsync(parsed, sessions, described, cancelled);
            }
            revoking.Confirm(
                parsed,
                holder.SessionId is null
                    ? "The holder will not be able to renew its lease."
                    : "This ends the session, and the client loses everything that it holds in it."
            );
            var revocation = await sessions.BreakAsync(kind, name, holder.Token, group, holder.SessionId, cancelled);
            return await revoking.FinishAsync(parsed, revocation ?? throw NoHolder(subject), cancelled);
        });
        return command;
    }

    private static string Describe(SessionHolder holder) =>
        $"\"{DataOutput.Sanitize(holder.Name)}\", token {JsonLine.VersionOf(holder.Token)}, "
        + (holder.SessionId is { } id ? "session " + id : "with an HTTP lease");

    private static CommandException NoHolder(string subject) =>
        new($"{subject} is free or has another holder; nothing was changed", ClientCommandOptions.NotFound);
}
