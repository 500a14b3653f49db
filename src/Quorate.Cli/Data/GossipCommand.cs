using System.CommandLine;
using System.Globalization;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>`quorate gossip`: entries of groups that every member changes at once.</summary>
internal static class GossipCommand
{
    public static Command Make() => new("gossip",
        "Reads and changes data that every member has, also one that is cut off (quorate groups create NAME --protocol gossip).")
    {
        Put(), Get(), Remove(), List(), Watch(), Count(),
    };

    private static Argument<string> Name(string what) => new("NAME") { Description = what };

    private static Argument<string> Key() => new("KEY") { Description = "the entry" };

    private static Command Put()
    {
        Argument<string> name = Name("the map"), key = Key(), value = new("VALUE") { Description = "JSON, or else a text" };
        var command = new Command("put", "Gives an entry a value, over all that the member has which answers.") { name, key, value };
        var keyType = MapCommand.AddKeyType(command, "string");
        return Do(command, async (group, parsed, _, cancelled) =>
        {
            byte[] given = JsonText.Of(parsed.GetValue(value)!);
            await MapOf(group, parsed, name, keyType).PutAsync(parsed.GetValue(key)!, given, null, cancelled)
                .ConfigureAwait(false);
            return 0;
        });
    }

    private static Command Get()
    {
        Argument<string> name = Name("the map"), key = Key();
        var command = new Command("get",
            "Prints the value as one member has it. Several, the newest first: they were written at the same time. Exit code 3: none.")
        {
            name, key,
        };
        var keyType = MapCommand.AddKeyType(command, "string");
        return Do(command, async (group, parsed, json, cancelled) =>
        {
            string asked = parsed.GetValue(key)!;
            var seen = await MapOf(group, parsed, name, keyType).SeeAsync(asked, cancelled).ConfigureAwait(false);
            if (seen is null) return Talking.None;
            if (json) Show(asked, seen);
            else
                foreach (byte[] one in seen.Values) Shown.Value(one);
            return 0;
        });
    }

    private static Command Remove()
    {
        Argument<string> name = Name("the map"), key = Key();
        var command = new Command("remove", "Removes an entry. What somebody writes at the same time stays.") { name, key };
        var keyType = MapCommand.AddKeyType(command, "string");
        return Do(command, async (group, parsed, _, cancelled) =>
        {
            await MapOf(group, parsed, name, keyType).RemoveAsync(parsed.GetValue(key)!, null, cancelled)
                .ConfigureAwait(false);
            return 0;
        });
    }

    private static Command List()
    {
        var name = Name("the map");
        var command = new Command("list", "Prints all entries that one member has, a line for each value: key, tab, value.") { name };
        var keyType = MapCommand.AddKeyType(command, "string");
        return Do(command, async (group, parsed, json, cancelled) =>
        {
            var map = MapOf(group, parsed, name, keyType);
            await foreach (var (key, seen) in map.SeeAllAsync(cancelled).ConfigureAwait(false))
                if (json) Show(key, seen);
                else
                    foreach (byte[] one in seen.Values) Console.WriteLine(Shown.Entry(new(key, one, 0)));
            return 0;
        });
    }

    private static Command Watch()
    {
        var name = Name("the map");
        var command = new Command("watch",
            "Prints all entries that one member has, then each that changes there, a line for each value; a removed entry is its key "
                + "alone. It goes on through outages; Ctrl-C ends it.")
        {
            name,
        };
        var keyType = MapCommand.AddKeyType(command, "string");
        var talking = new Talking(command, hasGroup: true);
        command.SetAction(parsed => talking.RunAsync(parsed, async client =>
        {
            var (group, json) = (talking.GossipOf(parsed, client), talking.IsJson(parsed));
            using var interrupt = new Interrupt();
            try
            {
                await foreach (var (key, seen) in MapOf(group, parsed, name, keyType).WatchAsync(interrupt.Token)
                    .ConfigureAwait(false))
                {
                    if (json) Show(key, seen);
                    else if (seen is null) Console.WriteLine(Shown.Tame(key));
                    else
                        foreach (byte[] one in seen.Values) Console.WriteLine(Shown.Entry(new(key, one, 0)));
                }
            }
            catch (OperationCanceledException) when (interrupt.Token.IsCancellationRequested)
            {
                return 130;
            }
            return 0;
        }).GetAwaiter().GetResult());
        return command;
    }

    private static Command Count()
    {
        var name = Name("the counter");
        var amount = new Argument<long>("N") { Description = "how much; 0 only reads", DefaultValueFactory = _ => 1 };
        var command = new Command("count", "Adds to a counter, and prints its sum as one member has it.") { name, amount };
        return Do(command, async (group, parsed, json, cancelled) =>
        {
            var counter = group.GetCounter(parsed.GetValue(name)!);
            long added = parsed.GetValue(amount);
            long sum = await (added == 0 ? counter.SeeAsync(cancelled) : counter.AddAsync(added, cancelled)).ConfigureAwait(false);
            if (json) Shown.Line(line => line.WriteNumber("value", sum));
            else Console.WriteLine(sum.ToString(CultureInfo.InvariantCulture));
            return 0;
        });
    }

    /// <summary>Gets a map with the key type of the command line. Gossip maps record none.</summary>
    private static GossipMap<string, byte[]> MapOf(
        QuorateGossip group, ParseResult parsed, Argument<string> name, Option<string?> keyType) =>
        ((ConnectedGossip)group).GetMap<string, byte[]>(parsed.GetValue(name)!, TextKeys.Of(parsed.GetValue(keyType) ?? "string"));

    private static void Show(string key, Seen<byte[]>? seen) => Shown.Line(line =>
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

    private static Command Do(Command command, Func<QuorateGossip, ParseResult, bool, CancellationToken, Task<int>> work)
    {
        var talking = new Talking(command, hasGroup: true);
        talking.SetCalls(command, new TimeoutOption(command),
            (parsed, client, cancelled) => work(talking.GossipOf(parsed, client), parsed, talking.IsJson(parsed), cancelled));
        return command;
    }
}
