using Quorate.Simulation.Checkers;

namespace Quorate.Contract.Tests.StateMachines;

/// <summary>Reads the calls that applications have printed. The model's state is a register's value and its number of writes.</summary>
internal sealed class RegisterHistory : ISequentialModel
{
    private const int Read = 0;
    private const int Swap = 1;

    public (long A, long B) Initial => default;

    /// <summary>Leaves out refused commands, so the check fails if one of them took effect.</summary>
    public static IEnumerable<Operation> Of(TestApplication application)
    {
        string output = application.Process.Output;
        Assert.False(output.Contains("ended: "), output[Math.Max(0, output.IndexOf("ended: "))..]);
        var calls = new Dictionary<string, Operation>();
        foreach (string line in output.Split('\n')[..^1])
            switch (line.Split(' '))
            {
                case [("swap" or "read") and var kind, var id, var time, var key]:
                    calls[id] = new()
                    {
                        Client = (int)(long.Parse(id) >> 32),
                        Key = long.Parse(key),
                        Kind = kind == "swap" ? Swap : Read,
                        Input = long.Parse(id),
                        Called = long.Parse(time),
                    };
                    break;
                case ["after", _, var id, var time, var value, var writes]:
                    (calls[id].Returned, calls[id].Output, calls[id].Output2) = (long.Parse(time), long.Parse(value), long.Parse(writes));
                    break;
                case ["refused", var id]:
                    calls.Remove(id);
                    break;
            }
        return calls.Values.Where(static call => call.Kind == Swap || !call.Unknown);
    }

    public static int CountCommands(TestApplication application) => application.Process.Output.AsSpan().Count("after swap");

    public bool Step((long A, long B) state, Operation operation, out (long A, long B) next)
    {
        next = operation.Kind == Swap ? (operation.Input, state.B + 1) : state;
        return operation.Unknown || state == (operation.Output, operation.Output2);
    }

    public bool MayLeaveOut(Operation unknown, List<Operation> history) => !history.Exists(other => other.Output == unknown.Input);

    public bool IsQuery(Operation operation) => operation.Kind == Read;
}
