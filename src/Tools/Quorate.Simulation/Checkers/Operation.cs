namespace Quorate.Simulation.Checkers;

/// <summary>A client's operation on one key and its result. The model defines what the numbers mean.</summary>
internal sealed class Operation
{
    public required int Client { get; init; }
    public required long Key { get; init; }
    public required int Kind { get; init; }
    public long Input { get; init; }
    public long Input2 { get; init; }

    /// <summary>The time of the call, as a unique order number of the simulation.</summary>
    public required long Called { get; init; }

    /// <summary>
    /// The time of the response, or <see cref="long.MaxValue"/> if there was none. An unanswered operation may take effect at any later
    /// time, or never.
    /// </summary>
    public long Returned { get; set; } = long.MaxValue;

    public long Output { get; set; }
    public long Output2 { get; set; }

    public bool Unknown => Returned == long.MaxValue;

    public override string ToString() =>
        string.Create(
            System.Globalization.CultureInfo.InvariantCulture,
            $"client {Client} key {Key} kind {Kind} in {Input},{Input2} out {(Unknown ? "?" : $"{Output},{Output2}")} [{Called}..{(Unknown ? "" : Returned.ToString(System.Globalization.CultureInfo.InvariantCulture))}]"
        );
}

/// <summary>
/// A sequential specification: a pure function that maps a state and an operation to the next state, or rejects the operation's result. A
/// state is two numbers, so it is cheap to compare and hash.
/// </summary>
internal interface ISequentialModel
{
    (long A, long B) Initial { get; }

    /// <summary>Applies an operation. Returns false if its result is impossible in this state; an unknown result always fits.</summary>
    bool Step((long A, long B) state, Operation operation, out (long A, long B) next);

    /// <summary>
    /// Returns whether no other operation observed this unanswered one. The search first tries the history without such operations, because
    /// that is cheaper.
    /// </summary>
    bool MayLeaveOut(Operation unknown, List<Operation> history);

    /// <summary>Returns whether the operation's result shows that it changed nothing. This only shortens the search.</summary>
    bool IsQuery(Operation operation) => false;
}

/// <summary>The result of a linearizability check.</summary>
internal enum LinearizabilityResult
{
    Linearizable,
    Broken,

    /// <summary>The search exceeded its budget. This counts as neither a pass nor a failure.</summary>
    Undecided,
}
