using Quorate.Client;

namespace Quorate;

/// <summary>
/// What is held: a lock. Disposing gives it back, never throws, and waits for no server that is away: the session's end does it then, as
/// after a crash. One that was forgotten is given back by the garbage collector, with a warning.
/// </summary>
public abstract class Grant : IAsyncDisposable
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// False for ever once it was lost or given back. Asks the clock, not a timer: right also in the first moment after a machine slept.
    /// </summary>
    public virtual bool IsHeld => throw new NotSupportedException();

    /// <summary>
    /// Fires when it is lost, by this machine's own clock and before anybody else can get it, servers reachable or not. Not when you give
    /// it back. Reading it costs nothing.
    /// </summary>
    public virtual CancellationToken Lost => throw new NotSupportedException();

    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }
}

/// <summary>What only one can hold.</summary>
public abstract class ExclusiveGrant : Grant
{
    public virtual Fence Fence => throw new NotSupportedException();

    /// <summary>Throws on null: the lock that you did not get must never become a write without a fence.</summary>
    public static implicit operator Fence(ExclusiveGrant grant) => (grant ?? throw new ArgumentNullException(nameof(grant))).Fence;
}

/// <summary>
/// Which grant somebody acts under. The token rises with every holder of that name, over restarts and restored backups too. A bigint in
/// SQL. Name and token may travel in a message to whoever writes on the holder's behalf: "new Fence(name, token)" is the same one there.
/// </summary>
/// <param name="Name">What is held, and its name: "lock/orders". A lock and an election of one name do not know of each other.</param>
/// <param name="Token">Greater than that of any holder before.</param>
public readonly record struct Fence(string Name, long Token)
{
    /// <summary>Where it comes from, if this process holds it.</summary>
    internal HeldPlace? Place { get; init; }

    public bool Equals(Fence other) => Name == other.Name && Token == other.Token;

    public override int GetHashCode() => HashCode.Combine(Name, Token);
}

/// <summary>Who holds something; the name is its client's.</summary>
public sealed record Holder(string Name, long Token, DateTimeOffset Since);
