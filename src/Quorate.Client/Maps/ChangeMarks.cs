namespace Quorate.Client;

/// <summary>
/// Counts the changes that a client has made or heard of, so that its caches notice them (primitives.md §19). Keys and maps share a fixed
/// number of counters by their hashes. A collision only causes another read.
/// </summary>
internal sealed class ChangeMarks
{
    private const int Counters = 16 * 1024;
    private readonly long[] _counters = new long[Counters];

    /// <summary>Gets the hash that stands for all keys of a map.</summary>
    public static int HashOf(string map) => map.GetHashCode(StringComparison.Ordinal);

    public static int HashOf(int map, ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.Add(map);
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    public void Advance(int hash) => Interlocked.Increment(ref _counters[hash & (Counters - 1)]);

    /// <summary>Gets a number that grows whenever the key or its whole map is marked as changed.</summary>
    public long Of(int map, int key) =>
        Volatile.Read(ref _counters[map & (Counters - 1)]) + Volatile.Read(ref _counters[key & (Counters - 1)]);
}
