using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace Quorate.Client;

/// <summary>
/// A state of a followed map in which some values cannot be read. It lists the other entries. Looking up such a key throws, so that it is
/// never taken for absent.
/// </summary>
internal sealed class FollowedMap<TKey, TValue>(
    ImmutableSortedDictionary<TKey, TValue> readable,
    ImmutableSortedDictionary<TKey, Exception> unreadable
) : IReadOnlyDictionary<TKey, TValue>
    where TKey : notnull
{
    public int Count => readable.Count;
    public IEnumerable<TKey> Keys => readable.Keys;
    public IEnumerable<TValue> Values => readable.Values;

    public TValue this[TKey key] => readable[Checked(key)];

    public bool ContainsKey(TKey key) => readable.ContainsKey(key) || unreadable.ContainsKey(key);

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value) => readable.TryGetValue(Checked(key), out value);

    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator() => readable.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private TKey Checked(TKey key)
    {
        if (unreadable.TryGetValue(key, out var error))
            ExceptionDispatchInfo.Throw(error);
        return key;
    }

    /// <summary>Applies changes to a followed map, and creates its snapshots.</summary>
    internal sealed class Builder(IComparer<TKey> order)
    {
        private readonly ImmutableSortedDictionary<TKey, TValue>.Builder _readable = ImmutableSortedDictionary.CreateBuilder<TKey, TValue>(
            order,
            new NeverEqual()
        );

        private ImmutableSortedDictionary<TKey, Exception> _unreadable = ImmutableSortedDictionary.Create<TKey, Exception>(order);

        /// <returns>Why the value cannot be read, or <see langword="null"/>.</returns>
        public Exception? Set(TKey key, Decoded<TValue> value)
        {
            if (value.Error is null)
                _readable[key] = value.Value;
            else
                _readable.Remove(key);
            _unreadable = value.Error is null ? _unreadable.Remove(key) : _unreadable.SetItem(key, value.Error);
            return value.Error;
        }

        public void Remove(TKey key)
        {
            _readable.Remove(key);
            _unreadable = _unreadable.Remove(key);
        }

        public IReadOnlyDictionary<TKey, TValue> ToImmutable() =>
            _unreadable.IsEmpty ? _readable.ToImmutable() : new FollowedMap<TKey, TValue>(_readable.ToImmutable(), _unreadable);
    }

    /// <summary>The dictionary keeps the old value if the new one is equal to it, and a type's Equals may compare only its id.</summary>
    private sealed class NeverEqual : IEqualityComparer<TValue>
    {
        public bool Equals(TValue? x, TValue? y) => false;

        public int GetHashCode([DisallowNull] TValue obj) => 0;
    }
}
