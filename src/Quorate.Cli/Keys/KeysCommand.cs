using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Shell;

namespace Quorate.Cli.Keys;

/// <summary>Implements <c>quorate keys new</c>, which creates the identity of a pbft member.</summary>
internal static class KeysCommand
{
    /// <summary>Members of one machine are dialled next to one another, where `quorate dev` puts them.</summary>
    public const int FirstPeerPort = 7101;

    public static Command Create() =>
        new("keys", "Generate keys for the members of a pbft cluster.") { New() };

    private static Command New()
    {
        var id = new Option<int>("--id") { Description = "Member ID, 1 to 254", HelpName = "N", Required = true };
        var data = new Option<string>("--data")
        {
            Description = "Data directory of the member; it must not contain member data yet", HelpName = "DIR", Required = true,
        };
        var peer = new Option<string?>("--peer")
        {
            Description = "Peer address of the member; default: 127.0.0.1, port 7100 + ID", HelpName = "HOST:PORT",
        };
        var storage = new Option<string>("--storage")
        {
            Description = "Storage level that the member will use", DefaultValueFactory = _ => "disk", HelpName = "disk|mapped",
        };
        var command = new Command("new", "Generate the key and directory ID of a member. Both are stored in DIR, and only the current "
            + "user can read the key. Prints the member's line for the shared keys file (`serve --keys`).") { id, data, peer, storage };
        command.SetAction(parsed =>
        {
            int number = parsed.GetValue(id);
            if (number is < 1 or > 254) throw new CommandException($"--id: '{number.ToString(CultureInfo.InvariantCulture)}' is not allowed; it must be a number from 1 to 254");
            if (parsed.GetValue(storage) is not ("disk" or "mapped"))
                throw new CommandException(
                    $"--storage: '{parsed.GetValue(storage)}' is not allowed; it must be disk or mapped: "
                    + "a member that loses its state counts as faulty");
            string where = parsed.GetValue(peer) ?? new Address("127.0.0.1", FirstPeerPort + number - 1).ToString();
            if (Address.Parse(where, out string reason) is not { } address) throw new CommandException($"--peer: '{where}' is not HOST:PORT: {reason}");
            if (address.Port == 0) throw new CommandException($"--peer: '{where}': the port must not be 0");
            try
            {
                Console.WriteLine(KeysFile.LineOf(NewMember.Create((byte)number, parsed.GetValue(data)!, parsed.GetValue(storage)!, address)));
            }
            catch (QuorateConfigurationException error)
            {
                throw new CommandException(error.Message);
            }
            return 0;
        });
        return command;
    }
}
