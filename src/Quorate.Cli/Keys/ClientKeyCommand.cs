using System.CommandLine;
using Quorate.Commands;

namespace Quorate.Cli.Keys;

/// <summary>Implements <c>quorate client-key</c>.</summary>
internal static class ClientKeyCommand
{
    public static Command Create()
    {
        var command = new Command(
            "client-key",
            $"Print the key for clients of a cluster with a secret. It is derived from {SecretSettings.Variable}, without contacting a "
                + "member. Clients add ;clientKey=KEY to their connection string, and cannot act as members with it."
        );
        command.SetAction(static _ =>
        {
            if (CommandSecret.Read() is not { Secret.Length: > 0 } options)
                throw new CommandException($"{SecretSettings.Variable} is not set: set it to the members' secret");
            Console.WriteLine(options.GetClientKey());
            return 0;
        });
        return command;
    }
}
