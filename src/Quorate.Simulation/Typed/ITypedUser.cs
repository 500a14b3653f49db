namespace Quorate.Simulation.Typed;

/// <summary>A caller in the process of a <see cref="TypedClient"/>. It runs in the client's turns.</summary>
internal interface ITypedUser
{
    /// <summary>When it will do something next, by its machine's monotone clock.</summary>
    long ActsAt { get; }

    /// <summary>After healing it had whatever it was to have, and wants nothing.</summary>
    bool Done { get; }

    /// <summary>Does what is due.</summary>
    void Act(Instant now);

    /// <summary>From now on only what it is to have at the end, however long it takes.</summary>
    void Finish();

    /// <summary>Its process is gone.</summary>
    void Vanish();

    /// <summary>At the very end, connected and quiet.</summary>
    void Verify();
}
