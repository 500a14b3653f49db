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
        var dev = Flag.Switch("--dev", "Start temporary members on free ports");
        var protocol = Flag.WithDefault("--protocol", string.Join('|', GroupProtocol.Names), "raft", "Consensus protocol, with --dev");
        var servers = new ServersOption();
        var pids = Flag.Optional<string?>("--pids", "FILE|PID,...", "Process IDs or PID files of the servers, in the order of --servers");
        var restart = Flag.Optional<string?>(
            "--restart",
            "COMMAND",
            "Shell command that restarts a killed server; {i} is replaced by the server's zero-based index"
        );
        var rounds = Flag.WithDefault("--rounds", "N", 20, "Number of times to kill the leader");
        var load = Flag.WithDefault("--conns", "N", 6, "Connections for a background load of 100-byte writes; 0 for none");
        var json = Flag.Switch("--json", "Print JSON instead of text");
        var command = new Command(
            "failover",
            "Measure failover time under load. Reports the time from kill -9 of the leader until a "
                + "surviving server acknowledges a write."
        )
        {
            dev,
            protocol,
            servers,
            pids,
            restart,
            rounds,
            load,
            json,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                int count = parsed.GetPositive(rounds);
                if (!parsed.GetValue(dev) && parsed.GetValue(pids) is null)
                    throw new CommandException("specify --pids or --dev to select the processes to kill");
                CommandException.ThrowIfNotAllowed(GroupProtocol.Names, "--protocol", parsed.GetValue(protocol)!);
                await using IBenchCluster cluster = parsed.GetValue(dev)
                    ? new LocalBenchCluster(parsed.GetValue(protocol)!)
                    : new ExternalBenchCluster(servers.Parse(parsed).Servers, parsed.GetValue(pids)!.Split(','), parsed.GetValue(restart));
                bool asJson = parsed.GetValue(json);
                var failover = new Failover(cluster, parsed.GetValue(load), asJson ? _ => { } : Console.WriteLine);
                var results = await failover.RunAsync(count, cancelled);
                if (results.Count == 0)
                    return 1;
                double median = LatencyTable.Median(results);
                Console.WriteLine(
                    asJson
                        ? JsonSerializer.Serialize(
                            new
                            {
                                median_ms = Math.Round(median, 1),
                                min_ms = Math.Round(results.Min(), 1),
                                max_ms = Math.Round(results.Max(), 1),
                                rounds_ms = results.Select(r => Math.Round(r, 1)),
                            }
                        )
                        : string.Create(
                            CultureInfo.InvariantCulture,
                            $"median {median:0.0} ms of {results.Count} kills, from {results.Min():0.0} to {results.Max():0.0} ms"
                        )
                );
                return results.Count == count ? 0 : 1;
            })
        );
        return command;
    }
}
