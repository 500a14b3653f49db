using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;
using Quorate.Simulation.Explore;

namespace Quorate.Lab.Sim;

/// <summary>`quorate explore`: every interleaving of a small world of the very cores that serve.</summary>
internal static class ExploreCommand
{
    private static readonly Dictionary<string, Reductions> s_reductions = new() { ["all"] = Reductions.All, ["order"] = Reductions.Order, ["none"] = Reductions.None };

    private sealed class Options
    {
        public readonly Option<string> Protocol = new("--protocol") { Description = "whose core", DefaultValueFactory = _ => "raft", HelpName = string.Join('|', ExploreBounds.Protocols) };
        public readonly Option<int> Members = Number("--members", "voters, 1 to 5; of pbft 4 unless told otherwise, and one of them lies", 3);
        public readonly Option<int> Proposals = Number("--proposals", "commands proposed in all", 1);
        public readonly Option<int> Crashes = Number("--crashes", "crashes in all, each followed by a start", 0);
        public readonly Option<int> Timeouts = Number("--timeouts", "election time-outs in all; of pbft 0 unless told otherwise: a primary that lies is left without any", 1);
        public readonly Option<int> Beats = Number("--beats", "beats of leaders in all", 0);
        public readonly Option<int> Doubles = Number("--doubles", "deliveries in all that leave their message on its way", 0);
        public readonly Option<int> Snapshots = Number("--snapshots", "snapshots begun in all", 0);
        public readonly Option<int> Reads = Number("--reads", "linearizable reads in all, at any member", 0);
        public readonly Option<int> Changes = Number("--changes", "changes of the membership in all; with any, one more member stands by", 0);
        public readonly Option<int> Transfers = Number("--transfers", "transfers of leadership in all", 0);
        public readonly Option<int> Resets = Number("--resets", "resets of a link in all, each seen by one end", 0);
        public readonly Option<bool> Led = new("--led") { Description = "begins where member 1 leads its first term, and everybody knows that it is open" };
        public readonly Option<int> Depth = Number("--depth", "steps from the begin", 1000);
        public readonly Option<long> States = new("--states") { Description = "stops when so many states are known", DefaultValueFactory = _ => 20_000_000, HelpName = "N" };
        public readonly Option<string> Reduction = new("--reduction") { Description = "what is left out because something else shows the same: order (of two neighbouring steps that commute one order), all (steps that change nothing, too), none", DefaultValueFactory = _ => "all", HelpName = "all|order|none" };
        public readonly Option<string?> File = new("--file") { Description = "writes the shortest way to a broken promise here, for --replay", HelpName = "FILE" };
        public readonly Option<string?> Replay = new("--replay") { Description = "plays such a file against the core, and searches nothing", HelpName = "FILE" };

        private static Option<int> Number(string name, string description, int value) => new(name) { Description = description, DefaultValueFactory = _ => value, HelpName = "N" };
    }

    public static Command Make()
    {
        var o = new Options();
        var command = new Command("explore", "Searches every order of deliveries, losses, disk completions, crashes and timers of a small world, breadth first, and checks every promise in each state.")
        {
            o.Protocol, o.Members, o.Proposals, o.Crashes, o.Timeouts, o.Beats, o.Doubles, o.Snapshots, o.Reads, o.Changes, o.Transfers, o.Resets, o.Led, o.Depth, o.States, o.Reduction, o.File, o.Replay,
        };
        command.SetAction(parsed => Interrupt.Run(cancelled =>
        {
            if (parsed.GetValue(o.Replay) is { } file) return Task.FromResult(Replay(file));
            return Task.FromResult(Run(Bounds(o, parsed), parsed.GetValue(o.File), cancelled));
        }));
        return command;
    }

