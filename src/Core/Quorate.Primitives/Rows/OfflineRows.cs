using Quorate.Primitives.Inventory;
using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Scans a row store that was read from a backup or a stopped member. The scans are unbounded, so a running member must not use them.</summary>
internal static class OfflineRows
{
    /// <summary>Adds up the entries and bytes of all primitives, as a listing shows them.</summary>
    public static (long Entries, long Bytes) Measure(RowStore store)
    {
        var rows = store.Stored;
        var entries = 0L;
        var bytes = 0L;
        for (byte[] from = [(byte)PrimitiveKind.Lock]; rows.At(rows.Seek(from)) is not 0 and var row; )
        {
            var scope = RowKeys.ScopeOf(rows.Key(row));
            from = [.. scope[..^1], 1]; // the lowest key after all of its rows
            var kind = (PrimitiveKind)scope[0];
            var size = rows.Sizes!.Of(scope);
            if (!PrimitiveListing.Lists(kind))
                continue;
            entries += PrimitiveListing.CountEntries(store.RowsOf(kind, scope[1..^1]), size.Rows);
            bytes += size.Bytes;
        }
        return (entries, bytes);
    }

    /// <summary>Gives each leased lock its full time again, because its holder may have renewed it after the backup.</summary>
    public static void RestartLeases(RowStore store)
    {
        long running = Math.Max(store.WrittenRunning, Reservations.LastMadeAt(store.Stored));
        foreach (int row in FindLeases(store))
            store.RestartTtl(row, running);
    }

    /// <summary>Returns the full time of the longest lease, or 0 if there is none.</summary>
    public static long FindLongestLeaseMillis(RowStore store) =>
        FindLeases(store).Select(row => (long)store.Stored[row].Ttl).Append(0).Max();

    private static List<int> FindLeases(RowStore store)
    {
        var rows = store.Stored;
        var leases = new List<int>();
        for (var at = rows.FirstExpiring; rows.AtExpiring(at) is not 0 and var row; at = rows.NextExpiring(at))
            if ((PrimitiveKind)rows.Key(row)[0] is >= PrimitiveKind.Lock and <= PrimitiveKind.Election)
                leases.Add(row);
        return leases;
    }
}
