using Quorate.Wire;

namespace Quorate.Primitives.Locks;

/// <summary>
/// Lists, promotes and evicts the candidates of an election. No command here ends a grant: a leader is only asked to resign, because the
/// members cannot know when it has stopped acting as the leader (primitives.md §3).
/// </summary>
internal sealed partial class WaitQueue
{
    private bool CanDisplace(Rows rows) => kind == PrimitiveKind.Election && rows.Level >= Since.ElectionTransfers;

    private static AnswerCode Candidates(Rows rows, ByteWriter answer)
    {
        int at = answer.Length;
        int count = 0;
        answer.Int32(0);
        TryReadHead(rows, out var head);
        if (TryFindLeader(rows, out var leader))
            List(leader, answer, ref count);
        if (TryFindSuccessor(head, rows, out var successor))
            List(successor, answer, ref count);
        for (var scan = rows.Scan(WaitQueueKeys.FirstPosition); scan.TryNext(out var place); )
        {
            if (!rows.TryGet(place.Value, out var row) || Decode(row.Value).Token != 0 || row.Key.SequenceEqual(successor.Key))
                continue;
            List(row, answer, ref count);
            if (answer.Length - at > MaxHoldersBytes)
                throw new FunctionException("There are too many candidates to list in one response.");
        }
        answer.PatchInt32(at, count);
        return AnswerCode.Done;
    }

    private static void List(in Row row, ByteWriter answer, ref int count)
    {
        var entry = Decode(row.Value);
        answer.Bool(entry.Token != 0);
        answer.Sized(entry.Description);
        count++;
    }

    private AnswerCode Transfer(ReadOnlySpan<byte> name, Rows rows)
    {
        bool hasLeader = TryFindLeader(rows, out var leader);
        if (hasLeader && HasName(leader, name) && (WaiterEntry.FlagsOf(leader.Value) & EntryFlags.Displaced) == 0)
            return AnswerCode.Done;
        if (!TryReadHead(rows, out var head) || !TryFindWaiter(head, name, rows, out var row))
            return AnswerCode.No;
        var before = head;
        head.Successor = WaitQueueKeys.NameOf(row.Key);
        if (hasLeader)
            Displace(leader, rows);
        GrantWaiters(ref head, rows);
        WriteHead(before, head, rows);
        return AnswerCode.Done;
    }

    private AnswerCode Evict(ReadOnlySpan<byte> name, Rows rows)
    {
        if (TryFindLeader(rows, out var leader) && HasName(leader, name))
        {
            Displace(leader, rows);
            return AnswerCode.Done;
        }
        if (!TryReadHead(rows, out var head) || !TryFindWaiter(head, name, rows, out var row))
            return AnswerCode.No;
        var before = head;
        RemoveEntry(ref head, row, rows);
        rows.Delete(row.Key);
        WriteHead(before, head, rows);
        return AnswerCode.Done;
    }

    private static void Displace(in Row leader, Rows rows)
    {
        var flags = WaiterEntry.FlagsOf(leader.Value);
        if ((flags & EntryFlags.Displaced) != 0)
            return;
        rows.SetValue(leader.Key, EntrySuffix.WithFlags(leader.Value, flags | EntryFlags.Displaced));
    }

    /// <summary>Grants the successor if it still waits. It moves to position 0, because a leader's entry is always the first.</summary>
    private void GrantSuccessor(ref WaitQueueHead head, Rows rows)
    {
        bool waits = TryFindSuccessor(head, rows, out var row);
        head.Successor = default;
        if (!waits || RevokedWaiters.MustSkip(row, rows))
            return;
        RemoveEntry(ref head, row, rows);
        rows.Put(WaitQueueKeys.FirstPosition, row.Key);
        Encode(Grant(ref head, Decode(row.Value), rows));
        _entry.Byte((byte)EntryFlags.Promoted);
        rows.SetValue(row.Key, _entry.Written);
    }

    private static bool TryFindLeader(Rows rows, out Row row)
    {
        row = default;
        return rows.TryGetFrom(WaitQueueKeys.FirstPosition, out var first)
            && rows.TryGet(first.Value, out row)
            && Decode(row.Value).Token != 0;
    }

    private static bool TryFindSuccessor(scoped in WaitQueueHead head, Rows rows, out Row row)
    {
        Span<byte> key = stackalloc byte[WaitQueueKeys.EntryBytes];
        WaitQueueKeys.WriteEntry(key, head.Successor.Session, head.Successor.Number);
        return rows.TryGet(key, out row);
    }

    /// <summary>Finds the waiter with this name that would be elected first.</summary>
    private static bool TryFindWaiter(scoped in WaitQueueHead head, scoped ReadOnlySpan<byte> name, Rows rows, out Row row)
    {
        if (TryFindSuccessor(head, rows, out row) && HasName(row, name))
            return true;
        for (var scan = rows.Scan(WaitQueueKeys.FirstPosition); scan.TryNext(out var place); )
            if (rows.TryGet(place.Value, out row) && Decode(row.Value).Token == 0 && HasName(row, name))
                return true;
        return false;
    }

    private static bool HasName(scoped in Row row, scoped ReadOnlySpan<byte> name) => Decode(row.Value).Description.SequenceEqual(name);
}
