using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>
/// Models a counter. An increment returns Output 1 and the new count in Output2; a read returns the count in Output2. The operation kinds
/// are those of <see cref="VersionedModel"/>.
/// </summary>
internal sealed class CounterModel : ISequentialModel
{
    public (long A, long B) Initial => default;

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        next = state;
        if (operation.Kind == VersionedModel.Write)
            next = (state.A + 1, 0);
        return operation.Unknown || operation.Output2 == next.A;
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history) => unknown.Kind == VersionedModel.Read;
}
