namespace Quorate.Simulation.Shrink;

/// <summary>The result of shrinking a failing run.</summary>
/// <param name="Scenario">The smallest scenario found that violates the same invariant.</param>
/// <param name="Tries">The number of simulations that were run.</param>
/// <param name="Whole">False if the search was stopped while further reductions were possible.</param>
internal sealed record ShrinkResult(SeededScenario Scenario, SimOutcome Outcome, WorldSize Before, WorldSize After, int Tries, bool Whole);

/// <summary>
/// Shrinks a failing run while the same invariant still fails. It records the faults and client turns explicitly
/// (<see cref="WorldRecord"/>) and then removes parts of them (<see cref="DeltaDebugger"/>). A removal shifts the network's later random choices
/// and often hides the failure, so each candidate is tried with several salts.
/// </summary>
internal sealed class Shrinker
{
    private readonly ulong _seed;
    private readonly SimOptions _options;
    private readonly string _promise,
        _kind;
    private readonly Func<bool> _enough;
    private readonly Action<WorldSize, int>? _progress;
    private WorldScript _script = new() { Faults = [] };
    private SimOutcome _outcome;
    private long _faultMicros;
    private int _tries,
        _salts;

    private Shrinker(SimOutcome broken, SimOptions options, int tries, Func<bool> enough, Action<WorldSize, int>? progress)
    {
        _seed = broken.Seed;
        _options = options with { Line = null, Timeline = null, Record = null };
        _outcome = broken;
        _promise = broken.Broken ?? throw new ArgumentException("only a failed run can be shrunk", nameof(broken));
        _kind = KindOf(broken);
        _faultMicros = options.FaultMicros;
        _enough = () => _tries >= tries || enough();
        _progress = progress;
    }

    /// <summary>Shrinks a failing run. Returns null if the recorded script does not reproduce the failure.</summary>
    /// <param name="tries">The maximum number of simulations to run.</param>
    /// <param name="enough">Returns true to stop with the smallest run so far.</param>
    /// <param name="progress">Called after each reduction, with the number of simulations so far.</param>
    public static ShrinkResult? Shrink(
        SimOutcome broken,
        SimOptions options,
        int tries,
        Func<bool> enough,
        Action<WorldSize, int>? progress = null
    )
    {
        var shrinker = new Shrinker(broken, options, tries, enough, progress);
        return shrinker.MakeExplicit() ? shrinker.Run() : null;
    }

    private WorldSize Size => WorldSize.Of(_script, _outcome.SimulatedMicros);

    private bool MakeExplicit()
    {
        var record = new WorldRecord();
        _ = SimRun.Run(_seed, _options with { Record = record });
        _script = record.Script();
        return Shows(_script, _faultMicros);
    }

    private ShrinkResult Run()
    {
        var before = Size;
        WorldSize size;
        do
        {
            size = Size;
            LeaveOutFaults();
            LeaveOutClients();
            LeaveOutTurns();
            CalmTheNetwork();
            MakeItShorter();
            _salts = 3; // the first pass has removed everything that needs no other salt
        } while (!_enough() && (Size != size || _tries < 60));
        bool whole = !_enough();
        return new ShrinkResult(ToScenario(), _outcome, before, Size, _tries, whole);
    }

    private SeededScenario ToScenario() => new(_seed, _options with { FaultMicros = _faultMicros, Script = _script }, _promise);

    private void LeaveOutFaults() =>
        DeltaDebugger.Min([.. _script.Faults], rest => Shows(_script with { Faults = rest }, _faultMicros), _enough);

    private void LeaveOutClients() =>
        DeltaDebugger.Min(
            [.. _script.Clients!.Keys],
            rest => rest.Count > 0 && Shows(_script with { Clients = Only(rest) }, _faultMicros),
            _enough
        );

    private void LeaveOutTurns()
    {
        var all = new List<(int Client, int Turn)>();
        foreach (var (client, turns) in _script.Clients!)
        foreach (int turn in turns)
            all.Add((client, turn));
        all.Sort((a, b) => a.Turn != b.Turn ? a.Turn.CompareTo(b.Turn) : a.Client.CompareTo(b.Client));
        DeltaDebugger.Min(all, rest => Shows(_script with { Clients = Of(rest) }, _faultMicros), _enough);
    }

    private void CalmTheNetwork()
    {
        if (!_script.CalmNetwork && !_enough())
            Shows(_script with { CalmNetwork = true }, _faultMicros);
    }

    // Moves the faults closer together, or else starts the healing right after the last one.
    private void MakeItShorter()
    {
        foreach (double by in (double[])[0.25, 0.5, 0.75])
        {
            if (_enough())
                return;
            var closer = _script.Faults.Select(f => f with { Micros = (long)(f.Micros * by) }).ToList();
            if (Shows(_script with { Faults = closer }, Milli((long)(_faultMicros * by))))
                return;
        }
        foreach (long rest in (long[])[1_000, 50_000, 300_000])
        {
            long end = Milli((_script.Faults.Count == 0 ? 0 : _script.Faults[^1].Micros) + rest);
            if (_enough() || end >= _faultMicros)
                return;
            if (Shows(_script, end))
                return;
        }
    }

    private static long Milli(long micros) => Math.Max(1_000, (micros + 999) / 1_000 * 1_000);

    private SortedDictionary<int, SortedSet<int>> Only(List<int> clients)
    {
        var kept = new SortedDictionary<int, SortedSet<int>>();
        foreach (int client in clients)
            kept.Add(client, _script.Clients![client]);
        return kept;
    }

    // Keeps clients without turns, because LeaveOutClients removes those.
    private SortedDictionary<int, SortedSet<int>> Of(List<(int Client, int Turn)> turns)
    {
        var kept = new SortedDictionary<int, SortedSet<int>>();
        foreach (var (client, _) in _script.Clients!)
            kept.Add(client, []);
        foreach (var (client, turn) in turns)
            kept[client].Add(turn);
        return kept;
    }

    /// <summary>Returns whether a candidate violates the same invariant, and if so makes it the current run.</summary>
    private bool Shows(WorldScript script, long faultMicros)
    {
        for (ulong salt = 0; salt <= (ulong)_salts && (salt == 0 || !_enough()); salt++)
        {
            _tries++;
            var salted = script with { Salt = script.Salt + salt };
            var outcome = SimRun.Run(_seed, _options with { FaultMicros = faultMicros, Script = salted });
            if (outcome.Broken != _promise || KindOf(outcome) != _kind)
                continue;
            (_script, _faultMicros, _outcome) = (Tidy(salted, outcome), faultMicros, outcome);
            _progress?.Invoke(Size, _tries);
            return true;
        }
        return false;
    }

    // Removes the faults after the violation.
    private static WorldScript Tidy(WorldScript script, SimOutcome outcome) =>
        script with
        {
            Faults = [.. script.Faults.Where(f => f.Micros <= outcome.SimulatedMicros)],
        };

    // All exceptions are reported as NothingThrows, so their types distinguish them.
    private static string KindOf(SimOutcome outcome)
    {
        if (outcome.Broken != "NothingThrows")
            return "";
        int end = outcome.Detail.AsSpan().IndexOfAny(':', '\n');
        return end < 0 ? outcome.Detail : outcome.Detail[..end];
    }
}
