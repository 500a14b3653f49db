using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>
/// Models a small FIFO queue for <see cref="Linearizability"/>. It holds at most 15 values from 1 to 15, so its state fits in two numbers.
/// </summary>
internal sealed class QueueModel : ISequentialModel
{
    /// <summary>For Take, Output is the value, or 0 if the queue is empty. For Put, Input is the value.</summary>
    public const int Take = 0,
        Put = 1;

    public (long A, long B) Initial => default;

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        // A holds the values, with the oldest in the lowest four bits. B is their count.
        next = state;
        if (operation.Kind == Put)
        {
            next = (state.A | operation.Input << (int)(4 * state.B), state.B + 1);
            return true;
        }
        if (state.B > 0)
            next = (state.A >> 4, state.B - 1);
        return operation.Unknown || operation.Output == (state.A & 15);
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history)
    {
        if (unknown.Kind == Take)
            return true;
        foreach (var o in history)
            if (o.Kind == Take && !o.Unknown && o.Output == unknown.Input)
                return false;
        return true;
    }
}
