using System.CommandLine;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Http.Responses;
using Quorate.Wire;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate holder</c>.</summary>
internal static class HolderCommand
{
    public static Command Create() =>
        new("holder", "Show the holders and waiters of a lock, a semaphore or an election.")
        {
            Of(QuoratePrimitiveKind.Lock, "the holder of a lock, its fencing token and the acquisition time"),
            Of(QuoratePrimitiveKind.ReaderWriterLock, "the readers or the writer of a reader-writer lock"),
            Of(QuoratePrimitiveKind.Semaphore, "the holders of a semaphore"),
            Of(QuoratePrimitiveKind.Election, "the leader of an election"),
        };

    private static Command Of(QuoratePrimitiveKind kind, string subject)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the " + KindNames.Of(kind) };
        var all = Flag.Switch("--all", "List the holders and the waiters, with their sessions");
        var command = new Command(KindNames.Of(kind), $"Show {subject}. Exits with 3 if there is none.") { name, all };
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var group = options.GroupOf(parsed, client);
            var asked = parsed.GetValue(name)!;
            var isJson = options.IsJson(parsed);
            bool isFound =
                kind == QuoratePrimitiveKind.Lock && !parsed.GetValue(all)
                    ? PrintHolder(await group.GetLock(asked).GetHolderAsync(cancelled), isJson)
                    : await PrintRequestsAsync(group.ListLockRequestsAsync(kind, asked, cancelled), parsed.GetValue(all), isJson, request =>
                        DescribeProcessAsync(client, request, cancelled)
                    );
            return isFound ? 0 : Program.Fail($"{command.Name} {asked} is not held", ClientCommandOptions.NotFound);
        });
        return command;
    }

    /// <summary>Prints the short form, which scripts rely on and which members of every release support.</summary>
    private static bool PrintHolder(Holder? holder, bool isJson)
    {
        if (holder is null)
            return false;
        if (!isJson)
            Console.WriteLine($"{DataOutput.Sanitize(holder.Name)}, {DescribeGrant(holder.Token, holder.Since)}");
        else
            DataOutput.WriteLine(json =>
            {
                json.WriteString("name", holder.Name);
                json.WriteString("token", JsonLine.VersionOf(holder.Token));
                json.WriteString("since", JsonLine.TimeOf(holder.Since));
            });
        return true;
    }

    /// <summary>Describes the process behind a request in a terminal. Only an administrator may see it.</summary>
    private static async Task<string> DescribeProcessAsync(QuorateClient client, LockRequestInfo request, CancellationToken cancelled)
    {
        if (Console.IsOutputRedirected || request.SessionId is not { } session)
            return "";
        try
        {
            string id = new SessionId(session, request.Partition).ToString();
            return SessionText.ProcessOf(await client.Sessions.GetAsync(id, cancellationToken: cancelled));
        }
        catch (QuorateNotAllowedException)
        {
            return "";
        }
    }

    private static async Task<bool> PrintRequestsAsync(
        IAsyncEnumerable<LockRequestInfo> requests,
        bool withWaiters,
        bool isJson,
        Func<LockRequestInfo, Task<string>> describeProcess
    )
    {
        bool isFound = false;
        await foreach (var request in requests)
        {
            if (!request.IsHeld && !withWaiters)
                break;
            isFound = true;
            string state = request is { Token: { } token, Since: { } since } ? DescribeGrant(token, since) : "waiting";
            string owner = LockRequestJson.Of(request).Session is { } session ? "session " + session : "lease";
            if (request.Partition != 0)
                owner += FormattableString.Invariant($" in partition {request.Partition}");
            string shared = request.IsShared ? ", shared" : "";
            if (isJson)
                DataOutput.WriteLine(LockRequestJson.Of(request));
            else
                Console.WriteLine($"{DataOutput.Sanitize(request.Name)}{await describeProcess(request)}, {state}, {owner}{shared}");
        }
        return isFound;
    }

    private static string DescribeGrant(long token, DateTimeOffset since) =>
        $"token {JsonLine.VersionOf(token)}, since {JsonLine.TimeOf(since)}";
}
