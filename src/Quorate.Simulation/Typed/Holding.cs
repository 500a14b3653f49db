namespace Quorate.Simulation.Typed;

/// <summary>A lock that a client was granted and has not yet released or lost.</summary>
/// <param name="Client">The client's number in its world.</param>
/// <param name="Entry">Its place in the line.</param>
/// <param name="Token">Its fencing token.</param>
/// <param name="IsHeld">What the client says when it is asked now, by its machine's clock; also while its process stands still.</param>
internal sealed record Holding(int Client, SimWaiterId Entry, long Token, Func<bool> IsHeld)
{
    /// <summary>A reader's, beside which others may read.</summary>
    public bool IsShared { get; init; }

    public override string ToString() => $"client {Client} ({Entry}, token 0x{Token:x})";
}

/// <summary>Identifies a waiter by its session and the number of the Join that created it.</summary>
internal readonly record struct SimWaiterId(long Session, long Number) : IComparable<SimWaiterId>
{
    public int CompareTo(SimWaiterId other) => (Session, Number).CompareTo((other.Session, other.Number));

    public override string ToString() => $"session 0x{Session:x}, join {Number}";
}
