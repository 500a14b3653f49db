using System.CommandLine;
using System.Globalization;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>`quorate holder lock`.</summary>
internal static class HolderCommand
{
    public static Command Make()
    {
        var name = new Argument<string>("NAME") { Description = "the lock" };
        var command = new Command("lock", "Shows who holds a lock, by which fencing token, and since when. Exit code 3: nobody.") { name };
        var talking = new Talking(command, hasGroup: true);
        talking.SetCalls(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            string asked = parsed.GetValue(name)!;
            if (await talking.GroupOf(parsed, client).GetLock(asked).GetHolderAsync(cancelled).ConfigureAwait(false) is not { } holder)
                return Program.Fail($"nobody holds the lock {asked}", Talking.None);
            string since = holder.Since.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
            if (!talking.IsJson(parsed))
            {
                Console.WriteLine($"{Shown.Tame(holder.Name)}, token {EntryJson.VersionOf(holder.Token)}, since {since}");
                return 0;
            }
            Shown.Line(json =>
            {
                json.WriteString("name", holder.Name);
                json.WriteString("token", EntryJson.VersionOf(holder.Token));
                json.WriteString("since", since);
            });
            return 0;
        });
        return new Command("holder", "Shows who holds something.") { command };
    }
}
