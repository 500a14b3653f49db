using System.CommandLine;

namespace Quorate.Cli.Operate;

/// <summary>Implements <c>quorate autopilot</c>.</summary>
internal static class AutopilotCommand
{
    public static Command Create()
    {
        var command = new Command("autopilot", "Pause or resume automatic membership changes. This needs instances that use --join.");
        var http = new HttpCommandOptions(command, recursive: true);
        Add("pause", "Stop admitting, promoting and replacing members. A departing member still hands over its vote and its data.");
        Add("resume", "Resume the automatic changes.");
        return command;

        void Add(string name, string description)
        {
            var action = new Command(name, description);
            action.SetAction(parsed => MembersCommand.Post(http.Of(parsed), $"/api/autopilot/{name}"));
            command.Subcommands.Add(action);
        }
    }
}
