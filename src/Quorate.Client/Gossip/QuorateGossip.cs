using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>
/// A group of protocol "gossip": one member answers each call at once, from what it has, also when it hears no other one. Members tell each
/// other, and come to the same. So a write may be unseen elsewhere for a while, two may write at the same time and neither be refused, and
/// nothing here can be a lock. All of it lives in the members' memory.
/// </summary>
[Experimental("QUORATE001")]
public abstract class QuorateGossip
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Keys and values as in <see cref="QuorateGroup.GetMap"/>.</summary>
    public virtual GossipMap<TKey, TValue> GetMap<TKey, TValue>(string name) where TKey : notnull => throw new NotSupportedException();

    /// <summary>Who adds wins against who removes at the same time.</summary>
    public virtual GossipSet<T> GetSet<T>(string name) where T : notnull => throw new NotSupportedException();

    public virtual GossipCounter GetCounter(string name) => throw new NotSupportedException();

    /// <summary>A single value.</summary>
    public virtual GossipRegister<T> GetRegister<T>(string name) => throw new NotSupportedException();

    /// <summary>Who raises it wins against who lowers it at the same time.</summary>
    public virtual GossipFlag GetFlag(string name) => throw new NotSupportedException();
}

/// <summary>What one member has of an entry.</summary>
/// <typeparam name="T">Of its value.</typeparam>
[Experimental("QUORATE001")]
public sealed class Seen<T>
{
    internal Seen(IReadOnlyList<T> values, byte[] dots) => (Values, Dots) = (values, dots);

    /// <summary>
    /// Mostly one. Several were written by callers who did not know of each other; the newest comes first, by clocks that may be wrong.
    /// </summary>
    public IReadOnlyList<T> Values { get; }

    /// <summary>The last writer's.</summary>
    public T Newest => Values[0];

    internal byte[] Dots { get; }
}

[Experimental("QUORATE001")]
public abstract class GossipMap<TKey, TValue> where TKey : notnull
{
    /// <summary>Null: the member that answers has none.</summary>
    public virtual Task<Seen<TValue>?> SeeAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>All entries of one member, in the order of their keys, but not of one moment.</summary>
    public virtual IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>>> SeeAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// All entries of one member, then each that changes there; null: it was removed. Steps may be left out, the last never. When that
    /// member is lost the next one may know less for a moment, and that is told like any other change.
    /// </summary>
    public virtual IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>?>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Takes the place of what was seen; without that, of all that the member has which answers.</summary>
    public virtual Task PutAsync(TKey key, TValue value, Seen<TValue>? over = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>As <see cref="PutAsync"/>. What somebody else writes at the same time stays.</summary>
    public virtual Task RemoveAsync(TKey key, Seen<TValue>? over = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>The entry; where there are several values, what this makes of them takes their place.</summary>
    public virtual Task<TValue?> MergeAsync(
        TKey key, Func<IReadOnlyList<TValue>, TValue> merge, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
}

[Experimental("QUORATE001")]
public abstract class GossipSet<T> where T : notnull
{
    public virtual Task AddAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task RemoveAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<bool> SeesAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual IAsyncEnumerable<T> SeeAllAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>As <see cref="GossipMap{TKey, TValue}.WatchAsync"/>: each item, and whether it is there.</summary>
    public virtual IAsyncEnumerable<KeyValuePair<T, bool>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

[Experimental("QUORATE001")]
public abstract class GossipCounter
{
    /// <summary>Nothing that is added is lost, and nothing counts twice. Returns the sum as one member has it.</summary>
    public virtual Task<long> AddAsync(long amount, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<long> SeeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>The sum now, and whenever it differs. Steps may be left out, the last never.</summary>
    public virtual IAsyncEnumerable<long> FollowAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <inheritdoc cref="GossipMap{TKey, TValue}"/>
[Experimental("QUORATE001")]
public abstract class GossipRegister<T>
{
    public virtual Task<Seen<T>?> SeeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>The value now, and whenever it differs; null: there is none. Steps may be left out, the last never.</summary>
    public virtual IAsyncEnumerable<Seen<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task PutAsync(T value, Seen<T>? over = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

[Experimental("QUORATE001")]
public abstract class GossipFlag
{
    public virtual Task RaiseAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task LowerAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<bool> SeeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Whether it is raised now, and whenever that differs. Steps may be left out, the last never.</summary>
    public virtual IAsyncEnumerable<bool> FollowAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
