using System.CommandLine;
using System.Globalization;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate queue</c>, which adds items to work queues, inspects them and manages their dead letters.</summary>
internal static class QueueCommand
{
    private const string Columns = "Each line contains the id, state, number of attempts, value and last error, separated by tabs.";

    public static Command Create() =>
        new("queue", "Add to a work queue, inspect it, and retry or remove its dead letters.")
        {
            Add(),
            Count(),
            List($"List the items of a work queue without taking them. {Columns}", isDead: false),
            new Command("dead", "List, retry and remove the items that have failed too often.")
            {
                List($"List the dead letters of a work queue. {Columns}", isDead: true),
                Change(
                    "retry",
                    "Move dead letters back to their queue, and reset their attempts.",
                    "retried",
                    "does not exist, or a worker has taken it",
                    static (queue, id, cancelled) => queue.RetryDeadLetterAsync(id, cancelled),
                    static (queue, cancelled) => queue.RetryAllDeadLettersAsync(cancelled)
                ),
                Change(
                    "remove",
                    "Remove dead letters.",
                    "removed",
                    "does not exist",
                    static (queue, id, cancelled) => queue.DeadLetters.RemoveAsync(id, cancelled),
                    static (queue, cancelled) => ((ConnectedWorkQueue<byte[]>)queue.DeadLetters).ClearAsync(cancelled)
                ),
            },
        };

    private static Argument<string> Name() => new("NAME") { Description = "Name of the work queue" };

    private static Command Add()
    {
        var name = Name();
        var delay = new DurationOption("--delay", "Time before a worker can take the item");
        var command = new Command("add", "Add an item to a work queue.") { name, delay };
        var value = new ValueArgument(command);
        var options = new ClientCommandOptions(command, hasJson: false, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var queue = options.GroupOf(parsed, client).GetWorkQueue<byte[]>(parsed.GetValue(name)!);
            await (delay.Of(parsed) is { } time ? queue.AddAsync(value.Json, time, cancelled) : queue.AddAsync(value.Json, cancelled));
            return 0;
        });
        return value.ReadBefore(command);
    }

    private static Command Count()
    {
        var name = Name();
        var command = new Command("count", "Print the number of uncompleted items and of dead letters.") { name };
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var queue = options.GroupOf(parsed, client).GetWorkQueue<byte[]>(parsed.GetValue(name)!);
            long items = await queue.CountAsync(cancelled);
            long dead = await queue.DeadLetters.CountAsync(cancelled);
            if (options.IsJson(parsed))
                DataOutput.WriteLine(new QueueDepthJson(items, dead));
            else
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"items {items}, dead letters {dead}"));
            return 0;
        });
        return command;
    }

    private static Command List(string description, bool isDead)
    {
        var name = Name();
        var command = new Command("list", description) { name };
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var queue = options.GroupOf(parsed, client).GetWorkQueue<byte[]>(parsed.GetValue(name)!);
            bool isForReader = !Console.IsOutputRedirected && !options.IsJson(parsed);
            if (isForReader)
                Console.WriteLine(TerminalRow("ID", "STATE", "ATTEMPTS", "VALUE", "LAST ERROR"));
            await foreach (var item in (isDead ? queue.DeadLetters : queue).ReadAllAsync(cancelled))
                if (options.IsJson(parsed))
                    DataOutput.WriteLine(new WorkItemJson(item));
                else
                    Console.WriteLine(isForReader ? TerminalRow(CellsOf(item, isDead)) : string.Join('\t', CellsOf(item, isDead: false)));
            return 0;
        });
        return command;
    }

    /// <param name="isDead">Shows a waiting dead letter as "dead". Scripts rely on "ready", its state in the queue of dead letters.</param>
    private static string[] CellsOf(WorkItemInfo<byte[]> item, bool isDead) =>
        [
            item.Id.ToString(CultureInfo.InvariantCulture),
            isDead && item.State == WorkItemState.Ready ? "dead" : item.State.ToString().ToLowerInvariant(),
            item.Attempts.ToString(CultureInfo.InvariantCulture),
            DataOutput.FormatValue(item.Value),
            DataOutput.Sanitize(item.LastError ?? ""),
        ];

    private static string TerminalRow(params string[] cells) =>
        $"{cells[0], -12} {cells[1], -8} {cells[2], -8} {cells[3], -30} {cells[4]}".TrimEnd();

    /// <param name="field">The name of the JSON field that says whether the change was made.</param>
    /// <param name="failure">The reason why the change was not made.</param>
    private static Command Change(
        string verb,
        string description,
        string field,
        string failure,
        Func<QuorateWorkQueue<byte[]>, long, CancellationToken, Task<bool>> run,
        Func<QuorateWorkQueue<byte[]>, CancellationToken, Task<long>> runAll
    )
    {
        var name = Name();
        var ids = new Argument<long[]>("ID") { Description = "Ids of the dead letters", Arity = ArgumentArity.ZeroOrMore };
        var all = Flag.Switch("--all", "Select all dead letters instead of ids, and print their number");
        var command = new Command(verb, $"{description} Exits with 3 if one of them {failure}.") { name, ids, all };
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var queue = options.GroupOf(parsed, client).GetWorkQueue<byte[]>(parsed.GetValue(name)!);
            if (parsed.GetValue(all) == parsed.GetValue(ids) is [_, ..])
                throw new CommandException("specify either ids or --all");
            if (parsed.GetValue(all))
            {
                long count = await runAll(queue, cancelled);
                if (options.IsJson(parsed))
                    DataOutput.WriteLine(json => json.WriteNumber("count", count));
                else
                    Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{field} {count}"));
                return 0;
            }
            int code = 0;
            foreach (long id in parsed.GetValue(ids)!)
            {
                bool isDone = await run(queue, id, cancelled);
                if (!isDone)
                    code = Program.Fail($"dead letter {id} of queue {queue.Name} {failure}", ClientCommandOptions.NotFound);
                if (!options.IsJson(parsed))
                    continue;
                DataOutput.WriteLine(json =>
                {
                    json.WriteString("id", JsonLine.VersionOf(id));
                    json.WriteBoolean(field, isDone);
                });
            }
            return code;
        });
        return command;
    }
}
