using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench client</c>.</summary>
internal static class ClientCommand
{
    public static Command Create()
    {
        var dev = Flag.Switch("--dev", "Start three temporary members on free ports");
        var servers = new ServersOption();
        var group = Flag.WithDefault("--group", "NAME", "default", "Group to use; each client gets its own map in it");
        var clients = Flag.WithDefault("--clients", "N", 30, "Number of clients");
        var callers = Flag.WithDefault("--callers", "N", 16, "Concurrent callers per client");
        var seconds = Flag.Seconds("--seconds", 5, "Duration of each measurement");
        var writesOnly = Flag.Switch("--writes-only", "Measure only the two write rates");
        var json = Flag.Switch("--json", "Print one line of JSON instead of a table");
        var command = new Command(
            "client",
            "Benchmark maps, locks and follows through Quorate.Client. Also measures the ZooKeeper protocol for comparison."
        )
        {
            dev,
            servers,
            group,
            clients,
            callers,
            seconds,
            writesOnly,
            json,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                int count = parsed.GetValue(clients);
                int each = parsed.GetValue(callers);
                double length = parsed.GetPositive(seconds);
                if (count < 2 || each < 1)
                    throw new CommandException("--clients and --callers: at least 2 clients with 1 caller each are needed");
                await using var members = parsed.GetValue(dev) ? new LocalBenchCluster("raft") : null;
                try
                {
                    var (at, tls) = members is null ? servers.Parse(parsed) : new ClusterAddresses([.. members.Servers], null);
                    if (members is not null)
                        await Failover.WaitUntilAllServeAsync(at, 0, cancelled);
                    bool asJson = parsed.GetValue(json);
                    Action<string> report = asJson ? _ => { } : what => Console.Error.WriteLine("measured: " + what);
                    var bench = new ClientBench(at, parsed.GetValue(group)!, count, each, length, report, tls);
                    var metrics = await bench.RunAsync(parsed.GetValue(writesOnly), cancelled);
                    if (asJson)
                        Console.WriteLine(JsonSerializer.Serialize(metrics.ToDictionary(f => f.What, f => Math.Round(f.Value, 1))));
                    else
                    {
                        foreach (var f in metrics)
                            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{f.What, -50} {f.Value, 12:#,0.#} {f.Unit}"));
                    }
                    return 0;
                }
                catch (Exception error) when (error is SocketException or IOException or QuorateException)
                {
                    throw new CommandException($"the load failed: {error.Message}", 1);
                }
            })
        );
        return command;
    }
}
