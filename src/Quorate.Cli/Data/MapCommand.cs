using System.CommandLine;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>`quorate map`: the maps of the client for .NET, with their keys written as text.</summary>
internal static class MapCommand
{
    private const string KeyType = "--key-type", RecordedType = "the type that the map has recorded, or string";
    private const string ValueText = "JSON, or else a text: 5 and true are no texts, '\"5\"' is one";

    public static Command Make() =>
        new("map", "Reads, changes and watches a map, which is sorted by its keys.") { Put(), Get(), Remove(), List(), Watch() };

    private static Argument<string> Name() => new("NAME") { Description = "the map" };

    private static Argument<string> Key() => new("KEY") { Description = "the entry" };

    private static Option<string> Prefix() =>
        new("--prefix") { Description = "only keys that begin so", HelpName = "TEXT", DefaultValueFactory = _ => "" };

    /// <summary>Adds the option that names the type of a map's keys.</summary>
    public static Option<string?> AddKeyType(Command command, string otherwise)
    {
        var option = new Option<string?>(KeyType) { Description = $"{TextKeys.Types}; default: {otherwise}", HelpName = "TYPE" };
        command.Options.Add(option);
        return option;
    }

    private static Command Put()
    {
        Argument<string> name = Name(), key = Key(), value = new("VALUE") { Description = ValueText };
        var life = new Option<string?>("--ttl") { Description = "the entry goes after so long: 30s, 5m, 2h, 7d", HelpName = "TIME" };
        life.Validators.Add(static given => LifeOf(given.Tokens[^1].Value)); // before a member is asked
        var command = new Command("put", "Gives an entry a value, whether it is there or not, and prints its new version.")
        {
            name, key, value, life,
        };
        return Do(command, name, async (map, parsed, json, cancelled) =>
        {
            string entry = parsed.GetValue(key)!;
            byte[] given = JsonText.Of(parsed.GetValue(value)!);
            string version = EntryJson.VersionOf(await (parsed.GetValue(life) is { } text
                ? map.All.SetAsync(entry, given, LifeOf(text), cancelled) : map.All.SetAsync(entry, given, cancelled))
                .ConfigureAwait(false));
            if (json) Shown.Line(line => line.WriteString("version", version));
            else Console.WriteLine(version);
            return 0;
        });
    }

    private static TimeSpan LifeOf(string text) => Spans.Parse(text)
        ?? throw new CommandException($"--ttl: '{text}' is not allowed; it must be a duration such as {Durations.Examples}");

    private static Command Get()
    {
        Argument<string> name = Name(), key = Key();
        var command = new Command("get", "Prints the value of an entry: a text without quotes, anything else as JSON. Exit code 3: none.")
        {
            name, key,
        };
        return Do(command, name, async (map, parsed, json, cancelled) =>
        {
            string asked = parsed.GetValue(key)!;
            if (await map.All.GetAsync(asked, cancelled).ConfigureAwait(false) is not { } entry) return Missing(map, asked);
            if (json) Shown.Line(line => EntryJson.Write(line, entry));
            else Shown.Value(entry.Value);
            return 0;
        });
    }

    private static Command Remove()
    {
        Argument<string> name = Name(), key = Key();
        var command = new Command("remove", "Removes an entry. Exit code 3: there was none.") { name, key };
        return Do(command, name, async (map, parsed, json, cancelled) =>
        {
            bool removed = await map.All.RemoveAsync(parsed.GetValue(key)!, cancelled).ConfigureAwait(false);
            if (json) Shown.Line(line => line.WriteBoolean("removed", removed));
            return removed ? 0 : Missing(map, parsed.GetValue(key)!);
        });
    }

    private static Command List()
    {
        var name = Name();
        var prefix = Prefix();
        var command = new Command("list", "Prints all entries, a line each: key, tab, value.") { name, prefix };
        return Do(command, name, async (map, parsed, json, cancelled) =>
        {
            await foreach (var entry in map.Part(parsed.GetValue(prefix)!).ReadAllAsync(cancelled).ConfigureAwait(false))
                if (json) Shown.Line(line => EntryJson.Write(line, entry));
                else Console.WriteLine(Shown.Entry(entry));
            return 0;
        });
    }

    private static Command Watch()
    {
        var name = Name();
        var prefix = Prefix();
        var command = new Command("watch",
            "Prints all entries, then each change as it happens; a removed entry is its key alone. "
                + "It goes on through outages; Ctrl-C ends it.")
        {
            name, prefix,
        };
        var talking = new Talking(command, hasGroup: true);
        var keyType = AddKeyType(command, RecordedType);
        command.SetAction(parsed => talking.RunAsync(parsed, async client =>
        {
            // A watch waits through outages, so this reports an unreachable cluster first.
            var map = await TextMap.OpenAsync(
                talking.GroupOf(parsed, client), parsed.GetValue(name)!, parsed.GetValue(keyType) ?? "", KeyType, default)
                .ConfigureAwait(false);
            return await WatchAsync(map.Part(parsed.GetValue(prefix)!), talking.IsJson(parsed)).ConfigureAwait(false);
        }).GetAwaiter().GetResult());
        return command;
    }

    private static async Task<int> WatchAsync(QuorateMap<string, byte[]> map, bool json)
    {
        // A token of its own lets a watch go on however long no member answers.
        using var interrupt = new Interrupt();
        try
        {
            await foreach (var change in map.WatchAsync(interrupt.Token).ConfigureAwait(false))
                if (json) Shown.Line(line => EntryJson.Write(line, change));
                else Console.WriteLine(change.Entry is { } entry ? Shown.Entry(entry) : Shown.Tame(change.Key));
        }
        catch (OperationCanceledException) when (interrupt.Token.IsCancellationRequested)
        {
            return 130;
        }
        return 0;
    }

    /// <param name="command">Gets the options and what it does.</param>
    /// <param name="name">Which map.</param>
    /// <param name="work">Answers with the exit code.</param>
    private static Command Do(Command command, Argument<string> name, Func<TextMap, ParseResult, bool, CancellationToken, Task<int>> work)
    {
        var talking = new Talking(command, hasGroup: true);
        var keyType = AddKeyType(command, RecordedType);
        talking.SetCalls(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var map = await TextMap.OpenAsync(
                talking.GroupOf(parsed, client), parsed.GetValue(name)!, parsed.GetValue(keyType) ?? "", KeyType, cancelled)
                .ConfigureAwait(false);
            return await work(map, parsed, talking.IsJson(parsed), cancelled).ConfigureAwait(false);
        });
        return command;
    }

    private static int Missing(TextMap map, string key) =>
        Program.Fail($"there is no entry {key} in the map {map.Rows.Name}", Talking.None);
}
