using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Shell;

namespace Quorate.Cli.Keys;

/// <summary>`quorate keys new`: what a member of a group with keys is known by.</summary>
internal static class KeysCommand
{
    /// <summary>Members of one machine are dialled next to one another, where `quorate dev` puts them.</summary>
    public const int FirstPeerPort = 7101;

    public static Command Make() =>
        new("keys", "Makes keys for the members of a pbft cluster, in which some may be faulty or hostile.") { New() };

    private static Command New()
    {
        var id = new Option<int>("--id") { Description = "the member's number, 1 to 254", HelpName = "N", Required = true };
        var data = new Option<string>("--data") { Description = "its data directory, which must hold no member yet", HelpName = "DIR", Required = true };
        var peer = new Option<string?>("--peer") { Description = "where the other members dial it; default: 127.0.0.1, ports from 7101 on by id", HelpName = "HOST:PORT" };
        var storage = new Option<string>("--storage") { Description = "what it will be served with", DefaultValueFactory = _ => "disk", HelpName = "disk|mapped" };
        var command = new Command("new", "Makes a member's key (readable by its user alone) and its directory's id in DIR, and prints its line for the common keys file, which every member is given by --keys.") { id, data, peer, storage };
        command.SetAction(parsed =>
        {
            int number = parsed.GetValue(id);
            if (number is < 1 or > 254) throw new CommandException($"--id: '{number.ToString(CultureInfo.InvariantCulture)}' is not allowed; it must be a number from 1 to 254");
            if (parsed.GetValue(storage) is not ("disk" or "mapped"))
                throw new CommandException(
                    $"--storage: '{parsed.GetValue(storage)}' is not allowed; it must be disk or mapped: "
                    + "a member that forgets what it promised counts as faulty");
            string where = parsed.GetValue(peer) ?? new Address("127.0.0.1", FirstPeerPort + number - 1).ToString();
            if (Address.Parse(where, out string reason) is not { } address) throw new CommandException($"--peer: '{where}' is not HOST:PORT: {reason}");
            if (address.Port == 0) throw new CommandException($"--peer: '{where}': a member needs a port of its own");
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
