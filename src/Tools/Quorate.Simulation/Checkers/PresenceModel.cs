namespace Quorate.Simulation.Checkers;

/// <summary>Models whether a node exists. A create succeeds only if it is absent, and a delete only if it is present.</summary>
internal sealed class PresenceModel : ISequentialModel
{
    /// <summary>Output is 1 if a create or delete succeeded or a read found the node, and 0 otherwise.</summary>
    public const int Look = 0,
        Create = 1,
        Delete = 2;

    public (long A, long B) Initial => default;

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        next = operation.Kind switch
        {
            Create => (1, 0),
            Delete => (0, 0),
            _ => state,
        };
        return operation.Unknown || operation.Output == (operation.Kind == Create ? 1 - state.A : state.A);
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history) => unknown.Kind == Look;
}
