using System.CommandLine;
using System.Globalization;
using Quorate.Cli.Serve;
using Quorate.Commands;
using Quorate.Runtime;
using Quorate.Runtime.Signatures;

namespace Quorate.Cli.Dev;

/// <summary>Implements <c>quorate dev</c>, which runs a local cluster of child processes with a combined log.</summary>
internal static class DevCommand
{
    public static Command Create()
    {
        var nodes = new Option<int?>("--nodes") { Description = "Number of members, 1 to 9; default: 3, or 4 with pbft", HelpName = "N" };
        var fresh = new Option<bool>("--fresh") { Description = "Delete existing data before starting" };
        var data = new Option<string>("--data")
        {
            Description = "Parent directory of the members' data directories", DefaultValueFactory = _ => "quorate-dev", HelpName = "DIR",
        };
        var zookeeper = new Option<int>("--zookeeper-port")
        {
            Description = "Client port of the first member", DefaultValueFactory = _ => 2181, HelpName = "PORT",
        };
        var peer = new Option<int>("--peer-port")
        {
            Description = "Peer port of the first member", DefaultValueFactory = _ => 7101, HelpName = "PORT",
        };
        var http = new Option<int>("--http-port")
        {
            Description = "HTTP port of the first member", DefaultValueFactory = _ => 8080, HelpName = "PORT",
        };
        var protocol = new Option<string>("--protocol")
        {
            Description = "Consensus protocol; caspaxos provides only registers, over HTTP",
                DefaultValueFactory = _ => "raft", HelpName = string.Join('|', QuorateOptions.Protocols),
        };
        var set = new Option<string[]>("--set")
        {
            Description = "Apply a setting to every member", HelpName = "KEY=VALUE", Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command("dev", "Run a local cluster for development. Each member is a separate process. Members use consecutive "
            + "ports, and store their data in ./quorate-dev/N by default. Press Ctrl-C to stop them.")
            { nodes, fresh, data, zookeeper, peer, http, protocol, set };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            string how = new QuorateOptions { Protocol = parsed.GetValue(protocol)! }.Protocol;
            int count = parsed.GetValue(nodes) ?? GroupProtocol.Find(how, new AgreementOptions())?.MinMembersForOneFault ?? 3;
            if (count is < 1 or > Limits.MaxVoters) throw new CommandException($"--nodes: '{count.ToString(CultureInfo.InvariantCulture)}' is not allowed; it must be a number from 1 to {Limits.MaxVoters.ToString(CultureInfo.InvariantCulture)}");
            foreach (var port in new[] { zookeeper, peer, http })
                if (parsed.GetValue(port) < 1 || parsed.GetValue(port) + count - 1 > 65535)
                    throw new CommandException($"{port.Name}: {parsed.GetValue(port).ToString(CultureInfo.InvariantCulture)} is not the "
                        + $"start of a valid range of {count.ToString(CultureInfo.InvariantCulture)} ports");
            string[] sets = [.. how == "raft" ? [] : new[] { "protocol=" + how }, .. (parsed.GetValue(set) ?? []).Select(NormalizeSetting)];
            if (sets.Any(s => s is "totem=agreed" or "totem=safe")) sets = ["storage=memory", .. sets]; // a ring alone keeps nothing
            var cluster = new LocalCluster(count, Path.GetFullPath(parsed.GetValue(data)!), parsed.GetValue(zookeeper), parsed.GetValue(peer), parsed.GetValue(http), sets);
            if (LocalKeys.AreNeededBy(how)
                && (new QuorateOptions { Protocol = how, Keys = cluster.KeysFile }.Check() ?? KeyedGroup.RefusalOf(count)) is { } refusal)
                throw new CommandException(refusal);
            if (parsed.GetValue(fresh)) cluster.DeleteData();
            cluster.CreateKeys();
            using var log = new DevLog(count);
            return await DevSession.RunAsync(cluster, log, cancelled).ConfigureAwait(false);
        }));
        return command;
    }

    /// <summary>Normalizes NAME=VALUE to the spelling of the settings table. Rules of a pbft group are returned unchanged.</summary>
    private static string NormalizeSetting(string set)
    {
        var given = ServeSettings.Parse(set);
        if (Settings.Find(given.Name) is not { } setting) return set;
        var options = new QuorateOptions();
        if (setting.Put(options, given.Value) is { } wrong) throw new CommandException($"--set {set}: {wrong}");
        return setting.Name + "=" + setting.Get(options);
    }
}
