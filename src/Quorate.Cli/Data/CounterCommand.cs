using System.CommandLine;
using System.Globalization;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate counter</c>.</summary>
internal static class CounterCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "Name of the counter" };
        var amount = new Argument<long>("N") { Description = "Amount to add; 0 only reads the value", DefaultValueFactory = _ => 1 };
        var add = new Command(
            "add",
            "Add to a counter and print its new value. A counter starts at 0, and each addition is applied exactly once."
        )
        {
            name,
            amount,
        };
        var options = new ClientCommandOptions(add, hasGroup: true);
        options.SetAction(add, new TimeoutOption(add), async (parsed, client, cancelled) =>
        {
            var counter = options.GroupOf(parsed, client).GetCounter(parsed.GetValue(name)!);
            long by = parsed.GetValue(amount);
            return Print(await (by == 0 ? counter.GetAsync(cancelled) : counter.AddAsync(by, cancelled)), options.IsJson(parsed));
        });
        return new Command("counter", "Read or update a distributed counter.") { add, Get() };
    }

    private static Command Get()
    {
        var name = new Argument<string>("NAME") { Description = "Name of the counter" };
        var get = new Command("get", "Print the value of a counter. A counter starts at 0.") { name };
        var options = new ClientCommandOptions(get, hasGroup: true);
        options.SetAction(get, new TimeoutOption(get), async (parsed, client, cancelled) =>
            Print(await options.GroupOf(parsed, client).GetCounter(parsed.GetValue(name)!).GetAsync(cancelled), options.IsJson(parsed))
        );
        return get;
    }

    private static int Print(long value, bool isJson)
    {
        if (isJson)
            DataOutput.WriteLine(json => json.WriteNumber("value", value));
        else
            Console.WriteLine(value.ToString(CultureInfo.InvariantCulture));
        return 0;
    }
}
