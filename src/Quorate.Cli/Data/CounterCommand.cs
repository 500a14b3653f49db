using System.CommandLine;
using System.Globalization;

namespace Quorate.Cli.Data;

/// <summary>`quorate counter add`.</summary>
internal static class CounterCommand
{
    public static Command Make()
    {
        var name = new Argument<string>("NAME") { Description = "the counter" };
        var amount = new Argument<long>("N") { Description = "how much; 0 only reads", DefaultValueFactory = _ => 1 };
        var add = new Command("add", "Adds to a counter, which begins at 0, and prints its new value. Each addition counts exactly once.")
        {
            name, amount,
        };
        var talking = new Talking(add, hasGroup: true);
        talking.SetCalls(add, new TimeoutOption(add), async (parsed, client, cancelled) =>
        {
            var counter = talking.GroupOf(parsed, client).GetCounter(parsed.GetValue(name)!);
            long by = parsed.GetValue(amount);
            long value = await (by == 0 ? counter.GetAsync(cancelled) : counter.AddAsync(by, cancelled)).ConfigureAwait(false);
            if (talking.IsJson(parsed)) Shown.Line(json => json.WriteNumber("value", value));
            else Console.WriteLine(value.ToString(CultureInfo.InvariantCulture));
            return 0;
        });
        return new Command("counter", "Counts, for all who use the same name.") { add };
    }
}
