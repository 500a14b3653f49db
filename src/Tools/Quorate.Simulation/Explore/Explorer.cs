namespace Quorate.Simulation.Explore;

/// <summary>
/// The progress of a search: its depth, the distinct states seen, the steps taken, the steps skipped by <see cref="Reductions"/>, and the
/// states at the current depth.
/// </summary>
internal readonly record struct ExplorationProgress(int Depth, long States, long Steps, long LeftOut, long Frontier);

/// <summary>
/// The result of a search: whether it covered all states within the bounds, how far it got, and any violation with the shortest path to it.
/// </summary>
internal sealed record Exploration(ExplorationProgress Reached, bool Whole, string? Broken, string? Detail, IReadOnlyList<string> Trace);

/// <summary>
/// A model checker that visits every state of a small cluster of real cores, breadth first. States that differ only in member names are
/// merged, and obsolete responses are dropped. States are identified by 64-bit fingerprints; the collision probability among N states is
/// about N²/2⁶⁵.
/// </summary>
internal sealed class Explorer
{
    private readonly ExploreBounds _bounds;
    private readonly ExploredProtocol _protocol;
    private readonly ExploredStep _step;
    private readonly StateSet _seen = new();
    private readonly List<(int Parent, ExplorerAction Act)> _ways = []; // how each state was first reached
    private long _steps,
        _leftOut;

    public Explorer(ExploreBounds bounds)
    {
        _bounds = bounds;
        _protocol = ExploredProtocol.Of(bounds);
        _step = new ExploredStep(_protocol, bounds.Reductions);
    }

#if MUTANTS
    /// <summary>The bug that is planted in every core.</summary>
    public Mutant Mutant { get; init; }
#endif

    public Exploration Run(Action<ExplorationProgress>? onDepth = null, Func<bool>? stop = null)
    {
#if MUTANTS
        Mutants.Planted = Mutant;
#endif
        var level = new List<(ExploredState State, int Way)>();
        try
        {
            level.Add((_step.Begin(_bounds), -1));
        }
        catch (InvariantException broken)
        {
            return new Exploration(Reached(0, 0), false, broken.Name, broken.Message, []); // violated during setup
        }
        _seen.Add(_step.Fingerprint());
        for (int depth = 0; ; depth++)
        {
            onDepth?.Invoke(Reached(depth, level.Count));
            if (level.Count == 0 || depth == _bounds.Depth)
                return new Exploration(Reached(depth, level.Count), level.Count == 0, null, null, []);
            var next = new List<(ExploredState State, int Way)>();
            if (Expand(level, next, depth + 1, stop) is { } found)
                return found;
            level = next;
        }
    }

    private ExplorationProgress Reached(int depth, int frontier) => new(depth, _seen.Count, _steps, _leftOut, frontier);

    /// <summary>Takes every step from every state of one depth. Returns the result if the search ends here.</summary>
    private Exploration? Expand(
        List<(ExploredState State, int Way)> level,
        List<(ExploredState State, int Way)> next,
        int depth,
        Func<bool>? stop
    )
    {
        var acts = new List<ExplorerAction>();
        foreach (var (state, way) in level)
        {
            acts.Clear();
            state.AddActs(_protocol, acts);
            foreach (var action in acts)
            {
                ulong print;
                try
                {
                    if (!_step.Take(state, action, out print))
                    {
                        _leftOut++;
                        continue;
                    }
                }
                catch (InvariantException broken)
                {
                    _steps++;
                    return new Exploration(
                        Reached(depth, next.Count),
                        false,
                        broken.Name,
                        broken.Message,
                        ExploredPath.Describe(_protocol, _bounds, Acts(way, action))
                    );
                }
                _steps++;
                if (!_seen.Add(print))
                    continue;
                _ways.Add((way, action));
                next.Add((_step.Taken(), _ways.Count - 1));
            }
            if (_seen.Count >= _bounds.States || stop?.Invoke() == true)
                return new Exploration(Reached(depth, next.Count), false, null, null, []);
        }
        return null;
    }

    private List<ExplorerAction> Acts(int way, ExplorerAction last)
    {
        var acts = new List<ExplorerAction> { last };
        for (; way >= 0; way = _ways[way].Parent)
            acts.Add(_ways[way].Act);
        acts.Reverse();
        return acts;
    }
}
