using Quorate.Wire;

namespace Quorate.Primitives.Locks;

/// <summary>
/// Leases locks and leaderships to callers without a session. A leased entry has no owner, expires by its time to live, and is identified by
/// its token and its user, so any member can serve its holder (primitives.md §3).
/// </summary>
internal sealed partial class WaitQueue
{
    private bool CanLease(Rows rows) => kind == PrimitiveKind.Lock || kind == PrimitiveKind.Election && rows.Level >= Since.MoreLeases;

    private static AnswerCode Lease(ref ByteReader r, Rows rows)
    {
        long number = r.Int64();
        long token = r.Int64();
        long millis = Leases.ReadMillis(ref r);
        Span<byte> key = stackalloc byte[WaitQueueKeys.EntryBytes];
        WaitQueueKeys.WriteEntry(key, rows.Session, number);
        if (!rows.TryGet(key, out var row) || token == 0 || Decode(row.Value).Token != token || MustEnd(row))
            return AnswerCode.No;
        bool tells = true;
        Mutants.Swap(Mutant.LeaseEndUntold, ref tells, false);
        rows.Put(key, EntrySuffix.WithUser(row.Value, Leases.CallerOf(rows)), owner: 0, tells, millis);
        return AnswerCode.Done;
    }

    private static AnswerCode Renew(ref ByteReader r, Rows rows)
    {
        long token = r.Int64();
        long millis = Leases.ReadMillis(ref r);
        if (!TryFindLeased(token, rows, out var key, out var row) || MustEnd(row))
            return AnswerCode.No;
        rows.SetTtl(key, millis);
        return AnswerCode.Done;
    }

    private AnswerCode Return(long token, Rows rows)
    {
        if (!TryFindLeased(token, rows, out var key, out var row) || !TryReadHead(rows, out var head))
            return AnswerCode.No;
        var before = head;
        RemoveEntry(ref head, row, rows);
        rows.Delete(key);
        GrantWaiters(ref head, rows);
        WriteHead(before, head, rows);
        return AnswerCode.Done;
    }

    private static bool IsLeasedByOther(ByteReader arguments, Rows rows) =>
        TryFindLeased(arguments.Int64(), rows, out _, out var row) && Leases.IsOfOtherUser(EntrySuffix.UserOf(row.Value), rows);

    /// <summary>Finds the leased entry with this token. The only holder is the first entry.</summary>
    private static bool TryFindLeased(long token, Rows rows, out ReadOnlySpan<byte> key, out Row row)
    {
        key = default;
        row = default;
        if (!rows.TryGetFrom(WaitQueueKeys.FirstPosition, out var first))
            return false;
        key = first.Value;
        return rows.TryGet(key, out row) && row.TtlMillis != 0 && Decode(row.Value).Token == token;
    }

    private static bool MustEnd(in Row row) => (WaiterEntry.FlagsOf(row.Value) & (EntryFlags.Revoked | EntryFlags.Displaced)) != 0;
}
