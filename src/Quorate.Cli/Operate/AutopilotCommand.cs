using System.CommandLine;

namespace Quorate.Cli.Operate;

/// <summary>Implements <c>quorate autopilot</c>.</summary>
internal static class AutopilotCommand
{
    public static Command Create()
    {
        var command = new Command("autopilot", "Control the automatic membership changes. This needs instances that use --join.");
        var http = new HttpCommandOptions(command, recursive: true);
        Add("pause", "Stop admitting, promoting and replacing members. A departing member still hands over its vote and its data.");
        Add("resume", "Resume the automatic changes.");
        command.Subcommands.Add(Voters(http));
        return command;

        void Add(string name, string description)
        {
            var action = new Command(name, description);
            action.SetAction(parsed => MembersCommand.Post(http.Of(parsed), $"/api/autopilot/{name}"));
            command.Subcommands.Add(action);
        }
    }

    private static Command Voters(HttpCommandOptions http)
    {
        var count = new Argument<int>("COUNT") { Description = $"Number of voters, from 1 to {Runtime.Joining.VoterTarget.Max}" };
        var command = new Command("voters", "Set the number of voters that the cluster maintains. Existing groups keep their replicas.")
        {
            count,
        };
        command.SetAction(parsed => MembersCommand.Post(http.Of(parsed), $"/api/autopilot/voters?count={parsed.GetValue(count)}"));
        return command;
    }
}
