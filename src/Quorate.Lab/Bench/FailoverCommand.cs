using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Quorate.Commands;
using Quorate.Runtime;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench failover</c>.</summary>
internal static class FailoverCommand
{
    public static Command Create()
    {
        var dev = new Option<bool>("--dev") { Description = "Start temporary members on free ports" };
        var protocol = new Option<string>("--protocol")
        {
            Description = "Consensus protocol, with --dev", DefaultValueFactory = _ => "raft",
                HelpName = string.Join('|', GroupProtocol.Names),
        };
        var servers = ServersOption.Create();
        var pids = new Option<string?>("--pids")
        {
            Description = "Process IDs or PID files of the servers, in the order of --servers", HelpName = "FILE|PID,...",
        };
        var restart = new Option<string?>("--restart")
        {
            Description = "Shell command that restarts a killed server; {i} is its zero-based index", HelpName = "COMMAND",
        };
        var rounds = new Option<int>("--rounds")
        {
            Description = "Number of times to kill the leader", DefaultValueFactory = _ => 20, HelpName = "N",
        };
        var load = new Option<int>("--conns")
        {
            Description = "Connections for a background load of 100-byte writes; 0 for none", DefaultValueFactory = _ => 6, HelpName = "N",
        };
        var json = new Option<bool>("--json") { Description = "Print JSON instead of text" };
        var command = new Command("failover", "Measure failover time under load. Reports the time from kill -9 of the leader until a "
            + "surviving server acknowledges a write.") { dev, protocol, servers, pids, restart, rounds, load, json };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            int count = parsed.GetValue(rounds);
            if (count < 1) throw new CommandException("--rounds: must be more than 0");
            if (!parsed.GetValue(dev) && parsed.GetValue(pids) is null)
                throw new CommandException("specify --pids or --dev to select the processes to kill");
            CommandException.ThrowIfNotAllowed(GroupProtocol.Names, "--protocol", parsed.GetValue(protocol)!);
            IBenchCluster cluster = parsed.GetValue(dev)
                ? new LocalBenchCluster(parsed.GetValue(protocol)!)
                : new ExternalBenchCluster(BenchCommand.ParseServers(parsed.GetValue(servers)!), parsed.GetValue(pids)!.Split(','), parsed.GetValue(restart));
            await using (cluster.ConfigureAwait(false))
            {
                bool asJson = parsed.GetValue(json);
                var failover = new Failover(cluster, parsed.GetValue(load), asJson ? _ => { } : Console.WriteLine);
                var results = await failover.RunAsync(count, cancelled).ConfigureAwait(false);
                if (results.Count == 0) return 1;
                double median = Median(results);
                if (asJson) Console.WriteLine(JsonSerializer.Serialize(new { median_ms = Math.Round(median, 1), min_ms = Math.Round(results.Min(), 1), max_ms = Math.Round(results.Max(), 1), rounds_ms = results.Select(r => Math.Round(r, 1)) }));
                else Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"median {median:0.0} ms of {results.Count} kills, from {results.Min():0.0} to {results.Max():0.0} ms"));
                return results.Count == count ? 0 : 1;
            }
        }));
        return command;
    }

    internal static double Median(IReadOnlyList<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted.Length % 2 == 1 ? sorted[sorted.Length / 2] : (sorted[(sorted.Length / 2) - 1] + sorted[sorted.Length / 2]) / 2;
    }
}
