using System.CommandLine;

namespace Quorate.Cli.Operate;

/// <summary>Implements <c>quorate upgrade</c>.</summary>
internal static class UpgradeCommand
{
    public static Command Create()
    {
        var command = new Command("upgrade", "Control the rollback window that follows an upgrade.");
        var http = new HttpCommandOptions(command, recursive: true);
        var finish = new Command("finish", "End the rollback window now. The previous release can no longer run the cluster afterward.");
        finish.SetAction(parsed => MembersCommand.Post(http.Of(parsed), "/api/upgrade/finish"));
        command.Subcommands.Add(finish);
        return command;
    }
}
