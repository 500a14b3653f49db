using Quorate.Wire;

namespace Quorate.Runtime.Fencing;

/// <summary>The result of a <see cref="FenceLookup"/>.</summary>
internal enum FenceResult : byte
{
    /// <summary>The data's partition can judge the token with the floor.</summary>
    Admitted,

    /// <summary>The token is above the floor of its lock.</summary>
    NeverIssued,

    /// <summary>The lock's group does not exist.</summary>
    NoGroup,

    /// <summary>The lock's partition did not answer in time. Nothing is known about the token.</summary>
    Unreachable,
}

/// <summary>A request to check a token against the partition of its lock.</summary>
internal abstract class FenceLookup(PrimitiveKind kind, byte[] name, long token)
{
    public FenceMark Fence =>
        new()
        {
            Kind = kind,
            Name = name,
            Token = token,
        };

    /// <summary>Gets the time, in monotonic microseconds, after which the lock's partition counts as unreachable.</summary>
    public required long Deadline { get; init; }

    /// <summary>Gets the floor that the lock's partition reported, or <see langword="null"/> if it has not answered.</summary>
    public FenceFloor? Floor { get; internal set; }

    /// <summary>Gets the group whose lock a bare name was found to stand for, or <see langword="null"/>.</summary>
    public string? Group { get; internal set; }

    /// <summary>Gets a value indicating whether a client still waits for the result.</summary>
    public abstract bool IsWanted { get; }

    /// <summary>Identifies the current question. Answers to earlier questions are ignored.</summary>
    internal long Id { get; set; }

    internal CatalogState Catalog { get; set; }

    /// <summary>Receives the result. It is called at most once.</summary>
    public abstract void Complete(FenceResult result);
}

/// <summary>What a lookup knows about this member's copy of the catalog of groups.</summary>
internal enum CatalogState : byte
{
    /// <summary>It may be outdated. That is good enough to admit a token, but not to reject one.</summary>
    Unchecked,
    Synchronizing,
    Current,
}
