namespace Quorate.Simulation.Checkers;

/// <summary>
/// Models a map entry, with 0 for a missing entry. Every other value is written only once, so it also identifies its version.
/// </summary>
internal sealed class EntryModel : ISequentialModel
{
    /// <summary>
    /// A read returns the value in Output. A write takes the new value in Input (0 removes the entry) and its condition in Input2. Its
    /// Output is 1 on success, or 0 with the actual value in Output2.
    /// </summary>
    public const int Read = 0,
        Write = 1;

    /// <summary>Special conditions in Input2: no condition, or that the entry exists.</summary>
    public const long Whatever = -1,
        Something = -2;

    public (long A, long B) Initial => default;

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        next = state;
        if (operation.Kind == Read)
            return operation.Unknown || operation.Output == state.A;
        bool fits = operation.Input2 switch
        {
            Whatever => true,
            Something => state.A != 0,
            var expected => state.A == expected,
        };
        if (fits)
            next = (operation.Input, 0);
        return operation.Unknown || (fits ? operation.Output == 1 : operation.Output == 0 && operation.Output2 == state.A);
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history) =>
        unknown.Kind == Read || (unknown.Input != 0 && !history.Exists(o => Shows(o, unknown.Input)));

    public bool IsQuery(Operation operation) => !operation.Unknown && (operation.Kind == Read || operation.Output == 0);

    private static bool Shows(Operation o, long value) =>
        o.Kind == Read ? !o.Unknown && o.Output == value : o.Input2 == value || (!o.Unknown && o.Output == 0 && o.Output2 == value);
}
