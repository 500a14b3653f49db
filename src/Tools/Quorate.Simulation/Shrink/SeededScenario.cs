using System.Globalization;
using System.Text;
using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Shrink;

/// <summary>
/// A seeded run as a scenario file, with the commands <c>world</c>, <c>client</c>, <c>at</c> and <c>expect</c> of Scenarios/README.md. The
/// seed determines everything that the file omits.
/// </summary>
/// <param name="Promise">The invariant that is expected to fail, or null if all must hold.</param>
internal sealed record SeededScenario(ulong Seed, SimOptions Options, string? Promise)
{
    /// <summary>The planted bug that the failure requires, or null. In a build without planted bugs, the run must then pass.</summary>
    public string? Mutant { get; init; }

    /// <summary>Returns whether a scenario file describes a seeded run.</summary>
    public static bool Is(string text) =>
        text.Split('\n').FirstOrDefault(l => l.Length > 0 && l[0] != '#')?.StartsWith("world ", StringComparison.Ordinal) == true;

    public string Write(string headline)
    {
        var script = Options.Script ?? throw new InvalidOperationException("a run without a script cannot be written as a scenario");
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"# {headline}\n");
        text.Append(
            CultureInfo.InvariantCulture,
            $"world {Options.World.ToString().ToLowerInvariant()} seed={Seed} faults={Duration(Options.FaultMicros)}"
        );
        if (Options.Protocol != "raft")
            text.Append(" protocol=").Append(Options.Protocol);
        if (script.CalmNetwork)
            text.Append(" network=calm");
        if (script.Salt != 0)
            text.Append(CultureInfo.InvariantCulture, $" salt={script.Salt}");
        text.Append('\n');
        foreach (var (client, turns) in script.Clients ?? [])
            text.Append(CultureInfo.InvariantCulture, $"client c{client} asks {(turns.Count == 0 ? "nothing" : Ranges(turns))}\n");
        foreach (var fault in script.Faults)
            text.Append(
                CultureInfo.InvariantCulture,
                $"at {fault.Micros / 1e6:0.000000} {string.Join(' ', fault.On.Prepend(fault.Name))} chance={fault.Random:x}\n"
            );
        text.Append(Promise is null ? "expect holds" : $"expect breach {Promise}");
        if (Mutant is not null)
            text.Append(" of ").Append(Mutant);
        return text.Append('\n').ToString();
    }

    public static SeededScenario Read(string text)
    {
        var options = new SimOptions();
        var faults = new List<ScriptedFault>();
        SortedDictionary<int, SortedSet<int>>? clients = null;
        ulong seed = 0,
            salt = 0;
        bool calm = false,
            expected = false;
        string? promise = null,
            mutant = null;
        foreach (string line in text.Split('\n'))
        {
            string command = line.TrimEnd();
            if (command.Length == 0 || command[0] is '#' or ' ')
                continue;
            var tokens = new CommandTokens(command);
            switch (tokens.Next())
            {
                case "world":
                    if (!Enum.TryParse<WorldKind>(tokens.Next("a world"), ignoreCase: true, out var kind))
                        throw new ScenarioException($"unknown kind of world: {command}");
                    seed = Number(
                        tokens.Setting("seed") ?? throw new ScenarioException($"seed= is missing: {command}"),
                        NumberStyles.None,
                        command
                    );
                    options = options with
                    {
                        World = kind,
                        FaultMicros = CommandTokens.MicrosOf(
                            tokens.Setting("faults") ?? throw new ScenarioException($"faults= is missing: {command}")
                        ),
                    };
                    if (tokens.Setting("protocol") is { } protocol)
                    {
                        if (!Core.ProtocolUnderTest.Names.Contains(protocol) && !(protocol == "pbft" && kind == WorldKind.Served))
                            throw new ScenarioException($"this world does not support protocol '{protocol}': {command}");
                        options = options with { Protocol = protocol };
                    }
                    calm = tokens.Setting("network") switch
                    {
                        null => false,
                        "calm" => true,
                        _ => throw new ScenarioException($"the only valid value of network= is 'calm': {command}"),
                    };
                    salt = tokens.Setting("salt") is { } said ? Number(said, NumberStyles.None, command) : 0;
                    break;
                case "client":
                    (clients ??= []).Add(
                        (int)Number(tokens.Next("a client").TrimStart('c'), NumberStyles.None, command),
                        Turns(tokens, command)
                    );
                    break;
                case "at":
                    faults.Add(Fault(tokens, command));
                    break;
                case "expect":
                    expected = true;
                    if (tokens.Take("breach"))
                        promise = tokens.Next("a promise");
                    else if (!tokens.Take("holds"))
                        throw new ScenarioException($"'expect' must be followed by 'breach' or 'holds': {command}");
                    if (tokens.Take("of"))
                        mutant = tokens.Next("a planted bug");
                    break;
                default:
                    throw new ScenarioException($"unknown command; a seeded scenario accepts world, client, at and expect: {command}");
            }
            tokens.End();
        }
        if (!expected)
            throw new ScenarioException("the scenario has no 'expect' line");
        faults.Sort((a, b) => a.Micros.CompareTo(b.Micros));
        return new SeededScenario(
            seed,
            options with
            {
                Script = new WorldScript
                {
                    Faults = faults,
                    Clients = clients,
                    CalmNetwork = calm,
                    Salt = salt,
                },
            },
            promise
        )
        {
            Mutant = mutant,
        };
    }

    /// <summary>Runs the scenario. Returns null if the outcome is as expected, and otherwise describes the difference.</summary>
    public string? Run(Action<string>? trace, out SimOutcome outcome)
    {
        var options = Options with { Line = trace };
        string? promise = Promise;
#if MUTANTS
        if (Mutant is not null)
        {
            if (!Enum.TryParse<Mutant>(Mutant, out var planted))
                throw new ScenarioException($"there is no planted bug named '{Mutant}'");
            options = options with { Mutant = planted };
        }
#else
        if (Mutant is not null)
            promise = null; // the bug is not in this build
#endif
        outcome = SimRun.Run(Seed, options);
        if (outcome.Broken == promise)
            return null;
        if (outcome.Broken is null)
            return $"expected a violation of {promise}, but the run passed";
        return promise is null ? outcome.Detail : $"expected a violation of {promise}, but got {outcome.Detail}";
    }

    private static ScriptedFault Fault(CommandTokens tokens, string command)
    {
        string at = tokens.Next("a time");
        if (!decimal.TryParse(at, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal seconds))
            throw new ScenarioException($"'{at}' is not a time in seconds: {command}");
        string name = tokens.Next("a fault");
        return new ScriptedFault(
            (long)(seconds * 1_000_000),
            name,
            tokens.Rest(),
            tokens.Setting("chance") is { } chance ? Number(chance, NumberStyles.AllowHexSpecifier, command) : 0
        );
    }

    private static SortedSet<int> Turns(CommandTokens tokens, string command)
    {
        if (!tokens.Take("asks"))
            throw new ScenarioException($"the client must be followed by 'asks' and either its turns or 'nothing': {command}");
        var turns = new SortedSet<int>();
        if (tokens.Take("nothing"))
            return turns;
        foreach (string range in tokens.Rest())
        {
            string[] ends = range.Split('-');
            int from = (int)Number(ends[0], NumberStyles.None, command),
                to = (int)Number(ends[^1], NumberStyles.None, command);
            for (int turn = from; turn <= to; turn++)
                turns.Add(turn);
        }
        return turns;
    }

    private static ulong Number(string text, NumberStyles style, string command) =>
        ulong.TryParse(text, style, CultureInfo.InvariantCulture, out ulong number)
            ? number
            : throw new ScenarioException($"'{text}' is not a number: {command}");

    private static string Duration(long micros) =>
        micros % 1_000 == 0
            ? string.Create(CultureInfo.InvariantCulture, $"{micros / 1_000}ms")
            : string.Create(CultureInfo.InvariantCulture, $"{micros}us");

    private static string Ranges(SortedSet<int> turns)
    {
        var parts = new List<string>();
        int from = -1,
            to = -2;
        foreach (int turn in turns)
        {
            if (turn != to + 1)
            {
                Close();
                from = turn;
            }
            to = turn;
        }
        Close();
        return string.Join(' ', parts);

        void Close()
        {
            if (from >= 0)
                parts.Add(
                    from == to ? from.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{from}-{to}")
                );
        }
    }
}
