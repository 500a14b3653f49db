using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Cas;

/// <summary>
/// Models a register whose versions the service assigns. The state is (value, version), or (0, 0) if the register does not exist. Each
/// value is written only once, so it identifies its version. An unanswered write takes the version with which its value was observed; if it
/// was never observed, no request can name its version (<see cref="LearnVersions"/>). For a write, Input is the value. For a write or
/// delete, Input2 is the expected version or -1. On success, Output is 1 and Output2 is the new version. For a read or a failed change,
/// Output is (-value - 1) and Output2 is the current version.
/// </summary>
internal sealed class RegisterVersionModel : ISequentialModel
{
    public const int Read = 0,
        Write = 1,
        Delete = 2;
    private const long NeverObserved = -1;

    public (long A, long B) Initial => default;

    public static long Saw(long value) => -value - 1;

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        next = state;
        bool sawThis = operation.Output == Saw(state.A) && operation.Output2 == state.B;
        if (operation.Kind == Read)
            return operation.Unknown || sawThis;
        bool fits = operation.Input2 < 0 || operation.Input2 == state.B;
        if (operation.Kind == Delete)
            fits &= state.B != 0;
        if (!fits)
            return operation.Unknown || sawThis;
        next = operation.Kind == Delete ? default : (operation.Input, operation.Output2);
        return operation.Unknown || operation.Output == 1;
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history)
    {
        if (unknown.Kind != Write)
            return true;
        foreach (var o in history)
            if (!o.Unknown && o.Output == Saw(unknown.Input))
                return false;
        return true;
    }

    /// <summary>Gives each unanswered write the version with which its value was observed.</summary>
    public static void LearnVersions(List<Operation> history)
    {
        var seen = new Dictionary<(long Key, long Value), long>();
        foreach (var o in history)
            if (!o.Unknown && o.Output < 0 && o.Output2 != 0)
                seen[(o.Key, -o.Output - 1)] = o.Output2;
        foreach (var o in history)
            if (o is { Unknown: true, Kind: Write })
                o.Output2 = seen.GetValueOrDefault((o.Key, o.Input), NeverObserved);
    }
}
