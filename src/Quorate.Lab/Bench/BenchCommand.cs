using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Quorate.Commands;
using Spectre.Console;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench</c>, a load generator for any ZooKeeper-compatible server.</summary>
internal static class BenchCommand
{
    private static readonly JsonSerializerOptions s_json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public static Command Create()
    {
        var mode = new Argument<string>("MODE")
        {
            Description = "Workload: set, get, create or mix, optionally followed by the node size, as in set100 or get1k",
                DefaultValueFactory = _ => "set100",
        };
        var servers = ServersOption.Create();
        var conns = new Option<int>("--conns")
        {
            Description = "Number of connections, spread over the servers", DefaultValueFactory = _ => 30, HelpName = "N",
        };
        var pipeline = new Option<int>("--pipeline")
        {
            Description = "Requests in flight per connection", DefaultValueFactory = _ => 16, HelpName = "N",
        };
        var seconds = new Option<double>("--seconds")
        {
            Description = "Duration of the measurement, after a 2-second warm-up", DefaultValueFactory = _ => 10, HelpName = "S",
            CustomParser = DurationOption.Seconds,
        };
        var size = new Option<int?>("--size") { Description = "Node size in bytes", HelpName = "BYTES" };
        var keys = new Option<int>("--keys") { Description = "Number of nodes", DefaultValueFactory = _ => 1000, HelpName = "N" };
        var reads = new Option<int>("--read-pct")
        {
            Description = "Percentage of reads in the mix workload", DefaultValueFactory = _ => 90, HelpName = "N",
        };
        var root = new Option<string>("--root")
        {
            Description = "Parent node of the test data; it is not deleted afterwards", DefaultValueFactory = _ => "/bench",
                HelpName = "PATH",
        };
        var direct = new Option<bool>("--direct")
        {
            Description = "Use direct pbft clients, which sign each request and send it to all members; one client per request in flight",
        };
        var keysFile = new Option<string?>("--keys-file")
        {
            Description = "Shared keys file of the cluster, for --direct", HelpName = "FILE",
        };
        var json = new Option<bool>("--json") { Description = "Print one line of JSON instead of a table" };
        var command = new Command("bench", "Benchmark a cluster. Works with any ZooKeeper-compatible server, and verifies every reply.")
            { mode, servers, conns, pipeline, seconds, size, keys, reads, root, direct, keysFile, json };
        var tls = new TlsFlags(command);
        command.Subcommands.Add(FailoverCommand.Create());
        command.Subcommands.Add(ProtocolsCommand.Create());
        command.Subcommands.Add(ClientCommand.Create());
        command.Subcommands.Add(GroupsBenchCommand.Create());
        command.Subcommands.Add(MemoryCommand.Create());
        command.Subcommands.Add(MembersBench.Create());
        command.Subcommands.Add(MessagesBench.Create());
        command.Subcommands.Add(PartitionBench.Create());
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            if (LoadOptions.Parse(parsed.GetValue(mode)!) is not var (kind, bytes))
                throw new CommandException($"unknown mode '{parsed.GetValue(mode)}'; it must be set, get, create or mix, optionally "
                    + $"followed by the node size");
            var options = new LoadOptions
            {
                Servers = ParseServers(parsed.GetValue(servers)!), Tls = tls.Of(parsed), Mode = kind, Size = parsed.GetValue(size) ?? bytes ?? 100, Connections = Positive(conns, parsed), Pipeline = Positive(pipeline, parsed),
                Keys = Positive(keys, parsed), ReadPercent = parsed.GetValue(reads), Seconds = parsed.GetValue(seconds), Root = parsed.GetValue(root)!,
            };
            if (options.Seconds <= 0) throw new CommandException("--seconds: must be more than 0");
            if (!options.Root.StartsWith('/') || options.Root.Length is < 2 or > 200) throw new CommandException("--root: must be a path like /bench");
            var result = parsed.GetValue(direct) ? MeasureDirect(options, parsed.GetValue(keysFile), cancelled) : await MeasureAsync(options, cancelled).ConfigureAwait(false);
            if (parsed.GetValue(json)) Console.WriteLine(JsonSerializer.Serialize(result, s_json));
            else Show(result);
            return result.Clean ? 0 : 1;
        }));
        return command;
    }

    public static IReadOnlyList<Address> ParseServers(string text) =>
        [.. text.Split(',').Select(part => Address.Parse(part.Trim(), out string reason) ?? throw new CommandException($"--servers: '{part}': {reason}"))];

    private static int Positive(Option<int> option, ParseResult parsed) => parsed.GetValue(option) is var value && value > 0 ? value : throw new CommandException($"{option.Name}: must be more than 0");

    private static async Task<LoadResult> MeasureAsync(LoadOptions options, CancellationToken cancelled)
    {
        var load = new Load(options);
        try
        {
            load.Prepare();
            load.Open();
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            throw new CommandException($"{string.Join(',', options.Servers)}: {error.Message}", 1);
        }
        bool shown = !Console.IsErrorRedirected;
        var result = await load.MeasureAsync(shown ? (elapsed, done) => Console.Error.Write(string.Create(CultureInfo.InvariantCulture, $"\r{elapsed,5:0.0} of {options.Seconds:0.0} s  {done / elapsed,12:#,0} operations/s")) : null, cancelled).ConfigureAwait(false);
        if (shown) Console.Error.Write("\r" + new string(' ', 60) + "\r");
        return result;
    }

    private static LoadResult MeasureDirect(LoadOptions options, string? keysFile, CancellationToken cancelled)
    {
        if (options.Mode is not (LoadMode.Set or LoadMode.Get)) throw new CommandException("--direct: must be set or get");
        if (keysFile is null) throw new CommandException("--direct: requires --keys-file to authenticate the members");
        try
        {
            var group = KeysFile.Parse(File.ReadAllText(keysFile), "pbft", out string reason) ?? throw new CommandException($"{keysFile}: {reason}");
            using var load = new DirectLoad(options, group);
            return load.Measure(cancelled);
        }
        catch (Exception error) when (error is SocketException or IOException or UnauthorizedAccessException)
        {
            throw new CommandException(error.Message, 1);
        }
    }

    private static void Show(LoadResult result)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("load", "operations/s", "p50", "p99", "p99.9", "max", "longest gap");
        table.AddRow(
            string.Create(CultureInfo.InvariantCulture, $"{result.Mode} {result.Size} B, {result.Conns} x {result.Pipeline}"),
            result.OpsPerS.ToString("#,0", CultureInfo.InvariantCulture), Micros(result.P50Us), Micros(result.P99Us), Micros(result.P999Us), Micros(result.MaxUs), Micros(result.LongestGapMs * 1000));
        AnsiConsole.Write(table);
        if (!result.Clean)
            Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"not clean: {result.Errors} errors (first "
                + $"{result.FirstError}), {result.LostConns} connections lost, violations: {result.OrderBreaches} of order, "
                + $"{result.ZxidBreaches} of zxid, {result.SizeBreaches} of size"));
    }

    private static string Micros(double micros) => micros >= 10_000
        ? string.Create(CultureInfo.InvariantCulture, $"{micros / 1000:0.0} ms")
        : string.Create(CultureInfo.InvariantCulture, $"{micros:0} us");
}
