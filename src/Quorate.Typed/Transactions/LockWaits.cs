using Quorate.Primitives;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Holds the requests of one connection that need a row which a transaction has locked (transactions.md §3). When the lock is released,
/// a read runs again, and a command is refused so that the client sends it again.
/// </summary>
internal sealed class LockWaits(FramedConnection client, ConnectionCommands commands, ConnectionReads reads)
{
    /// <summary>A transaction normally takes milliseconds. One that holds a lock this long is waiting for unavailable members.</summary>
    private const long MaxWaitMicros = 10_000_000;

    /// <summary>The memory limit for the waiting requests of one connection. Each turn visits all of them.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>The memory of a waiting request, without its key and its frame.</summary>
    private const int EntryBytes = 192;

    private readonly List<Entry> _entries = [];
    private bool _isRegistered;

    /// <summary>A waiting request.</summary>
    /// <param name="Key">The full key of the row. It is empty for a decision that waits for a backup's hold.</param>
    /// <param name="Lock">The holder of the lock, as returned by <see cref="RowStore.LockOf"/>.</param>
    /// <param name="Since">The start of the wait, in monotonic microseconds.</param>
    /// <param name="Command">The command number, or 0 for a read.</param>
    /// <param name="Read">The whole frame of a read.</param>
    /// <param name="Version">The version that was applied when the request first ran.</param>
    private readonly record struct Entry(byte[] Key, long Lock, long Since, long Command, byte[] Read, long Version)
    {
        public int Bytes => EntryBytes + Key.Length + Read.Length;
    }

    /// <summary>Gets the time at which the oldest request times out, or a hold expires.</summary>
    public long Deadline => _entries.Count == 0 ? Instant.Never : _entries.Min(DeadlineOf);

    private long DeadlineOf(Entry entry) =>
        Math.Min(entry.Since + MaxWaitMicros, entry.Key.Length == 0 ? client.Frontend.Cluster.Hold!.Until : Instant.Never);

    /// <summary>Keeps a decision until no backup holds decisions any longer (backup.md §3).</summary>
    public void AddHeldDecision(long number) => AddCommand([], number);

    public void AddCommand(ReadOnlySpan<byte> key, long number) => Add(key, number, default, client.Sessions.Now.Micros, long.MaxValue);

    public void AddRead(ReadOnlySpan<byte> key, ReadOnlySpan<byte> frame, long since, long firstVersion) =>
        Add(key, 0, frame, since, firstVersion);

    private void Add(ReadOnlySpan<byte> key, long command, ReadOnlySpan<byte> read, long since, long firstVersion)
    {
        long version = Math.Min(firstVersion, client.Sessions.LastZxid);
        var entry = new Entry(key.ToArray(), key.IsEmpty ? 0 : client.Frontend.Store.LockOf(key), since, command, read.ToArray(), version);
        if (client.Charges.LockBytes + entry.Bytes > MaxBytes || !client.Charges.ChargeWaiting(entry.Bytes))
        {
            Refuse(entry, AnswerCode.Busy, ClientMemory.InputFull);
            return;
        }
        if (!_isRegistered)
            client.Frontend.LockWaits.Add(this);
        _isRegistered = true;
        client.Sessions.OnFrontendWork();
        Keep(entry);
    }

    private void Keep(in Entry entry)
    {
        _entries.Add(entry);
        client.Charges.LockBytes += entry.Bytes;
    }

    /// <summary>Resumes the requests whose row is free or has another holder, and refuses those that have timed out.</summary>
    public void Resume(long now)
    {
        var waiting = _entries.ToArray();
        _entries.Clear();
        client.Charges.LockBytes = 0;
        client.BeginOutput();
        foreach (var entry in waiting)
        {
            if (!client.IsOpen)
                return;
            if (now - entry.Since >= MaxWaitMicros)
                RefuseTimedOut(entry);
            else if (IsBlocked(entry))
                Keep(entry);
            else if (entry.Command != 0)
                client.RefuseFrame(ClientFrame.Command, entry.Command, AnswerCode.Locked, "");
            else if (MayReply())
                reads.Answer(entry.Read, entry.Since, entry.Version);
            else
                Refuse(entry, AnswerCode.Busy, "this client has not read its earlier responses");
        }
        client.Charges.ChargeWaiting();
        client.FlushOutput();
        if (_entries.Count == 0)
            Clear();
    }

    private bool MayReply()
    {
        return client.AcceptsFrames && !reads.HoldsTooMuch;
    }

    private bool IsBlocked(in Entry entry) =>
        entry.Key.Length == 0
            ? client.Frontend.Cluster.Hold!.IsActive
            : client.Frontend.Store.LockOf(entry.Key) == entry.Lock && entry.Lock != 0 && !BlocksWindow(entry);

    /// <summary>
    /// Determines whether a command that waits for its turn must be sent again under a new number. The client could otherwise run out of
    /// numbers, and could not send the commit that this command waits for.
    /// </summary>
    private bool BlocksWindow(in Entry entry) =>
        entry.Command != 0
        && commands.LastNumber - entry.Command >= ConnectionCommands.MaxUnconfirmed * 3 / 4
        && entry.Key.AsSpan().StartsWith(RowKeys.Reservations);

    public void Clear()
    {
        if (_isRegistered)
            client.Frontend.LockWaits.Remove(this);
        _isRegistered = false;
        _entries.Clear();
        _entries.TrimExcess();
    }

    private void RefuseTimedOut(in Entry entry)
    {
        const string reason = "the data is locked by a cross-partition transaction that is waiting for unavailable members";
        Refuse(entry, AnswerCode.Locked, reason);
    }

    private void Refuse(in Entry entry, AnswerCode code, string reason)
    {
        long id = entry.Command != 0 ? entry.Command : new ByteReader(entry.Read.AsSpan(1)).Int64();
        client.RefuseFrame(entry.Command != 0 ? ClientFrame.Command : ClientFrame.Ask, id, code, reason);
    }
}
