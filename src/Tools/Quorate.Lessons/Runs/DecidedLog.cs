namespace Quorate.Lessons.Runs;

/// <summary>Remembers how each position was first decided, and finds members that decide it differently: the harm that users would see.</summary>
internal sealed class DecidedLog(Cluster cluster)
{
    public const string Invariant = "DecidedOnce";

    private readonly SortedDictionary<long, LogCell> _first = [];
    private readonly HashSet<(string Member, long Index)> _reported = [];

    public LogCell[] Latest => [.. _first.Values.TakeLast(RunLimits.ShownCells)];

    /// <summary>Records a member's decided cells, and returns its log with the conflicting ones marked.</summary>
    public LogCell[] Compare(string member, LogCell[] log) => Array.ConvertAll(log, cell => Compare(member, cell));

    private LogCell Compare(string member, LogCell cell)
    {
        if (cell.State is not (CellState.Committed or CellState.Aborted))
            return cell;
        if (_first.TryAdd(cell.Index, cell) && !cell.Value.StartsWith('@'))
            cluster.Report(cell.State == CellState.Aborted ? "aborted" : "decided", Tone.Ok, member, cell.Value, cell.Index);
        var first = _first[cell.Index];
        if (OutcomeOf(first) == OutcomeOf(cell))
            return cell;
        if (_reported.Add((member, cell.Index)))
            ReportConflict(member, cell, first);
        cluster.Violate(Invariant, "");
        return cell with { State = CellState.Conflict, Value = OutcomeOf(cell) };
    }

    private void ReportConflict(string member, LogCell cell, LogCell first)
    {
        if (cell.State == first.State)
            cluster.Report("conflict", Tone.Error, member, cell.Value, cell.Index, first.Value);
        else
            cluster.Report(cell.State == CellState.Aborted ? "abortsCommitted" : "commitsAborted", Tone.Error, member, cell.Value);
    }

    private static string OutcomeOf(LogCell cell) => cell.State == CellState.Aborted ? "@abort" : cell.Value;
}
