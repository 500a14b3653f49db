namespace Quorate.Client;

/// <summary>Remembers the keys whose values were read without some of their stored properties, as one bit for each hash.</summary>
/// <remarks>A bit only makes a later write look at the stored value, so a collision costs a read and causes no report.</remarks>
internal sealed class LossyReads
{
    private const int Words = 1 << 15;
    private int[]? _bits;

    public void Add<T, TKey>(DataRows rows, TKey key)
    {
        var (word, bit) = PlaceOf<T, TKey>(rows, key);
        Interlocked.Or(ref LazyInitializer.EnsureInitialized(ref _bits, static () => new int[Words])[word], bit);
    }

    public void Remove<T, TKey>(DataRows rows, TKey key)
    {
        var (word, bit) = PlaceOf<T, TKey>(rows, key);
        Interlocked.And(ref _bits![word], ~bit);
    }

    public bool MayContain<T, TKey>(DataRows rows, TKey key) =>
        Volatile.Read(ref _bits) is { } bits
        && PlaceOf<T, TKey>(rows, key) is var (word, bit)
        && (Volatile.Read(ref bits[word]) & bit) != 0;

    private static (int Word, int Bit) PlaceOf<T, TKey>(DataRows rows, TKey key)
    {
        int hash = HashCode.Combine(rows.Client.Group.Name, rows.Name, typeof(T), key);
        return (hash >>> 5 & (Words - 1), 1 << (hash & 31));
    }
}
