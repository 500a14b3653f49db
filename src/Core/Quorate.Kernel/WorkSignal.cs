namespace Quorate.Kernel;

/// <summary>
/// Tells a scheduler that one of its items may have work. The scheduler keeps the times at which it next visits its items in one array,
/// so that it can skip idle items without touching their memory. A signal that no scheduler has attached does nothing.
/// </summary>
internal sealed class WorkSignal
{
    /// <summary>The visiting time of an item whose signal was raised.</summary>
    public const long Raised = long.MinValue;

    private long[]? _visitAt;
    private int _index;

    public void Attach(long[] visitAt, int index)
    {
        _visitAt = visitAt;
        _index = index;
    }

    public void Raise()
    {
        if (_visitAt is not null)
            _visitAt[_index] = Raised;
    }
}
