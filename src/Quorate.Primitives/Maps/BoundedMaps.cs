namespace Quorate.Primitives.Maps;

/// <summary>Evicts entries so that a write keeps its map within a size limit (primitives.md §17).</summary>
/// <param name="own">A view without locks and budget, for the one record of each map.</param>
internal sealed class BoundedMaps(Rows own)
{
    /// <summary>The bytes that an entry counts for in addition to its name, key and value. They cover its row and indexes.</summary>
    public const int EntryBytes = 128;

    /// <summary>The number of entries from which one is evicted.</summary>
    public const int SampleSize = 16;

    /// <summary>The kind and the zero byte around the name in a full key.</summary>
    private const int ScopeBytes = 2;

    private readonly ByteWriter _record = new(64);

    public static long SizeOf(Rows map, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        EntryBytes + map.Name.Length + key.Length + value.Length;

    /// <summary>Evicts other entries until a value fits. If it returns true, the caller must write the value.</summary>
    /// <returns><see langword="false"/> if the command's budget is used up first. Its evictions still take effect.</returns>
    public bool TryMakeSpace(Rows map, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long limit)
    {
        own.BeginInternal(map, RowKeys.BoundedMaps);
        own.TryGet(map.Name, out var record);
        var r = new ByteReader(record.Value);
        long net = r.Int64();
        var cursor = r.Bytes(r.Remaining);
        long appliedNet = map.Applied.Find(own.FullKey(map.Name)) is not 0 and var row ? new ByteReader(map.Applied.Value(row)).Int64() : 0;
        var applied = map.Applied.Sizes!.Of(map.Scope);
        long appliedSize = applied.Bytes + applied.Rows * (EntryBytes - ScopeBytes);
        long growth = SizeOf(map, key, value) - (map.TryGet(key, out var old) ? SizeOf(map, key, old.Value) : 0);
        bool fits = true;
        while (appliedSize + (net - appliedNet) + growth > limit)
        {
            fits = map.HasBudget;
            if (!fits || !TryChoose(map, key, ref cursor, out var victim))
                break;
            net -= SizeOf(map, victim.Key, victim.Value);
            map.Delete(victim.Key);
        }
        _record.Clear();
        _record.Int64(fits ? net + growth : net);
        _record.Bytes(cursor);
        own.Put(map.Name, _record.Written);
        return fits;
    }

    /// <summary>Samples the entries after the cursor, wrapping around once. Returns false if there is none but the kept one.</summary>
    private static bool TryChoose(Rows map, scoped ReadOnlySpan<byte> kept, scoped ref ReadOnlySpan<byte> cursor, out Row victim)
    {
        Row oldest = default;
        Row idlest = default;
        var start = cursor;
        int count = 0;
        for (int pass = 0; pass < 2; pass++)
        {
            for (var scan = map.Scan(pass == 0 ? start : default); count < SampleSize && scan.TryNext(out var row); )
            {
                map.ThrowIfLocked(row);
                bool isAfter = row.Key.SequenceCompareTo(start) > 0;
                if (pass == 1 && isAfter)
                    break;
                if ((pass == 0 && !isAfter) || row.Key.SequenceEqual(kept))
                    continue;
                if (count++ == 0 || row.Version < oldest.Version)
                    oldest = row;
                if (row.TtlMillis != 0 && (idlest.TtlMillis == 0 || LastUseOf(row).CompareTo(LastUseOf(idlest)) < 0))
                    idlest = row;
                cursor = row.Key;
            }
        }
        victim = oldest.TtlMillis == 0 ? oldest : idlest;
        return count > 0;
    }

    /// <summary>Gets when a row with a time to live was last written or renewed. A renewal does not change the version.</summary>
    private static (long RunningMillis, long Version) LastUseOf(in Row row) => (row.ExpiresAt - row.TtlMillis, row.Version);
}
