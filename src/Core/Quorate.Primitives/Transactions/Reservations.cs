using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Transactions;

/// <summary>
/// Orders contending transactions, oldest first (transactions.md §6). A transaction that has met conflicts takes a ticket and reserves its
/// rows before it reads them again. Reservations only decide which transaction goes first; no guarantee of isolation depends on them.
/// <code>
/// 1, hash of a row's key plus the mode, ticket: nothing. Owned by the session, and expires after <see cref="TtlMillis"/>
/// 2, session: Byte how often the session was refused because of a reservation, or <see cref="Reserves"/>. Owned by the session
/// 3 and 4: see <see cref="ReaderHolds"/>
/// </code>
/// </summary>
internal sealed class Reservations(Rows own, RowLocks locks)
{
    /// <summary>The ticket of a transaction that has reserved nothing. It is younger than all others.</summary>
    public const long NoTicket = long.MaxValue;

    /// <summary>The longest time for which a client that has stopped delays other transactions.</summary>
    public const long TtlMillis = 2_000;

    /// <summary>A session that was refused this often and never reserved has an older client. It would starve, so it is let pass.</summary>
    public const int MaxRefusals = 8;

    /// <summary>The first byte of a reservation's key.</summary>
    public const byte Reservation = 1;

    private const byte Client = 2;
    private const byte Reserves = byte.MaxValue;
    private const int RowBytes = 1 + 8;
    private const int VersionBits = 20;

    private readonly List<RowUse> _rows = [];
    private readonly ByteWriter _key = new(32);
    private ReaderHolds? _readers;

    /// <summary>Gets the bounds on what users without write permission lock and reserve.</summary>
    public ReaderHolds Readers => _readers ??= new ReaderHolds(own, locks);

    private static ReadOnlySpan<ReservationMode> Modes => [ReservationMode.Exclusive, ReservationMode.Read, ReservationMode.Write];

    /// <summary>Implements <see cref="TransactionOperation.Reserve"/>.</summary>
    public AnswerCode Reserve(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        long ticket = ReadRequest(ref r, rows);
        if (ticket == 0)
            ticket = FirstTicketAt(rows.TimeMillis) | rows.Version & ((1 << VersionBits) - 1);
        bool isQueued = true;
        bool isFirst = true;
        foreach (var row in _rows)
            isQueued &= own.TryGet(KeyOf(row, ticket), out _);
        foreach (var row in _rows)
        {
            if (!TryGetOlder(row, ticket, out var ahead))
                continue;
            if (isQueued)
                throw locks.Conflict(own.FullKey(ahead.Key));
            isFirst = false;
        }
        foreach (var row in _rows)
            own.Put(KeyOf(row, ticket), default, rows.Session, lifeMillis: TtlMillis);
        if (RefusalsOf(rows.Session) != Reserves)
            own.Put(KeyOf(rows.Session), [Reserves], rows.Session);
        answer.Int64(ticket);
        return isFirst ? AnswerCode.Done : AnswerCode.No;
    }

    /// <summary>Implements <see cref="TransactionOperation.Release"/>.</summary>
    public AnswerCode Release(ref ByteReader r, Rows rows)
    {
        long ticket = ReadRequest(ref r, rows);
        foreach (var row in _rows)
        foreach (var mode in Modes) // the attempts may have used the row in different ways
        {
            var key = KeyOf(row with { Mode = mode }, ticket);
            if (own.TryGet(key, out var reserved) && reserved.Owner == rows.Session)
                own.Delete(key);
        }
        return AnswerCode.Done;
    }

    /// <summary>Finds the first part that uses a row which an older transaction has reserved, and counts the refusal.</summary>
    /// <returns>The index of the part, or -1 if the transaction may proceed.</returns>
    public int FindBlockedPart(ByteReader parts, long ticket, Rows rows)
    {
        own.BeginInternal(rows, RowKeys.Reservations);
        if (!own.TryGetFrom([Reservation], out var any) || any.Key[0] != Reservation)
            return -1;
        byte refusals = RefusalsOf(rows.Session);
        if (refusals == MaxRefusals)
            return -1;
        for (int i = 0, count = parts.Int32(); i < count && parts.Ok; i++)
        {
            _rows.Clear();
            AddRows(TransactionPart.Read(ref parts), ModeInCommit);
            if (!HasOlder(ticket))
                continue;
            if (refusals != Reserves)
                own.Put(KeyOf(rows.Session), [(byte)(refusals + 1)], rows.Session);
            return i;
        }
        return -1;
    }

