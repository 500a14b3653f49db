namespace Quorate.Simulation.Typed;

/// <summary>The value of a row from this version on. A value of 0 means that the row does not exist.</summary>
internal readonly record struct RowState(long Version, long Value);

/// <summary>Every state of the rows, as reported by the first member to apply each change.</summary>
internal sealed class RowHistory
{
    private readonly List<RowState>[] _rows = [.. Enumerable.Range(0, DataRows.All).Select(static _ => new List<RowState> { default })];

    public RowState Last(int row) => _rows[row][^1];

    /// <summary>Returns all values of a row in order, starting with the initial 0.</summary>
    public List<long> ValuesOf(int row) => _rows[row].ConvertAll(static state => state.Value);

    /// <summary>Returns the state of a row at a version.</summary>
    public RowState At(int row, long version)
    {
        var states = _rows[row];
        int i = states.Count - 1;
        while (states[i].Version > version)
            i--;
        return states[i];
    }

    /// <summary>Returns the first state of a row after a version, or null if there is none yet.</summary>
    public RowState? After(int row, long version)
    {
        var states = _rows[row];
        int next = states.FindLastIndex(state => state.Version <= version) + 1;
        return next < states.Count ? states[next] : null;
    }

    /// <summary>Adds a state. Returns false if another member has already reported it.</summary>
    public bool Add(int row, in RowState state)
    {
        if (state.Version <= Last(row).Version)
            return false;
        _rows[row].Add(state);
        return true;
    }
}
