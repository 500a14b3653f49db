using System.CommandLine;
using Quorate.Commands;
using Quorate.Http.Data;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate map</c>, which accesses the maps of the .NET client with keys written as text.</summary>
internal static class MapCommand
{
    private const string KeyType = "--key-type";
    private const string RecordedType = "the map's recorded key type, if any, otherwise string";

    public static Command Create() =>
        new("map", "Read, write and watch a sorted map, and undo its changes.")
        {
            MapWriteCommands.Put(),
            Get(),
            Remove(),
            MapWriteCommands.Ttl(),
            List(),
            Watch(),
            MapHistoryCommands.History(),
            MapHistoryCommands.Undo(),
        };

    public static Argument<string> Name() => new("NAME") { Description = "Name of the map" };

    public static Argument<string> Key() => new("KEY") { Description = "Key of the entry" };

    private static Option<string> Prefix() =>
        new("--prefix")
        {
            Description = "Include only keys with this prefix",
            HelpName = "TEXT",
            DefaultValueFactory = _ => "",
        };

    public static Option<string?> AddKeyType(Command command, string otherwise)
    {
        var option = new Option<string?>(KeyType)
        {
            Description = $"Type of the keys: {TextKeys.Types}; default: {otherwise}",
            HelpName = "TYPE",
        };
        command.Options.Add(option);
        return option;
    }

    private static Command Get()
    {
        Argument<string> name = Name();
        Argument<string> key = Key();
        var command = new Command(
            "get",
            "Print the value of an entry. Strings are printed without quotes, other values as JSON. Exits "
                + "with 3 if the key does not exist."
        )
        {
            name,
            key,
        };
        return WithAction(command, name, async (map, parsed, json, cancelled) =>
        {
            string asked = parsed.GetValue(key)!;
            if (await map.All.GetAsync(asked, cancelled) is not { } entry)
                return KeyNotFound(map, asked);
            if (json)
                DataOutput.WriteLine(new EntryJson(entry));
            else
                DataOutput.WriteValue(entry.Value);
            return 0;
        });
    }

    private static Command Remove()
    {
        Argument<string> name = Name();
        Argument<string> key = Key();
        var command = new Command("remove", "Remove an entry. Exits with 3 if the key does not exist.") { name, key };
        return WithAction(command, name, async (map, parsed, json, cancelled) =>
        {
            bool removed = await map.All.RemoveAsync(parsed.GetValue(key)!, cancelled);
            if (json)
                DataOutput.WriteLine(line => line.WriteBoolean("removed", removed));
            return removed ? 0 : KeyNotFound(map, parsed.GetValue(key)!);
        });
    }

    private static Command List()
    {
        var name = Name();
        var prefix = Prefix();
        var command = new Command("list", "List the entries of a map. Each line contains a key, a tab and a value.") { name, prefix };
        return WithAction(command, name, async (map, parsed, json, cancelled) =>
        {
            bool isEmpty = true;
            await foreach (var entry in map.Part(parsed.GetValue(prefix)!).ReadAllAsync(cancelled))
            {
                isEmpty = false;
                if (json)
                    DataOutput.WriteLine(new EntryJson(entry));
                else
                    Console.WriteLine(DataOutput.FormatEntry(entry));
            }
            string which = parsed.GetValue(prefix) is "" ? "" : " with this prefix";
            if (isEmpty)
                Program.Note($"map {map.Rows.Name} has no entries{which} (see: quorate list)");
            return 0;
        });
    }

    private static Command Watch()
    {
        var name = Name();
        var prefix = Prefix();
        var command = new Command(
            "watch",
            "Print all entries, then each change. A removed entry is printed as its key alone. Continues through outages until you press "
                + "Ctrl-C."
        )
        {
            name,
            prefix,
        };
        var options = new ClientCommandOptions(command, hasGroup: true);
        var keyType = AddKeyType(command, RecordedType);
        var positions = new WatchPositionOptions(command);
        command.SetAction(parsed =>
            options
                .RunAsync(parsed, async client =>
                {
                    // A watch waits through outages, so this reports an unreachable cluster first.
                    var map = await TextMap.OpenAsync(
                        options.GroupOf(parsed, client),
                        parsed.GetValue(name)!,
                        parsed.GetValue(keyType) ?? "",
                        KeyType,
                        default
                    );
                    return await Interrupt.FollowAsync(async interrupted =>
                    {
                        var part = map.Part(parsed.GetValue(prefix)!);
                        if (positions.AreGiven(parsed))
                            return await positions.PrintEventsAsync(part, parsed, options.IsJson(parsed), interrupted);
                        await foreach (var change in part.WatchAsync(interrupted))
                            if (options.IsJson(parsed))
                                DataOutput.WriteLine(line => DataOutput.WriteChange(line, change));
                            else
                                Console.WriteLine(
                                    change.Entry is { } entry ? DataOutput.FormatEntry(entry) : DataOutput.Sanitize(change.Key)
                                );
                        return 0;
                    });
                })
                .GetAwaiter()
                .GetResult()
        );
        return command;
    }

    /// <summary>Adds the options of a client, and an action that receives the opened map and whether to print JSON.</summary>
    public static Command WithAction(
        Command command,
        Argument<string> name,
        Func<TextMap, ParseResult, bool, CancellationToken, Task<int>> work
    )
    {
        var options = new ClientCommandOptions(command, hasGroup: true);
        var keyType = AddKeyType(command, RecordedType);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            string key = command.Arguments is [_, Argument<string> { Name: "KEY" } given, ..] ? parsed.GetValue(given) ?? "" : "";
            var map = await TextMap.OpenAsync(
                options.GroupOf(parsed, client),
                parsed.GetValue(name)!,
                parsed.GetValue(keyType) ?? "",
                KeyType,
                cancelled,
                key
            );
            return await work(map, parsed, options.IsJson(parsed), cancelled);
        });
        return command;
    }

    public static int KeyNotFound(TextMap map, string key) =>
        Program.Fail($"key {key} does not exist in map {map.Rows.Name}", ClientCommandOptions.NotFound);
}
