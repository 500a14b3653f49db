namespace Quorate.Simulation.Checkers;

/// <summary>
/// An <see cref="EntryModel"/> whose entry must take the given values in order, starting after the first. A history that fits this model
/// also fits the general one, and the search need not try every order of concurrent writes. A history that does not fit proves nothing.
/// </summary>
internal sealed class OrderedEntryModel(IReadOnlyList<long> values) : ISequentialModel
{
    private readonly EntryModel _entry = new();

    public (long A, long B) Initial => default;

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        next = state;
        if (!_entry.Step((state.A, 0), operation, out var after))
            return false;
        if (after.A == state.A)
            return true;
        next = (after.A, state.B + 1);
        return next.B < values.Count && values[(int)next.B] == after.A;
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history) => false;

    public bool IsQuery(Operation operation) => _entry.IsQuery(operation);
}
