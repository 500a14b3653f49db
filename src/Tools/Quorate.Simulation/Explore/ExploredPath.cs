using System.Globalization;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Writes and replays an explored path as text. The first line describes the cluster and each further line is one step in trace format.
/// Replay matches each line against the steps possible at that point.
/// </summary>
internal static class ExploredPath
{
    private const string First = "explore";

    /// <summary>Formats a path. It needs the protocol instance that found the path, because that numbers the Byzantine messages.</summary>
    internal static List<string> Describe(ExploredProtocol protocol, ExploreBounds bounds, List<ExplorerAction> acts)
    {
        var (step, state) = Begin(protocol, bounds);
        var lines = new List<string>();
        for (int i = 0; i < acts.Count; i++)
        {
            var possible = new List<ExplorerAction>();
            state.AddActs(protocol, possible);
            lines.Add(Line(protocol, state, possible, possible.IndexOf(acts[i])));
            if (i == acts.Count - 1)
                break;
            step.Take(state, acts[i], out _);
            state = step.Taken();
        }
        return lines;
    }

    /// <summary>Returns the file content that <see cref="Replay"/> accepts.</summary>
    public static string Write(ExploreBounds b, IReadOnlyList<string> trace) =>
        string.Join(
            '\n',
            [
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{First} protocol={b.Protocol} members={b.Members} proposals={b.Proposals} crashes={b.Crashes} timeouts={b.Timeouts} beats={b.Beats} doubles={b.Doubles} snapshots={b.Snapshots} reads={b.Reads} changes={b.Changes} transfers={b.Transfers} resets={b.Resets} led={(b.Led ? 1 : 0)}"
                ),
                .. trace,
                "",
            ]
        );

    /// <summary>Replays a path. The result is complete if no invariant is violated.</summary>
    /// <exception cref="FormatException">A line is invalid or describes an impossible step.</exception>
    public static Exploration Replay(string text, Action<string>? onStep = null)
    {
        string[] lines = text.Split('\n', StringSplitOptions.TrimEntries);
        var bounds = Read(lines[0]);
        var protocol = ExploredProtocol.Of(bounds);
        var (step, state) = Begin(protocol, bounds);
        var trace = new List<string>();
        for (int i = 1; i < lines.Length; i++)
        {
            if (lines[i].Length == 0 || lines[i][0] == '#')
                continue;
            var possible = new List<ExplorerAction>();
            state.AddActs(protocol, possible);
            int at = Enumerable.Range(0, possible.Count).FirstOrDefault(a => Line(protocol, state, possible, a) == lines[i], -1);
            if (at < 0)
                throw new FormatException($"line {i + 1}: this step is not possible at this point: {lines[i]}");
            trace.Add(lines[i]);
            onStep?.Invoke(lines[i]);
            try
            {
                step.Take(state, possible[at], out _);
            }
            catch (InvariantException broken)
            {
                return new Exploration(
                    new ExplorationProgress(trace.Count, trace.Count, trace.Count, 0, 0),
                    false,
                    broken.Name,
                    broken.Message,
                    trace
                );
            }
            state = step.Taken();
        }
        return new Exploration(new ExplorationProgress(trace.Count, trace.Count + 1, trace.Count, 0, 1), true, null, null, trace);
    }

    private static (ExploredStep Step, ExploredState State) Begin(ExploredProtocol protocol, ExploreBounds bounds)
    {
        var step = new ExploredStep(protocol, Reductions.None);
        return (step, step.Begin(bounds));
    }

    private static ExploreBounds Read(string line)
    {
        string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length == 0 || words[0] != First)
            throw new FormatException($"line 1: must begin with '{First}'");
        var bounds = new ExploreBounds();
        foreach (string word in words.AsSpan(1))
        {
            var parts = word.Split('=');
            if (parts is ["protocol", var name] && ExploredProtocol.Names.Contains(name))
                bounds = bounds with { Protocol = name };
            else if (
                parts is [var bound, var value]
                && int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int n)
                && n <= ExploreBounds.Most
                && With(bounds, bound, n) is { } changed
            )
                bounds = changed;
            else
                throw new FormatException($"line 1: '{word}' is an unknown setting or has an invalid value");
        }
        return bounds.Meaningless is not { } unsupported
            ? bounds
            : throw new FormatException($"line 1: '{unsupported}' does not apply to {bounds.Protocol}");
    }

    private static ExploreBounds? With(ExploreBounds b, string name, int n) =>
        name switch
        {
            "members" when n is > 0 and <= 5 => b with { Members = n },
            "proposals" => b with { Proposals = n },
            "crashes" => b with { Crashes = n },
            "timeouts" => b with { Timeouts = n },
            "beats" => b with { Beats = n },
            "doubles" => b with { Doubles = n },
            "snapshots" => b with { Snapshots = n },
            "reads" => b with { Reads = n },
            "changes" => b with { Changes = n },
            "transfers" => b with { Transfers = n },
            "resets" => b with { Resets = n },
            "led" => b with { Led = n == 1 },
            _ => null,
        };

    /// <summary>Formats a step. Different steps with the same text get a number.</summary>
    private static string Line(ExploredProtocol protocol, ExploredState state, List<ExplorerAction> possible, int at)
    {
        string line = Line(protocol, state, possible[at]);
        int before = 0;
        for (int i = 0; i < at; i++)
            if (possible[i].Kind == possible[at].Kind && Line(protocol, state, possible[i]) == line)
                before++;
        return before == 0 ? line : string.Create(CultureInfo.InvariantCulture, $"{line} [{before + 1}]");
    }

    private static string Line(ExploredProtocol protocol, ExploredState state, ExplorerAction action)
    {
        var node = state.Nodes[action.Member - 1];
        return action.Kind switch
        {
            StepKind.Deliver => $"deliver {Flying(protocol, state.Net[action.Of])}",
            StepKind.Double => $"double {Flying(protocol, state.Net[action.Of])}",
            StepKind.Sync => $"durable {node.Id}: {Write(node.Pending[0])}",
            StepKind.Snapshot => $"snapshot {node.Id}: begins at {node.Applied}",
            StepKind.Store => $"stored {node.Id}: the snapshot at {node.Making!.Identity.Index}",
            StepKind.Crash => $"crash {node.Id} with {action.Of} of {node.Pending.Length} writes, and start",
            _ => protocol.Describe(node, action),
        };
    }

    private static string Flying(ExploredProtocol protocol, InFlightMessage f) => $"{f.From} to {f.To}: {protocol.Describe(f.Message)}";

    private static string Write(ExploredWrite w) =>
        w.Kind switch
        {
            PersistKind.Promise => $"term {w.Promise.Term}, vote n{w.Promise.Vote}",
            PersistKind.LogBegin => $"the log begins behind {w.First}",
            PersistKind.Switch => $"the switch to the snapshot at {w.Snap!.Identity.Index}{(w.KeepTail ? ", the tail kept" : "")}",
            PersistKind.Stamp => $"entries from {w.First} to {w.Last} stamped",
            _ => $"entries from {w.First}, {w.Entries.Length} of them",
        };
}
