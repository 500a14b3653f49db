namespace Quorate.Simulation.Typed;

/// <summary>A lock that a client was granted and has not yet released or lost.</summary>
/// <param name="IsHeld">Returns whether the client considers the lock held now by its own clock, even while it is paused.</param>
internal sealed record Holding(int Client, SimWaiterId Entry, long Token, Func<bool> IsHeld)
{
    /// <summary>Whether this is a read lock.</summary>
    public bool IsShared { get; init; }

    public override string ToString() => $"client {Client} ({Entry}, token 0x{Token:x})";
}

/// <summary>Identifies a waiter by its session and the number of the Join that created it.</summary>
internal readonly record struct SimWaiterId(long Session, long Number) : IComparable<SimWaiterId>
{
    public int CompareTo(SimWaiterId other) => (Session, Number).CompareTo((other.Session, other.Number));

    public override string ToString() => $"session 0x{Session:x}, join {Number}";
}
