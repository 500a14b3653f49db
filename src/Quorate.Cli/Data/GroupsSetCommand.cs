using System.CommandLine;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate groups set</c>, which changes the number of replicas of a group.</summary>
internal static class GroupsSetCommand
{
    private const string Default = "default";

    public static Command Create(ClientCommandOptions options, TimeoutOption timeout, Argument<string> name)
    {
        var replicas = Flag.Required<string>(
            "--replicas",
            "N",
            $"Replicas per partition; the value '{Default}' means 3, or all members if there are fewer"
        );
        var command = new Command("set", "Change the number of replicas of a group. Waits until every partition has the new number.")
        {
            name,
            replicas,
        };
        command.SetAction(parsed => timeout.Run(parsed, cancelled => options.RunAsync(parsed, async client =>
                    {
                        string group = parsed.GetValue(name)!;
                        int count = CountOf(parsed.GetValue(replicas)!.Trim());
                        // A call with a token waits through any outage, so an unreachable cluster must be reported first.
                        await client.ConnectAsync(CancellationToken.None).WaitAsync(cancelled);
                        var change = client.Groups.SetReplicasAsync(group, count, cancelled);
                        await GroupsCommand.ReportWhileAsync(change, () => DescribeProgressAsync(client, group, cancelled), cancelled);
                        if (options.IsJson(parsed))
                            DataOutput.WriteLine(json => json.WriteNumber("replicas", count));
                        else if (count == 0)
                            Console.WriteLine($"the group {group} has 3 replicas, or one per member in a smaller cluster");
                        else
                            Console.WriteLine($"the group {group} has {count} {(count == 1 ? "replica" : "replicas")}");
                        return 0;
                    }), static () => "if the cluster accepted the change, the change is still in progress (see: quorate groups)"));
        return command;
    }

    private static int CountOf(string given) =>
        given.Equals(Default, StringComparison.OrdinalIgnoreCase) ? 0
        : int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count > 0 ? count
        : throw new CommandException($"--replicas: '{given}' is neither a number above 0 nor '{Default}'");

    private static async Task<string> DescribeProgressAsync(QuorateClient client, string name, CancellationToken cancelled)
    {
        var group = (await client.Groups.ListAsync(cancelled)).FirstOrDefault(g => g.Name == name);
        return $"waiting for the partitions of group {name}"
            + (group is { Trouble.Length: > 0 } ? ": " + DataOutput.Sanitize(group.Trouble) : "");
    }
}
