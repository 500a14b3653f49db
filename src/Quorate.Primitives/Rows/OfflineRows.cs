using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Scans a row store that was read from a backup. The scans are unbounded, so a running member must not use them.</summary>
internal static class OfflineRows
{
    /// <summary>Counts the rows of the users' primitives, and the bytes of their keys and values.</summary>
    public static (long Entries, long Bytes) Measure(RowStore store)
    {
        var (rows, entries, bytes) = (store.Stored, 0L, 0L);
        for (int row = 1; row < rows.Limit; row++)
        {
            if (!rows.IsInUse(row) || !RowKeys.TrySplit(rows.Key(row), out var kind, out _, out var key)) continue;
            if (kind is PrimitiveKind.Groups or PrimitiveKind.Transaction or > PrimitiveKind.List) continue;
            (entries, bytes) = (entries + 1, bytes + key.Length + rows.Value(row).Length);
        }
        return (entries, bytes);
    }

    /// <summary>Gives each leased lock its full time again, because its holder may have renewed it after the backup.</summary>
    public static void RestartLeases(RowStore store)
    {
        var (rows, leases) = (store.Stored, new List<int>());
        for (var at = rows.FirstExpiring; rows.AtExpiring(at) is not 0 and var row; at = rows.NextExpiring(at))
            if ((PrimitiveKind)rows.Key(row)[0] is >= PrimitiveKind.Lock and <= PrimitiveKind.Election) leases.Add(row);
        long running = Math.Max(store.WrittenRunning, Reservations.LastMadeAt(rows));
        foreach (int row in leases) store.RestartTtl(row, running);
    }
}
