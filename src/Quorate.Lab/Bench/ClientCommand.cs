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
        var dev = new Option<bool>("--dev") { Description = "Start three temporary members on free ports" };
        var servers = ServersOption.Create();
        var group = new Option<string>("--group")
        {
            Description = "Group to use; each client gets its own map in it", DefaultValueFactory = _ =>
                "default", HelpName = "NAME",
        };
        var clients = new Option<int>("--clients") { Description = "Number of clients", DefaultValueFactory = _ => 30, HelpName = "N" };
        var callers = new Option<int>("--callers")
        {
            Description = "Concurrent callers per client", DefaultValueFactory = _ => 16, HelpName = "N",
        };
        var seconds = new Option<double>("--seconds")
        {
            Description = "Duration of each measurement", DefaultValueFactory = _ => 5, HelpName = "S",
            CustomParser = DurationOption.Seconds,
        };
        var writesOnly = new Option<bool>("--writes-only") { Description = "Measure only the two write rates" };
        var json = new Option<bool>("--json") { Description = "Print one line of JSON instead of a table" };
        var command = new Command(
            "client", "Benchmark maps, locks and followers through Quorate.Client. Also measures the ZooKeeper protocol for comparison.")
        {
            dev, servers, group, clients, callers, seconds, writesOnly, json,
        };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            int count = parsed.GetValue(clients), each = parsed.GetValue(callers);
            double length = parsed.GetValue(seconds);
            if (count < 2 || each < 1) throw new CommandException("--clients and --callers: at least 2 clients with 1 caller are needed");
            if (!(length > 0)) throw new CommandException("--seconds: must be more than 0");
            var members = parsed.GetValue(dev) ? new LocalBenchCluster("raft") : null;
            try
            {
                var at = members?.Servers ?? BenchCommand.ParseServers(parsed.GetValue(servers)!);
                if (members is not null) await Failover.WaitUntilAllServeAsync(at, 0, cancelled).ConfigureAwait(false);
                bool asJson = parsed.GetValue(json);
                Action<string> say = asJson ? _ => { } : what => Console.Error.WriteLine("measured: " + what);
                var bench = new ClientBench(at, parsed.GetValue(group)!, count, each, length, say);
                var metrics = await bench.RunAsync(parsed.GetValue(writesOnly), cancelled).ConfigureAwait(false);
                if (asJson) Console.WriteLine(JsonSerializer.Serialize(metrics.ToDictionary(f => f.What, f => Math.Round(f.Value, 1))));
                else
                {
                    foreach (var f in metrics)
                        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{f.What,-50} {f.Value,12:#,0.#} {f.Unit}"));
                }
                return 0;
            }
            catch (Exception error) when (error is SocketException or IOException or QuorateException)
            {
                throw new CommandException($"the load failed: {error.Message}", 1);
            }
            finally
            {
                if (members is not null) await members.DisposeAsync().ConfigureAwait(false);
            }
        }));
        return command;
    }
}
