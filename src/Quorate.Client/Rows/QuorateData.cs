using System.Diagnostics.CodeAnalysis;
using System.Text;
using Quorate.Client;

namespace Quorate;

/// <summary>What reads show.</summary>
public enum ReadConsistency
{
    /// <summary>What was acknowledged to anybody before you asked is seen.</summary>
    Linearizable,

    /// <summary>Answered by the member that you are connected to: your own writes are seen, and time never goes back.</summary>
    Session,
}

/// <summary>What all primitives that hold data can do. A view is the same thing seen otherwise, and costs nothing.</summary>
public abstract class QuorateData<TSelf> where TSelf : QuorateData<TSelf>
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Gets a view whose operations throw <see cref="QuorateLostException"/> once the grant is no longer held, or once a later holder of
    /// that lock or election has used its own fence in the partition of this data, even for a read. The lock may be in any group. A fence
    /// that is constructed from a name and a token has no grant, so only the members check it. A view can be fenced by one lock only.
    /// </summary>
    public virtual TSelf FencedBy(Fence fence) => throw new NotSupportedException();

    public virtual TSelf WithReads(ReadConsistency consistency) => throw new NotSupportedException();

    /// <summary>Removes all that it holds; through the view of a part only that.</summary>
    public virtual Task DeleteAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>Versions only grow and are never used twice, also not after an entry was removed and made anew.</summary>
public record Versioned<T>(T Value, long Version)
{
    /// <summary>Gets the value.</summary>
    /// <exception cref="QuorateUnreadableException">A listing or watch returned the entry, and its value has another type.</exception>
    public T Value
    {
        get => Decoded.Value;
        init => Decoded = new(value);
    }

    public long Version { get; init; } = Version;

    internal Decoded<T> Decoded { get; init; } = new(Value);

    /// <summary>Gets the value, or returns <see langword="false"/> if it cannot be read as this type.</summary>
    public bool TryGetValue([MaybeNullWhen(false)] out T value) => Decoded.TryGet(out value);

    protected virtual bool PrintMembers(StringBuilder builder)
    {
        builder.Append("Value = ").Append(Decoded.ToString()).Append(", Version = ").Append(Version);
        return true;
    }
}

public sealed record Entry<TKey, TValue>(TKey Key, TValue Value, long Version) : Versioned<TValue>(Value, Version);
