using System.CommandLine;
using System.Globalization;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate gossip</c>, which accesses the maps and counters of gossip groups.</summary>
internal static class GossipCommand
{
    public static Command Create() =>
        new(
            "gossip",
            "Read and write eventually consistent data. Every member accepts reads and writes, even during a network partition. Create a "
                + "group first with `quorate groups create NAME --protocol gossip`."
        )
        {
            Put(),
            Get(),
            Remove(),
            List(),
            Watch(),
            Count(),
        };

    private static Argument<string> Name(string what) => new("NAME") { Description = what };

    private static Argument<string> Key() => new("KEY") { Description = "Key of the entry" };

    private static Command Put()
    {
        Argument<string> name = Name("Name of the map");
        Argument<string> key = Key();
        var command = new Command(
            "put",
            "Set the value of an entry. The new value replaces all values that the responding member has for the key."
        )
        {
            name,
            key,
        };
        var value = new ValueArgument(command);
        var keyType = MapCommand.AddKeyType(command, "string");
        WithAction(command, async (group, parsed, _, cancelled) =>
        {
            await MapOf(group, parsed, name, keyType).PutAsync(parsed.GetValue(key)!, value.Json, null, cancelled);
            return 0;
        });
        return value.ReadBefore(command);
    }

    private static Command Get()
    {
        Argument<string> name = Name("Name of the map");
        Argument<string> key = Key();
        var command = new Command(
            "get",
            "Print the value of an entry as one member sees it. Concurrently written values are all printed, newest first. Exits with 3 "
                + "if the key does not exist."
        )
        {
            name,
            key,
        };
        var keyType = MapCommand.AddKeyType(command, "string");
        return WithAction(command, async (group, parsed, json, cancelled) =>
        {
            string asked = parsed.GetValue(key)!;
            var seen = await MapOf(group, parsed, name, keyType).SeeAsync(asked, cancelled);
            if (seen is null)
                return ClientCommandOptions.NotFound;
            if (json)
                ShowJson(asked, seen);
            else
                foreach (byte[] one in seen.Values)
                    DataOutput.WriteValue(one);
            return 0;
        });
    }

    private static Command Remove()
    {
        Argument<string> name = Name("Name of the map");
        Argument<string> key = Key();
        var command = new Command("remove", "Remove an entry. A value that is written concurrently with the removal is kept.")
        {
            name,
            key,
        };
        var keyType = MapCommand.AddKeyType(command, "string");
        return WithAction(command, async (group, parsed, _, cancelled) =>
        {
            await MapOf(group, parsed, name, keyType).RemoveAsync(parsed.GetValue(key)!, null, cancelled);
            return 0;
        });
    }

    private static Command List()
    {
        var name = Name("Name of the map");
        var command = new Command("list", "List the entries that one member has. Each line contains a key, a tab and one value.") { name };
        var keyType = MapCommand.AddKeyType(command, "string");
        return WithAction(command, async (group, parsed, json, cancelled) =>
        {
            var map = MapOf(group, parsed, name, keyType);
            await foreach (var (key, seen) in map.SeeAllAsync(cancelled))
                ShowEntry(key, seen, json);
            return 0;
        });
    }

    private static Command Watch()
    {
        var name = Name("Name of the map");
        var command = new Command(
            "watch",
            "Print the entries that one member has, then each change. Each value is on its own line, and a removed entry is printed as "
                + "its key alone. Continues through outages until you press Ctrl-C."
        )
        {
            name,
        };
        var keyType = MapCommand.AddKeyType(command, "string");
        var options = new ClientCommandOptions(command, hasGroup: true);
        command.SetAction(parsed =>
            options
                .RunAsync(parsed, client => Interrupt.FollowAsync(async interrupted =>
                    {
                        await foreach (
                            var (key, seen) in MapOf(options.GossipOf(parsed, client), parsed, name, keyType).WatchAsync(interrupted)
                        )
                            ShowEntry(key, seen, options.IsJson(parsed));
                        return 0;
                    }))
                .GetAwaiter()
                .GetResult()
        );
        return command;
    }

    private static Command Count()
    {
        var name = Name("Name of the counter");
        var amount = new Argument<long>("N") { Description = "Amount to add; 0 only reads the value", DefaultValueFactory = _ => 1 };
        var command = new Command("count", "Add to a counter and print its total as one member sees it.") { name, amount };
        return WithAction(command, async (group, parsed, json, cancelled) =>
        {
            var counter = group.GetCounter(parsed.GetValue(name)!);
            long added = parsed.GetValue(amount);
            long sum = await (added == 0 ? counter.SeeAsync(cancelled) : counter.AddAsync(added, cancelled));
            if (json)
                DataOutput.WriteLine(line => line.WriteNumber("value", sum));
            else
                Console.WriteLine(sum.ToString(CultureInfo.InvariantCulture));
            return 0;
        });
    }

    /// <summary>Gets a map with the key type of the command line. Gossip maps record none.</summary>
    private static GossipMap<string, byte[]> MapOf(
        QuorateGossip group,
        ParseResult parsed,
        Argument<string> name,
        Option<string?> keyType
    ) => ((ConnectedGossip)group).GetMap<string, byte[]>(parsed.GetValue(name)!, TextKeys.Of(parsed.GetValue(keyType) ?? "string"));

    private static void ShowEntry(string key, Seen<byte[]>? seen, bool json)
    {
        if (json)
            ShowJson(key, seen);
        else if (seen is null)
            Console.WriteLine(DataOutput.Sanitize(key));
        else
            foreach (byte[] one in seen.Values)
                Console.WriteLine(DataOutput.FormatEntry(new(key, one, 0)));
    }

    private static void ShowJson(string key, Seen<byte[]>? seen) =>
        DataOutput.WriteLine(line =>
        {
            line.WriteString("key", key);
            line.WriteStartArray("values");
            foreach (byte[] one in seen?.Values ?? [])
            {
                if (JsonText.IsJson(one))
                {
                    line.WriteRawValue(JsonText.OneLine(one));
                    continue;
                }
                line.WriteStartObject();
                JsonText.WriteValue(line, one);
                line.WriteEndObject();
            }
            line.WriteEndArray();
        });

    private static Command WithAction(Command command, Func<QuorateGossip, ParseResult, bool, CancellationToken, Task<int>> work)
    {
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), (parsed, client, cancelled) =>
            work(options.GossipOf(parsed, client), parsed, options.IsJson(parsed), cancelled)
        );
        return command;
    }
}
