using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>Evicts entries so that a write keeps its map within a size limit (primitives.md §17).</summary>
/// <param name="own">A view without locks and budget, for the one record of each map.</param>
internal sealed class BoundedMaps(Rows own)
{
    /// <summary>The bytes that an entry counts for in addition to its name, key and value. They cover its row and indexes.</summary>
    public const int EntryBytes = 128;

    /// <summary>The number of entries from which one is evicted.</summary>
    public const int SampleSize = 16;

    /// <summary>Tag markers are evicted first while they take more than this fraction of the limit, and otherwise last.</summary>
    private const int MarkerShare = 4;

    /// <summary>The kind and the zero byte around the name in a full key.</summary>
    private const int ScopeBytes = 2;

    /// <summary>The number of records that each new map examines. A map has at most two.</summary>
    private const int Swept = 4;

    private readonly ByteWriter _record = new(64);

    /// <summary>Gets the key of the row that holds the key of the last examined record. No map has an empty name.</summary>
    private static ReadOnlySpan<byte> SweepCursor => [];

    public static long SizeOf(Rows map, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        EntryBytes + map.Name.Length + key.Length + value.Length;

    /// <summary>Evicts other entries until a value fits. If it returns true, the caller must write the value.</summary>
    /// <returns><see langword="false"/> if the command's budget is used up first. Its evictions still take effect.</returns>
    public bool TryMakeSpace(Rows map, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long limit)
    {
        own.BeginInternal(map, RowKeys.BoundedMaps);
        if (!own.TryGet(map.Name, out var record) && map.Level >= Since.BoundedRecords)
            Sweep(map);
        var r = new ByteReader(record.Value);
        long net = r.Int64();
        var cursor = r.Bytes(r.Remaining);
        int row = map.Applied.Find(own.FullKey(map.Name));
        bool isApplied = row != 0 && map.Applied[row].Created == record.Created; // otherwise, the record has begun again at 0
        long appliedNet = isApplied ? new ByteReader(map.Applied.Value(row)).Int64() : 0;
        var applied = map.Applied.Sizes!.Of(map.Scope);
        long appliedSize = applied.Bytes + applied.Rows * (EntryBytes - ScopeBytes);
        long growth = SizeOf(map, key, value) - (map.TryGet(key, out var old) ? SizeOf(map, key, old.Value) : 0);
        bool keepsTags = map.Level >= Since.TagMarkers;
        bool hadMarkers = own.TryGet(TagMarkers.RecordKeyOf(map), out var stored);
        var markers = TagMarkers.Read(stored.Value);
        long markerGrowth = keepsTags && TagMarkers.IsMarker(key) ? growth : 0;
        bool fits = true;
        while (appliedSize + (net - appliedNet) + growth > limit)
        {
            fits = map.HasBudget;
            if (!fits)
                break;
            Row victim = default;
            bool prefersMarker = markers.Bytes + markerGrowth > limit / MarkerShare;
            bool isMarker = prefersMarker && TryChoose(map, key, Sample.Markers, ref markers.Cursor, out victim);
            if (!isMarker && !TryChoose(map, key, keepsTags ? Sample.Others : Sample.All, ref cursor, out victim))
            {
                isMarker = keepsTags && TryChoose(map, key, Sample.Markers, ref markers.Cursor, out victim);
                if (!isMarker)
                    break;
            }
            long size = SizeOf(map, victim.Key, victim.Value);
            if (isMarker)
                markers.OnEvicted(victim.Value, size);
            else if (prefersMarker)
                markers.Bytes = 0; // they have expired or were removed
            net -= size;
            map.Delete(victim.Key);
        }
        _record.Clear();
        _record.Int64(fits ? net + growth : net);
        _record.Bytes(cursor);
        own.Put(map.Name, _record.Written);
        markers.Bytes += fits ? markerGrowth : 0;
        if (hadMarkers || markers.Bytes != 0 || !markers.Floor.IsEmpty)
            Store(map, markers, stored.Value);
        return fits;
    }

    /// <summary>Gets what a read of a missing marker returns, if the map has ever evicted one.</summary>
    public bool TryGetMarkerFloor(Rows map, out Row floor)
    {
        own.BeginInternal(map, RowKeys.BoundedMaps);
        own.TryGet(TagMarkers.RecordKeyOf(map), out var record);
        floor = new Row { Value = TagMarkers.Read(record.Value).Floor, Version = record.Version };
        return map.Kind == PrimitiveKind.Map && !floor.Value.IsEmpty;
    }

    /// <summary>Removes the records of a map whose entries a client has all deleted.</summary>
    public void ForgetIfEmpty(Rows map)
    {
        if (map.Kind != PrimitiveKind.Map || map.Level < Since.BoundedRecords || !IsEmpty(map, map.Name))
            return;
        own.Delete(map.Name);
        own.Delete(TagMarkers.RecordKeyOf(map));
    }

    /// <summary>Removes some records of maps whose entries have expired. A floor stays, because it also covers entries elsewhere.</summary>
    private void Sweep(Rows asker)
    {
        byte[] key = own.TryGet(SweepCursor, out var cursor) ? cursor.Value.ToArray() : [];
        for (int examined = 0; examined < Swept; examined++)
        {
            if (!own.TryGetAfter(key, out var next) && !own.TryGetAfter(SweepCursor, out next))
                return;
            key = next.Key.ToArray();
            bool hasFloor = key[^1] == 0 && !TagMarkers.Read(next.Value).Floor.IsEmpty;
            if (!hasFloor && IsEmpty(asker, key.AsSpan().TrimEnd((byte)0)))
                own.Delete(key);
        }
        own.Put(SweepCursor, key);
    }

    /// <summary>Determines whether a map has no entries, and then selects the records again.</summary>
    private bool IsEmpty(Rows asker, ReadOnlySpan<byte> name)
    {
        own.BeginInternal(asker, default);
        own.SwitchTo(PrimitiveKind.Map, name);
        bool isEmpty = !own.TryGetFrom([], out _);
        own.BeginInternal(asker, RowKeys.BoundedMaps);
        return isEmpty;
    }

    private void Store(Rows map, in TagMarkers markers, ReadOnlySpan<byte> stored)
    {
        _record.Clear();
        markers.Write(_record);
        if (!_record.Written.SequenceEqual(stored))
            own.Put(TagMarkers.RecordKeyOf(map), _record.Written);
    }

    /// <summary>Samples the entries after the cursor, wrapping around once. Returns false if there is none but the kept one.</summary>
    private static bool TryChoose(
        Rows map,
        scoped ReadOnlySpan<byte> kept,
        Sample sample,
        scoped ref ReadOnlySpan<byte> cursor,
        out Row victim
    )
    {
        Row oldest = default;
        Row idlest = default;
        var first = sample == Sample.Markers ? TagMarkers.Prefix : default;
        var start = cursor;
        int count = 0;
        for (int pass = 0; pass < 2; pass++)
        {
            for (var scan = map.Scan(pass == 0 && !start.IsEmpty ? start : first); count < SampleSize && scan.TryNext(out var row); )
            {
                if (sample == Sample.Others && TagMarkers.IsMarker(row.Key))
                {
                    scan = map.Scan(TagMarkers.End);
                    continue;
                }
                if (sample == Sample.Markers && !TagMarkers.IsMarker(row.Key))
                    break;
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

    private enum Sample
    {
        All,
        Markers,
        Others,
    }
}
