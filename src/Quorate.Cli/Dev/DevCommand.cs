using System.CommandLine;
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
        var nodes = Flag.Optional<int?>("--nodes", "N", "Number of members, 1 to 9; default: 3, or 4 with pbft");
        var fresh = Flag.Switch("--fresh", "Delete existing data before starting");
        var demo = Flag.Switch("--demo", "Fill the cluster with live sample activity to explore in the web console");
        var logs = Flag.Switch("--logs", "Show the members' logs in a terminal too, and not only their errors");
        var data = Flag.WithDefault("--data", "DIR", "quorate-dev", "Parent directory of the members' data directories");
        var zookeeper = Flag.WithDefault("--zookeeper-port", "PORT", 2181, "Client port of the first member");
        var peer = Flag.WithDefault("--peer-port", "PORT", 7101, "Peer port of the first member");
        var http = Flag.WithDefault("--http-port", "PORT", 8080, "HTTP port of the first member");
        var protocol = Flag.WithDefault(
            "--protocol",
            string.Join('|', QuorateOptions.Protocols),
            "raft",
            "Consensus protocol; caspaxos provides only compare-and-set registers, over HTTP"
        );
        var set = Flag.Repeated("--set", "KEY=VALUE", "Apply a setting to every member");
        var command = new Command(
            "dev",
            "Run a local cluster for development. Each member is a separate process. Members use consecutive "
                + "ports, and store their data in ./quorate-dev/N by default. Press Ctrl-C to stop them."
        )
        {
            nodes,
            fresh,
            demo,
            logs,
            data,
            zookeeper,
            peer,
            http,
            protocol,
            set,
        };
        command.SetAction(parsed =>
        {
            string chosen = new QuorateOptions { Protocol = parsed.GetValue(protocol)! }.Protocol;
            int count = parsed.GetValue(nodes) ?? GroupProtocol.Find(chosen, new AgreementOptions())?.MinMembersForOneFault ?? 3;
            if (count is < 1 or > Limits.MaxVoters)
                throw new CommandException($"--nodes: '{count}' is not allowed; it must be a number from 1 to {Limits.MaxVoters}");
            foreach (var port in new[] { zookeeper, peer, http })
                if (parsed.GetValue(port) < 1 || parsed.GetValue(port) + count - 1 > 65535)
                    throw new CommandException($"{port.Name}: {parsed.GetValue(port)} is not the start of a valid range of {count} ports");
            string[] sets =
            [
                .. chosen == "raft" ? [] : new[] { "protocol=" + chosen },
                .. (parsed.GetValue(set) ?? []).Select(NormalizeSetting),
            ];
            if (sets.Any(s => s is "totem=agreed" or "totem=safe"))
                sets = ["storage=memory", .. sets]; // a standalone ring stores nothing
            var cluster = new LocalCluster(
                count,
                Path.GetFullPath(parsed.GetValue(data)!),
                parsed.GetValue(zookeeper),
                parsed.GetValue(peer),
                parsed.GetValue(http),
                sets
            );
            if (
                LocalKeys.AreNeededBy(chosen)
                && (new QuorateOptions { Protocol = chosen, Keys = cluster.KeysFile }.Check() ?? KeyedGroup.RefusalOf(count)) is { } error
            )
                throw new CommandException(error);
            var activity = parsed.GetValue(demo) ? Demo.For(cluster, sets) : null;
            if (parsed.GetValue(fresh))
                cluster.DeleteData();
            return Run(cluster, new DevSession(cluster, activity, showsLogs: parsed.GetValue(logs) || Console.IsOutputRedirected));
        });
        return command;
    }

    private static int Run(LocalCluster cluster, DevSession session)
    {
        bool reusesData = Directory.Exists(cluster.DataOf(0)); // creating the keys also creates the directories
        cluster.CreateKeys();
        using var interrupt = new Interrupt();
        int code = session.RunAsync(interrupt.Token).GetAwaiter().GetResult();
        if (reusesData && code == Program.UsageError)
            DevLog.Line(
                -1,
                "if the error is about the data of an earlier run, add --fresh to delete it, or choose another --data directory"
            );
        return code == 0 ? interrupt.ServerExitCode : code;
    }

    /// <summary>Normalizes NAME=VALUE to the spelling of the settings table. Rules of a pbft group are returned unchanged.</summary>
    private static string NormalizeSetting(string set)
    {
        var given = ServeSettings.Parse(set);
        if (Settings.Find(given.Name) is not { } setting)
            return set;
        var options = new QuorateOptions();
        if (setting.Put(options, given.Value) is { } wrong)
            throw new CommandException($"--set {set}: {wrong}");
        return setting.Name + "=" + setting.Get(options);
    }
}
