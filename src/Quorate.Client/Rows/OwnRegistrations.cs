using System.Collections.Concurrent;

namespace Quorate.Client;

/// <summary>Knows the keys that a client has registered, and reports when the same client overwrites one.</summary>
internal sealed class OwnRegistrations
{
    /// <summary>The latest registration for each hash, so that a lookup allocates nothing. A collision only omits a warning.</summary>
    private ConcurrentDictionary<int, RegisteredRow>? _byHash;

    /// <summary>Records a registration before it is sent.</summary>
    public void Add(DataRows rows, byte[] key, RegisteredRow row)
    {
        if (IsRegistered(rows, key))
            rows.Client.Log.Mistakes.WarnOrRefuse(Mistake.RepeatedRegistration, rows, DescribeRepetition);
        LazyInitializer.EnsureInitialized(ref _byHash)[HashOf(rows, key)] = row;
    }

    public void Remove(DataRows rows, byte[] key, RegisteredRow row) => _byHash?.TryRemove(KeyValuePair.Create(HashOf(rows, key), row));

    /// <summary>Checks a write that may replace an entry. A permanent write states that the entry should outlast its registration.</summary>
    public void OnWriting(DataRows rows, ReadOnlySpan<byte> key, long ttlMillis)
    {
        if (ttlMillis != TimesToLive.None && IsRegistered(rows, key))
            rows.Client.Log.Mistakes.WarnOrRefuse(Mistake.OverwrittenRegistration, rows, Describe);
    }

    private bool IsRegistered(DataRows rows, ReadOnlySpan<byte> key) =>
        _byHash is { } all && all.TryGetValue(HashOf(rows, key), out var row) && row.Is(rows, key);

    private static string DescribeRepetition(DataRows rows) =>
        $"A key of {rows} is registered again while this client's earlier registration of it is open. Disposing the later one removes the "
        + "entry, and a lost session can restore either value. Use RegisterUpdatableAsync, and the registration's UpdateAsync.";

    private static string Describe(DataRows rows) =>
        $"A write to {rows} replaces an entry that this client has registered. The entry will stay after the client stops, and will return "
        + "to its registered value after a lost session. Use RegisterUpdatableAsync, and the registration's UpdateAsync.";

    private static int HashOf(DataRows rows, ReadOnlySpan<byte> key) => ChangeMarks.HashOf(new PrimitiveName(rows).GetHashCode(), key);
}
