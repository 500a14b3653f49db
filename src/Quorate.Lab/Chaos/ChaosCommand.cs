using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;
using Quorate.Lab.Chaos.Members;
using Quorate.Runtime;

namespace Quorate.Lab.Chaos;

/// <summary>
/// Implements <c>quorate chaos</c>, which injects faults into real member processes under load and validates the clients' histories with
/// the simulator's checkers. See docs/simulator.md.
/// </summary>
internal static class ChaosCommand
{
    public static Command Create()
    {
        var seconds = new Option<double?>("--seconds")
        {
            Description = "Duration of fault injection; default: 60 unless --kills is given", HelpName = "S",
            CustomParser = DurationOption.OptionalSeconds,
        };
        var kills = new Option<int?>("--kills") { Description = "Maximum number of kills and pauses", HelpName = "N" };
        var nodes = new Option<int?>("--nodes")
        {
            Description = "Number of members: 3 or 5, or 4 or 7 with pbft; default: the smaller number", HelpName = "3|5",
        };
        var seed = new Option<ulong?>("--seed")
        {
            Description = "Seed for faults and requests; timing is not reproducible. Default: random, and printed", HelpName = "N",
        };
        var clients = new Option<int>("--clients") { Description = "Number of clients", DefaultValueFactory = _ => 9, HelpName = "N" };
        var against = new Option<string?>("--against")
        {
            Description = "Repeat the run against Debian's ZooKeeper and compare the results", HelpName = "zookeeper",
        };
        var directory = new Option<string?>("--data")
        {
            Description = "Directory for data and logs, kept after a violation; default: a temporary directory", HelpName = "DIR",
        };
        var keep = new Option<bool>("--keep") { Description = "Keep the data and logs even if the run passes" };
        var protocol = new Option<string>("--protocol")
        {
            Description = "Consensus protocol", DefaultValueFactory = _ => "raft", HelpName = string.Join('|', GroupProtocol.Names),
        };
        var command = new Command("chaos", "Inject faults into a real local cluster under load. Kills, pauses and isolates members and "
            + "fills their disks, checks all guarantees, and measures failover times.")
            { seconds, kills, nodes, protocol, seed, clients, against, directory, keep };
        command.SetAction(parsed =>
        {
            CommandException.ThrowIfNotAllowed(GroupProtocol.Names, "--protocol", parsed.GetValue(protocol)!);
            int min = GroupProtocol.Find(parsed.GetValue(protocol)!, new AgreementOptions())!.MinMembersForOneFault, more = (2 * min) - 1; // that bear two
            int count = parsed.GetValue(nodes) ?? min;
            if (count != min && count != more) throw new CommandException(string.Create(CultureInfo.InvariantCulture, $"--nodes: must be {min} or {more}"));
            if (parsed.GetValue(kills) is < 1) throw new CommandException("--kills: must be more than 0");
            if (parsed.GetValue(seconds) is <= 0) throw new CommandException("--seconds: must be more than 0");
            if (parsed.GetValue(clients) is < 1 or > 200) throw new CommandException("--clients: must be from 1 to 200");
            if (parsed.GetValue(against) is { } other && other != "zookeeper") throw new CommandException($"--against: '{other}' is not allowed; it must be zookeeper");
            if (parsed.GetValue(against) is not null && ZooKeeperEnsemble.Missing() is { } missing) throw new CommandException("--against zookeeper: " + missing);
            string place = parsed.GetValue(directory) is { } given ? Path.GetFullPath(given) : Directory.CreateTempSubdirectory("quorate-chaos-").FullName;
            if (Directory.Exists(place) && Directory.EnumerateFileSystemEntries(place).Any()) throw new CommandException($"--data: {place} is not empty");
            var options = new ChaosOptions
            {
                Nodes = count, Protocol = parsed.GetValue(protocol)!, Seed = parsed.GetValue(seed) ?? (ulong)Random.Shared.NextInt64(1_000_000), Clients = parsed.GetValue(clients), Directory = place,
                Kills = parsed.GetValue(kills) ?? int.MaxValue, Seconds = parsed.GetValue(seconds) ?? (parsed.GetValue(kills) is null ? 60 : double.MaxValue),
            };
            return Interrupt.Run(cancelled => Task.FromResult(OnOneThread(() => Run(options, parsed.GetValue(against) is not null, parsed.GetValue(keep), cancelled))));
        });
        return command;
    }

    private static int Run(ChaosOptions options, bool against, bool keep, CancellationToken cancelled)
    {
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"seed {options.Seed}, {options.Nodes} members, data in {options.Directory}"));
        var runs = new List<ChaosRun>();
        RunCluster(new QuorateEnsemble(options.Nodes, Path.Combine(options.Directory, "quorate"), options.Protocol));
        if (against && !cancelled.IsCancellationRequested) RunCluster(new ZooKeeperEnsemble(options.Nodes, Path.Combine(options.Directory, "zookeeper")));
        Report.Show(runs);
        foreach (var run in runs)
            foreach (var (promise, count, first) in run.Tally.Violations)
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                    $"{run.Ensemble.Name} violates {promise} ({count} times), seed {options.Seed}: {Shortened(first)}"));
        bool broken = runs[0].Tally.Violations.Count > 0;
        if (broken || keep) Console.WriteLine($"data and logs of every member are kept in {options.Directory}");
        else Directory.Delete(options.Directory, recursive: true);
        return broken ? 1 : 0;

        void RunCluster(Ensemble ensemble)
        {
            var run = new ChaosRun(ensemble, options, ShowProgress, cancelled);
            runs.Add(run);
            run.Run();
            ShowProgress("");
        }
    }

    /// <summary>A history that nothing explains has hundreds of lines.</summary>
    private static string Shortened(string text)
    {
        string[] lines = text.Split('\n');
        return lines.Length <= 12 ? text : string.Join('\n', lines.Take(10))
            + string.Create(CultureInfo.InvariantCulture, $"\n  and {lines.Length - 10} more lines");
    }

    private static long s_lastProgress;

    // On a terminal one line that changes; in a log a line now and then.
    private static void ShowProgress(string text)
    {
        if (!Console.IsErrorRedirected) Console.Error.Write("\r" + text.PadRight(100) + (text.Length == 0 ? "\r" : ""));
        else if (text.Length > 0 && (s_lastProgress == 0 || Stopwatch.GetElapsedTime(s_lastProgress).TotalSeconds >= 30))
        {
            s_lastProgress = Stopwatch.GetTimestamp();
            Console.Error.WriteLine(text);
        }
    }

    /// <summary>The members are children of the thread that started them (<see cref="MemberProcess"/>).</summary>
    private static int OnOneThread(Func<int> work)
    {
        int code = 0;
        Exception? thrown = null;
        var thread = new Thread(() =>
        {
            try
            {
                code = work();
            }
            catch (Exception error)
            {
                thrown = error; // thrown again where the command is run
            }
        }) { Name = "chaos" };
        thread.Start();
        thread.Join();
        if (thrown is not null) System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(thrown);
        return code;
    }
}
