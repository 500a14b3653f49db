using System.Globalization;
using System.Text;
using Quorate.Primitives.Locks;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Ends sessions and breaks locks (sessions.md §9). It releases nothing: its answer names a session, which the session layer revokes.
/// </summary>
internal sealed class Revocations : IPrimitive
{
    private const int AnswerBytes = 1 + sizeof(long) + sizeof(int);

    /// <inheritdoc cref="IRevokingMachine.RevokedBy"/>
    public static long RevokedBy(ReadOnlySpan<byte> transaction, long zxid)
    {
        var r = new ByteReader(transaction);
        if (r.Byte() != RowStore.TransactionMark || r.Int64() != zxid)
            return 0;
        r.Bytes(2 * sizeof(long)); // the number and the confirmation
        var answer = r.Sized();
        bool revokes = answer is { Length: AnswerBytes } and [(byte)AnswerCode.Done, ..] && r.Sized() is [(byte)PrimitiveKind.Sessions, 0];
        return revokes ? new ByteReader(answer[1..]).Int64() : 0;
    }

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if (rows.Level < Since.Revocations)
            return answer.Refuse(RowStore.UnknownKind);
        if (operation == (byte)SessionOperation.Break)
            return Break(ref arguments, rows, answer);
        return operation == (byte)SessionOperation.End && SessionId.TryParse(Encoding.UTF8.GetString(rows.Name), out var id)
            ? Revoke(id.Number, rows, answer)
            : answer.Refuse("The operation or the session id is invalid.");
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if (operation != (byte)SessionOperation.Holders)
            return answer.Refuse("The operation is invalid.");
        SwitchToLock(arguments.Byte(), rows);
        foreach (var holder in FindHolders(arguments.Int64(), arguments.Int64(), rows))
        {
            answer.Int64(holder.Token);
            answer.Int64(holder.Owner);
            answer.Sized(holder.Description);
        }
        return AnswerCode.Done;
    }

    public void Ended(in Row row, Rows rows) => RevokedWaiters.Remove(row.Key, rows);

    private static AnswerCode Break(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        SwitchToLock(r.Byte(), rows);
        long token = r.Int64();
        long session = r.Int64();
        if (token <= 0)
            return answer.Refuse("Breaking a lock requires the token of its holder.");
        var holders = FindHolders(token, session, rows);
        if (holders is not [var first, ..])
            return AnswerCode.No;
        if (session == 0 && holders.Count > 1)
            return answer.Refuse("Several holders have this token. Specify the session too.");
        if (first.Owner != 0)
            return Revoke(first.Owner, rows, answer);

        rows.TryGet(first.Key, out var leased);
        answer.Int64(0);
        answer.Int32((int)leased.TtlMillis);
        var flags = WaiterEntry.FlagsOf(leased.Value);
        if (!flags.HasFlag(EntryFlags.Revoked))
            rows.SetValue(first.Key, EntrySuffix.WithFlags(leased.Value, flags | EntryFlags.Revoked));
        return AnswerCode.Done;
    }

    private static AnswerCode Revoke(long session, Rows rows, ByteWriter answer)
    {
        if (rows.Sessions?.FindTarget(session, rows.Session) is not { } target)
            return AnswerCode.No;
        if (!target.IsPermitted)
        {
            return answer.Refuse(
                target.Member == 0
                    ? "This session belongs to no member, so no member may end it."
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"With PBFT, only a session's own member may end it. Send the request to member {target.Member}."
                    )
            );
        }
        RevokedWaiters.Schedule(session, from: default, rows);
        rows.SwitchTo(PrimitiveKind.Sessions, default); // the scope by which RevokedBy recognizes the transaction
        answer.Int64(session);
        answer.Int32(target.TimeoutMillis);
        return AnswerCode.Done;
    }

    private static void SwitchToLock(byte kind, Rows rows)
    {
        if ((PrimitiveKind)kind is < PrimitiveKind.Lock or > PrimitiveKind.Election)
            throw new FunctionException("Only a lock, a reader-writer lock, a semaphore or an election can be broken.");
        rows.SwitchTo((PrimitiveKind)kind, rows.Name.ToArray());
    }

    /// <summary>Finds the holders with a token and a session, where 0 matches any.</summary>
    private static List<HolderRow> FindHolders(long token, long session, Rows rows)
    {
        var holders = new List<HolderRow>();
        byte[] from = session == 0 ? WaitQueueKeys.FirstPosition.ToArray() : new byte[WaitQueueKeys.EntryBytes];
        if (session != 0)
            WaitQueueKeys.WriteEntry(from, session, 0);
        for (var scan = rows.Scan(from); holders.Count < SessionLimits.Holders && scan.TryNext(out var row); )
        {
            if (session == 0 && !rows.TryGet(row.Value, out row))
                continue; // its session has ended
            if (session != 0 && !row.Key.StartsWith(from.AsSpan(0, 1 + sizeof(long))))
                break;
            var r = new ByteReader(row.Value);
            var entry = WaiterEntry.Read(ref r);
            if (entry.Token == 0 && session == 0)
                break; // only waiters follow
            if (entry.Token != 0 && (token == 0 || entry.Token == token))
                holders.Add(new(row.Key.ToArray(), entry.Token, row.Owner, entry.Description.ToArray()));
        }
        return holders;
    }

    private sealed record HolderRow(byte[] Key, long Token, long Owner, byte[] Description);
}
