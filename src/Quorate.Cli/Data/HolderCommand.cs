using System.CommandLine;
using System.Globalization;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate holder lock</c>.</summary>
internal static class HolderCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "Name of the lock" };
        var command = new Command("lock",
            "Show the holder of a lock, its fencing token and the acquisition time. Exits with 3 if the lock is free.") { name };
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            string asked = parsed.GetValue(name)!;
            if (await options.GroupOf(parsed, client).GetLock(asked).GetHolderAsync(cancelled) is not { } holder)
                return Program.Fail($"lock {asked} is not held", ClientCommandOptions.NotFound);
            string since = holder.Since.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
            if (!options.IsJson(parsed))
            {
                Console.WriteLine($"{DataOutput.Sanitize(holder.Name)}, token {EntryJson.VersionOf(holder.Token)}, since {since}");
                return 0;
            }
            DataOutput.WriteLine(json =>
            {
                json.WriteString("name", holder.Name);
                json.WriteString("token", EntryJson.VersionOf(holder.Token));
                json.WriteString("since", since);
            });
            return 0;
        });
        return new Command("holder", "Show the current holder of a lock.") { command };
    }
}
