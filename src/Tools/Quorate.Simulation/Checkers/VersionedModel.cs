namespace Quorate.Simulation.Checkers;

/// <summary>
/// Models a versioned register, such as a znode under setData and getData. Each successful write increments the version, and a conditional
/// write succeeds only at the expected version.
/// </summary>
/// <param name="refusalsShowVersion">Whether a refused write returns the current version in Output2.</param>
internal sealed class VersionedModel(bool refusalsShowVersion = false) : ISequentialModel
{
    /// <summary>
    /// A read returns the value in Output and the version in Output2. A write takes the value in Input and the expected version (or -1) in
    /// Input2. Its Output is 1 with the new version in Output2, or 0 for a wrong version.
    /// </summary>
    public const int Read = 0,
        Write = 1;

    public (long A, long B) Initial => default;

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        next = state;
        if (operation.Kind == Read)
            return operation.Unknown || (operation.Output == state.A && operation.Output2 == state.B);
        bool fits = operation.Input2 < 0 || operation.Input2 == state.B;
        if (fits)
            next = (operation.Input, state.B + 1);
        if (operation.Unknown)
            return true;
        if (fits)
            return operation.Output == 1 && operation.Output2 == state.B + 1;
        return operation.Output == 0 && (!refusalsShowVersion || operation.Output2 == state.B);
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history) => unknown.Kind == Read;
}
