using System.CommandLine;
using System.Globalization;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate counter add</c>.</summary>
internal static class CounterCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "Name of the counter" };
        var amount = new Argument<long>("N") { Description = "Amount to add; 0 only reads the value", DefaultValueFactory = _ => 1 };
        var add = new Command("add",
            "Add to a counter and print its new value. A counter starts at 0, and each addition is applied exactly once.")
        {
            name, amount,
        };
        var options = new ClientCommandOptions(add, hasGroup: true);
        options.SetAction(add, new TimeoutOption(add), async (parsed, client, cancelled) =>
        {
            var counter = options.GroupOf(parsed, client).GetCounter(parsed.GetValue(name)!);
            long by = parsed.GetValue(amount);
            long value = await (by == 0 ? counter.GetAsync(cancelled) : counter.AddAsync(by, cancelled));
            if (options.IsJson(parsed)) DataOutput.WriteLine(json => json.WriteNumber("value", value));
            else Console.WriteLine(value.ToString(CultureInfo.InvariantCulture));
            return 0;
        });
        return new Command("counter", "Update a distributed counter.") { add };
    }
}
