namespace Quorate.Transport.Sockets;

/// <summary>The cost of one turn of the event loop. Times are in microseconds.</summary>
/// <param name="Work">The units that the turn has spent from its <see cref="TurnMeter"/>.</param>
/// <param name="PauseMicros">The time for which garbage collections paused the process during the turn.</param>
/// <param name="Part">The phase that lasted longest.</param>
internal readonly record struct TurnCost(long EndedAt, long CpuMicros, long Work, long PauseMicros, TurnPart Part);

/// <summary>
/// Keeps each recent turn that used more processor time than all later ones. The first of them that ended after any given time is
/// therefore the busiest turn since that time.
/// </summary>
internal sealed class BusiestTurns
{
    /// <summary>The time for which a turn is kept. It also bounds their number, because each lasts for milliseconds.</summary>
    public const long KeptMicros = 300_000_000;

    private readonly List<TurnCost> _turns = [];
    private TurnCost[]? _copy;

    public void Add(TurnCost turn)
    {
        while (_turns.Count > 0 && _turns[^1].CpuMicros <= turn.CpuMicros)
            _turns.RemoveAt(_turns.Count - 1);
        while (_turns.Count > 0 && turn.EndedAt - _turns[0].EndedAt > KeptMicros)
            _turns.RemoveAt(0);
        _turns.Add(turn);
        _copy = null;
    }

    /// <summary>Returns the turns in an array that other threads may read.</summary>
    public TurnCost[] Copy() => _copy ??= [.. _turns];

    /// <summary>Finds the busiest turn in a copy that ended at or after a time. It has no cost if there is none.</summary>
    public static TurnCost Since(TurnCost[] copy, long micros) => Array.Find(copy, turn => turn.EndedAt >= micros);
}
