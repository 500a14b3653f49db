using System.CommandLine;
using Quorate.Commands;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate state-machine</c>, which needs none of the application's classes.</summary>
internal static class StateMachineCommand
{
    public static Command Create() =>
        new("state-machine", "List, show, repair or delete replicated state machines.") { List(), Show(), Repair(), Delete() };

    private static Command List()
    {
        var prefix = Flag.Optional<string?>("--prefix", "TEXT", "List only the names with this prefix");
        var command = new Command("list", "List the state machines of a group.") { prefix };
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var group = options.GroupOf(parsed, client);
            var machines = await group.ListStateMachinesAsync(parsed.GetValue(prefix) ?? "", cancelled).ToListAsync(cancelled);
            if (options.IsJson(parsed))
                machines.ForEach(static machine => DataOutput.WriteLine(StateMachineJson.Of(machine)));
            else if (machines.Count == 0)
                Print($"found no state machines in group {group.Name}");
            else
                machines.ForEach(PrintSummary);
            return 0;
        });
        return command;
    }

    private static Command Show() => ForOne("show", "Show the copies, snapshots and problems of a state machine.", [], static (target, _) =>
        {
            if (target.IsJson)
                DataOutput.WriteLine(StateMachineJson.Of(target.Info));
            else
                PrintDetails(target.Info);
            return Task.CompletedTask;
        });

    private static Command Repair()
    {
        var yes = Flag.Switch("--yes", "Do not ask for confirmation");
        var keep = new Option<string>("--keep")
        {
            Description = "Open copy whose state is right",
            HelpName = "COPY",
            Required = true,
        };
        return ForOne("repair", "Replace the state of all copies with that of one copy.", [keep, yes], async (target, cancelled) =>
        {
            string copy = target.Parsed.GetValue(keep)!;
            if (!target.Parsed.GetValue(yes))
                UserConfirmation.Require(
                    $"All other copies of {target} discard their state, and load that of {copy}. ",
                    "nothing was changed"
                );
            await target.Group.RepairStateMachineAsync(target.Info.Name, copy, cancelled);
            target.Report("repaired");
        });
    }

    private static Command Delete()
    {
        var yes = Flag.Switch("--yes", "Do not ask for confirmation");
        return ForOne("delete", "Delete a state machine that has no open copy.", [yes], async (target, cancelled) =>
        {
            if (!target.Parsed.GetValue(yes))
                UserConfirmation.Require($"This permanently deletes {target}. ", "nothing was deleted");
            await target.Group.DeleteStateMachineAsync(target.Info.Name, cancelled);
            target.Report("deleted");
        });
    }

    private static Command ForOne(string verb, string description, Option[] flags, Func<Target, CancellationToken, Task> action)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the state machine" };
        var command = new Command(verb, $"{description} Exits with 3 if the state machine does not exist.") { name };
        Array.ForEach(flags, command.Add);
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var group = options.GroupOf(parsed, client);
            if (await group.GetStateMachineInfoAsync(parsed.GetValue(name)!, cancelled) is not { } info)
                return Program.Fail(
                    $"state machine {parsed.GetValue(name)} does not exist in group {group.Name}",
                    ClientCommandOptions.NotFound
                );
            await action(new(parsed, group, info, options.IsJson(parsed)), cancelled);
            return 0;
        });
        return command;
    }

    private static void PrintSummary(StateMachineInfo machine)
    {
        string state =
            machine.Mismatch is not null ? "THE COPIES DIFFER"
            : machine.Copies.Any(static copy => copy.Problem is not null) ? "a copy has a problem"
            : "ok";
        Print($"{machine.Name}: {state}; position {machine.LastPosition}, open copies {machine.Copies.Count}");
    }

    private static void PrintDetails(StateMachineInfo machine)
    {
        PrintSummary(machine);
        if (machine.Mismatch is { } mismatch)
            Print($"  mismatch  {mismatch} Correct the cause, and run `quorate state-machine repair` with --keep COPY.");
        foreach (var copy in machine.Copies)
        {
            Print($"  copy      {copy.Name}: version {copy.Version}, compared at position {copy.ComparedPosition}");
            if (copy.Problem is { } problem)
                Print($"            {problem}");
        }
        foreach (var one in machine.Snapshots)
            Print(
                $"  snapshot  position {one.Position}: {JsonLine.TimeOf(one.Time)}, version {one.Version}, {one.Bytes} bytes, by {one.Copy}"
            );
    }

    private static void Print(FormattableString line) => Console.WriteLine(DataOutput.Sanitize(FormattableString.Invariant(line)));

    private sealed record Target(ParseResult Parsed, QuorateGroup Group, StateMachineInfo Info, bool IsJson)
    {
        public void Report(string outcome)
        {
            if (IsJson)
                DataOutput.WriteLine(json => json.WriteBoolean(outcome, true));
            else
                Print($"{outcome} {this}");
        }

        public override string ToString() => $"state machine {Info.Name} in group {Group.Name}";
    }
}
