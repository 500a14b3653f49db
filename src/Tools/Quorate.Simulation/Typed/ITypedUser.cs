namespace Quorate.Simulation.Typed;

/// <summary>A caller in the process of a <see cref="TypedClient"/>. It runs in the client's turns.</summary>
internal interface ITypedUser
{
    /// <summary>The time of its next action, by the machine's monotonic clock.</summary>
    long ActsAt { get; }

    /// <summary>Whether it has completed its final operations after healing.</summary>
    bool Done { get; }

    void Act(Instant now);

    /// <summary>Switches to the final operations, which have no timeout.</summary>
    void Finish();

    /// <summary>Called when its process has ended.</summary>
    void Vanish() { }

    /// <summary>Runs the final checks, when the client is connected and idle.</summary>
    void Verify() { }
}
