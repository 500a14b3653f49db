using System.CommandLine;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate variable</c>.</summary>
internal static class VariableCommand
{
    public static Command Create() => new("variable", "Read or write a variable, which holds one value.") { Put(), Get() };

    private static Argument<string> Name() => new("NAME") { Description = "Name of the variable" };

    private static Command Put()
    {
        var name = Name();
        var command = new Command("put", "Set the value of a variable and print its new version.") { name };
        var value = new ValueArgument(command);
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var variable = options.GroupOf(parsed, client).GetVariable<byte[]>(parsed.GetValue(name)!);
            string version = JsonLine.VersionOf(await variable.SetAsync(value.Json, cancelled));
            if (options.IsJson(parsed))
                DataOutput.WriteLine(line => line.WriteString("version", version));
            else
                Console.WriteLine(version);
            return 0;
        });
        return value.ReadBefore(command);
    }

    private static Command Get()
    {
        var name = Name();
        var command = new Command("get", "Print the value of a variable. Exits with 3 if it has none.") { name };
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var variable = options.GroupOf(parsed, client).GetVariable<byte[]>(parsed.GetValue(name)!);
            if (await variable.GetAsync(cancelled) is not { } stored)
                return Program.Fail($"variable {variable.Name} has no value", ClientCommandOptions.NotFound);
            if (options.IsJson(parsed))
                DataOutput.WriteLine(new EntryJson(new Entry<string, byte[]>(variable.Name, stored.Value, stored.Version)));
            else
                DataOutput.WriteValue(stored.Value);
            return 0;
        });
        return command;
    }
}