    private static ExploreBounds Bounds(Options o, ParseResult parsed)
    {
        string protocol = parsed.GetValue(o.Protocol)!, reduction = parsed.GetValue(o.Reduction)!;
        if (!ExploreBounds.Protocols.Contains(protocol)) throw new CommandException($"--protocol: '{protocol}' is not allowed; it must be one of {string.Join(", ", ExploreBounds.Protocols)}");
        if (!s_reductions.TryGetValue(reduction, out var reductions)) throw new CommandException($"--reduction: '{reduction}' is not allowed; it must be one of all, order, none");
        int Within(Option<int> option, int from, int to) => parsed.GetValue(option) is var n && n >= from && n <= to ? n : throw new CommandException($"{option.Name}: '{n.ToString(CultureInfo.InvariantCulture)}' is not allowed; it must be a number from {from.ToString(CultureInfo.InvariantCulture)} to {to.ToString(CultureInfo.InvariantCulture)}");
        int UpTo(Option<int> option) => Within(option, 0, ExploreBounds.Most);
        bool IsOpen(Option<int> option) => protocol == "pbft" && parsed.GetResult(option) is not { Implicit: false };
        var bounds = new ExploreBounds
        {
            Protocol = protocol, Members = IsOpen(o.Members) ? 4 : Within(o.Members, 1, 5), Proposals = UpTo(o.Proposals), Crashes = UpTo(o.Crashes), Timeouts = IsOpen(o.Timeouts) ? 0 : UpTo(o.Timeouts), Beats = UpTo(o.Beats), Doubles = UpTo(o.Doubles),
            Snapshots = UpTo(o.Snapshots), Reads = UpTo(o.Reads), Changes = UpTo(o.Changes), Transfers = UpTo(o.Transfers), Resets = UpTo(o.Resets), Led = parsed.GetValue(o.Led), Depth = Within(o.Depth, 1, 1_000_000), Reductions = reductions,
            States = parsed.GetValue(o.States) is var most and > 0 ? most : throw new CommandException("--states: must be more than 0"),
        };
        return bounds.Meaningless is not { } nothing ? bounds : throw new CommandException($"--{nothing}: means nothing to {protocol}");
    }

    private static int Run(ExploreBounds bounds, string? file, CancellationToken cancelled)
    {
        long start = Stopwatch.GetTimestamp();
        Console.WriteLine($"{"depth",6} {"states",14} {"steps",14} {"left out",14} {"of this depth",14} {"states/s",10} {"MB",7}");
        var found = new Explorer(bounds).Run(e => Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{e.Depth,6} {e.States,14:#,0} {e.Steps,14:#,0} {e.LeftOut,14:#,0} {e.Frontier,14:#,0} {e.States / Seconds(),10:#,0} {GC.GetTotalMemory(false) >> 20,7:#,0}")), () => cancelled.IsCancellationRequested);
        double Seconds() => Math.Max(Stopwatch.GetElapsedTime(start).TotalSeconds, 0.001);
        var r = found.Reached;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{r.States:#,0} states, {r.Steps:#,0} steps, depth {r.Depth}, {r.States / Seconds():#,0} states a second in {Seconds():0.0} s: {(found.Detail is { } broken ? broken : cancelled.IsCancellationRequested ? "stopped when asked; no promise breaks so far" : found.Whole ? "nothing is left within these bounds, and no promise breaks" : "stopped at a bound; no promise breaks so far")}"));
        for (int i = 0; i < found.Trace.Count; i++) Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{i + 1,4}  {found.Trace[i]}"));
        if (found.Broken is null) return 0;
        if (file is not null) Write(file, ExploredWay.Write(bounds, found.Trace));
        return 1;
    }

    private static void Write(string file, string text)
    {
        try
        {
            File.WriteAllText(file, text);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"--file: {e.Message}");
        }
        Console.WriteLine($"written to {file}; again: quorate explore --replay {file}");
    }

    private static int Replay(string file)
    {
        try
        {
            int steps = 0;
            var played = ExploredWay.Play(File.ReadAllText(file), line => Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{++steps,4}  {line}")));
            Console.WriteLine(played.Detail ?? "no promise breaks on this way");
            return played.Broken is null ? 0 : 1;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new CommandException($"--replay: {file}: {e.Message}");
        }
    }
}
