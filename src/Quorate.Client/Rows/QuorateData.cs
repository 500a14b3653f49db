using System.Diagnostics.CodeAnalysis;
using System.Text;
using Quorate.Client;

namespace Quorate;

/// <summary>Specifies how current the result of a read must be.</summary>
public enum ReadConsistency
{
    /// <summary>A read sees every write that was acknowledged to any client before the read started.</summary>
    Linearizable,

    /// <summary>
    /// The connected member answers without contacting the leader. A read may be stale, but sees this client's own writes and never returns
    /// older data than an earlier read.
    /// </summary>
    Session,
}

/// <summary>Provides the operations that all data primitives share.</summary>
/// <remarks>
/// Some methods return a view, which is an object that accesses the same data with different settings. Creating a view does not contact the
/// cluster.
/// </remarks>
/// <typeparam name="TSelf">The type of the primitive.</typeparam>
public abstract class QuorateData<TSelf>
    where TSelf : QuorateData<TSelf>
{
    /// <summary>Gets the name of the primitive.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Gets a view of the same data whose operations carry a fencing token. The operations throw <see cref="QuorateLostException"/> once
    /// the grant has been lost or superseded.
    /// </summary>
    /// <remarks>
    /// The members reject this view's operations once a later holder of the lock has made a fenced read or write in the partition that
    /// stores this data. If the grant was acquired in this process, the client also rejects the operations as soon as the grant ends. The
    /// lock may be in any group.
    /// </remarks>
    /// <param name="fence">The fence. An <see cref="ExclusiveGrant"/> converts to it implicitly.</param>
    /// <exception cref="InvalidOperationException">This view is already fenced by another lock.</exception>
    public virtual TSelf FencedBy(Fence fence) => throw new NotSupportedException();

    /// <summary>Gets a view whose reads have the specified consistency.</summary>
    /// <param name="consistency">The read consistency.</param>
    public virtual TSelf WithReads(ReadConsistency consistency) => throw new NotSupportedException();

    /// <summary>Gets a view whose calls have their own <see cref="QuorateClientOptions.OperationTimeout"/>.</summary>
    /// <remarks>
    /// Unlike a canceled token, a timeout reports whether a write may have taken effect. A transaction uses the client's timeout instead.
    /// </remarks>
    /// <param name="timeout">The time limit of each read and write, from one millisecond to one day.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="timeout"/> is out of range.</exception>
    public virtual TSelf WithTimeout(TimeSpan timeout) => throw new NotSupportedException();

    /// <summary>Deletes all data of the primitive. If this view is limited to a key range, only that range is deleted.</summary>
    /// <remarks>A large amount of data is deleted in several steps, which other clients can observe.</remarks>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task DeleteAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>Represents a value and its version.</summary>
/// <param name="Value">The value.</param>
/// <param name="Version">The version.</param>
public record Versioned<T>(T Value, long Version)
{
    /// <summary>Gets the value.</summary>
    /// <exception cref="QuorateUnreadableException">
    /// The stored value cannot be deserialized as this type. This happens only for entries that come from a listing or a watch.
    /// </exception>
    public T Value
    {
        get => Decoded.Value;
        init => Decoded = new(value);
    }

    /// <summary>Gets the version. Versions only increase and are never reused, even if an entry is removed and added again.</summary>
    public long Version { get; init; } = Version;

    internal Decoded<T> Decoded { get; init; } = new(Value);

    /// <summary>Gets the value, or returns <see langword="false"/> if it cannot be read as this type.</summary>
    public bool TryGetValue([MaybeNullWhen(false)] out T value) => Decoded.TryGet(out value);

    /// <summary>
    /// Appends this record's properties to the output of <see cref="ToString"/>. An unreadable value causes no exception.
    /// </summary>
    /// <param name="builder">The builder to append to.</param>
    protected virtual bool PrintMembers(StringBuilder builder)
    {
        builder.Append("Value = ").Append(Decoded.ToString()).Append(", Version = ").Append(Version);
        return true;
    }
}

/// <summary>Represents an entry of a map or tree.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Version">The version.</param>
public sealed record Entry<TKey, TValue>(TKey Key, TValue Value, long Version) : Versioned<TValue>(Value, Version);