    /// <summary>Checks whether any part uses a row that an older transaction has reserved. No session is let pass.</summary>
    public bool IsAnyReserved(ByteReader parts, long ticket, Rows rows)
    {
        own.BeginInternal(rows, RowKeys.Reservations);
        _rows.Clear();
        for (int left = parts.Int32(); left > 0 && parts.Ok; left--)
            AddRows(TransactionPart.Read(ref parts), ModeInCommit);
        return HasOlder(ticket);
    }

    /// <summary>Gets the lowest ticket that is issued at a log time.</summary>
    public static long FirstTicketAt(long timeMillis) => timeMillis << VersionBits;

    private bool HasOlder(long ticket)
    {
        foreach (var row in _rows)
            if (TryGetOlder(row, ticket, out _))
                return true;
        return false;
    }

    /// <summary>Reads the rows of a request into <see cref="_rows"/> and returns its ticket.</summary>
    private long ReadRequest(ref ByteReader r, Rows rows)
    {
        if (!rows.HasLeader || rows.Level < Since.Reservations)
            throw new FunctionException("cannot reserve rows: this needs a protocol with a leader and release 0.2.0 on all members");
        Func<DataChange, ReservationMode> modeOf =
            rows.Level >= Since.SharedReservations ? RequestedMode : static _ => ReservationMode.Exclusive;
        _rows.Clear();
        for (int left = r.Int32(); left > 0 && r.Ok; left--)
            AddRows(TransactionPart.Read(ref r), modeOf);
        long ticket = r.Int64();
        if (ticket < 0 || _rows.Count is 0 or > TransactionLog.MaxReservedRows)
            throw new FunctionException($"a reservation needs 1 to {TransactionLog.MaxReservedRows} rows and a ticket of 0 or more");
        own.BeginInternal(rows, RowKeys.Reservations);
        return ticket;
    }

    /// <summary>Adds the hashes of the part's rows. A collision only makes two unrelated transactions take turns.</summary>
    private void AddRows(in TransactionPart part, Func<DataChange, ReservationMode> modeOf)
    {
        if (TransactionParts.IsItem(part))
            return;
        ulong primitive = Hash64.Of(part.Name, (ulong)part.Kind);
        var r = new ByteReader(part.Arguments);
        FenceMark.Read(ref r);
        for (int left = r.Int32(); left > 0 && r.Ok; left--)
        {
            var change = DataChange.Read(ref r);
            _rows.Add(new(Hash64.Of(change.Key, primitive), modeOf(change)));
        }
    }

    private static ReservationMode RequestedMode(DataChange change) =>
        change is { Action: DataAction.Check, Value: [<= (byte)ReservationMode.Write and var mode] }
            ? (ReservationMode)mode
            : ReservationMode.Exclusive;

    /// <summary>Classifies one change. A commit has two for a row that it reads and writes, so any reservation blocks one of them.</summary>
    private static ReservationMode ModeInCommit(DataChange change) =>
        change.Action == DataAction.Check ? ReservationMode.Read : ReservationMode.Write;

    private byte RefusalsOf(long session) => own.TryGet(KeyOf(session), out var row) ? row.Value[0] : (byte)0;

    /// <summary>Gets a reservation of the row that is just ahead of the ticket, and that cannot be shared with this use.</summary>
    private bool TryGetOlder(RowUse row, long ticket, out Row ahead)
    {
        foreach (var mode in Modes)
        {
            if (mode == row.Mode && mode != ReservationMode.Exclusive)
                continue;
            var key = KeyOf(row with { Mode = mode }, ticket);
            if (own.ScanBack(key).TryNext(key[..RowBytes], out ahead))
                return true;
        }
        ahead = default;
        return false;
    }

    private ReadOnlySpan<byte> KeyOf(RowUse row, long ticket)
    {
        _key.Clear();
        _key.Byte(Reservation);
        _key.Int64Big((long)row.Hash + (long)row.Mode);
        _key.Int64Big(ticket);
        return _key.Written;
    }

    private ReadOnlySpan<byte> KeyOf(long session)
    {
        _key.Clear();
        _key.Byte(Client);
        _key.Int64Big(session);
        return _key.Written;
    }

    /// <summary>
    /// Gets the running time at which the newest reservation was made. An earlier leader has counted that far, so a new one continues from
    /// there. From the written number alone, a reservation would block others for longer than promised.
    /// </summary>
    public static long LastMadeAt(RowTable rows)
    {
        long last = 0;
        byte[] prefix = [.. RowKeys.Reservations, Reservation];
        for (var at = rows.Seek(prefix); rows.At(at) is not 0 and var row && rows.Key(row).StartsWith(prefix); at = rows.Next(at))
            last = Math.Max(last, rows[row].ExpiresAt - rows[row].Ttl);
        return last;
    }

    private readonly record struct RowUse(ulong Hash, ReservationMode Mode);
}
