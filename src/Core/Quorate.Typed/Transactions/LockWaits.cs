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
    /// <summary>The memory limit for the waiting requests of one connection.</summary>
    private const int MaxBytes = 8 * 1024 * 1024;

    private readonly PartitionLockWaits _partition = PartitionLockWaits.Of(client.Frontend);
    private readonly List<LockWait> _waits = [];

    /// <summary>The commands that have waited for a reservation, oldest first.</summary>
    private readonly Queue<LockWait> _reserving = new();

    /// <inheritdoc cref="PartitionLockWaits.Deadline"/>
    public long Deadline => _partition.Deadline;

    /// <inheritdoc cref="PartitionLockWaits.Resume"/>
    public void Resume(long now) => _partition.Resume(now);

    /// <summary>Keeps a decision until no backup holds decisions any longer (backup.md §3).</summary>
    public void AddHeldDecision(long number) => AddCommand([], number);

    public void AddCommand(ReadOnlySpan<byte> key, long number) => Add(key, number, default, client.Sessions.Now.Micros, long.MaxValue);

    public void AddRead(ReadOnlySpan<byte> key, ReadOnlySpan<byte> frame, long since, long firstVersion) =>
        Add(key, 0, frame, since, firstVersion);

    private void Add(ReadOnlySpan<byte> key, long command, ReadOnlySpan<byte> read, long since, long firstVersion)
    {
        var wait = new LockWait(this, since)
        {
            Key = key.ToArray(),
            Lock = key.IsEmpty ? 0 : client.Frontend.Store.LockOf(key),
            Command = command,
            Read = read.ToArray(),
            Version = Math.Min(firstVersion, client.Sessions.LastZxid),
        };
        if (client.Charges.LockBytes + wait.Bytes > MaxBytes || !client.Charges.ChargeWaiting(wait.Bytes))
        {
            Refuse(wait, AnswerCode.Busy, ClientMemory.InputFull);
            return;
        }
        client.Sessions.OnFrontendWork();
        Keep(wait);
        if (command == 0 || !key.StartsWith(RowKeys.Reservations))
            return;
        if (_reserving.Count == 0)
            _partition.AddContender(this);
        _reserving.Enqueue(wait);
    }

    private void Keep(LockWait wait)
    {
        wait.ListIndex = _waits.Count;
        _waits.Add(wait);
        _partition.Add(wait);
        client.Charges.LockBytes += wait.Bytes;
    }

    private void Remove(LockWait wait)
    {
        var last = _waits[^1];
        _waits[last.ListIndex = wait.ListIndex] = last;
        _waits.RemoveAt(_waits.Count - 1);
        if (_waits.Count == 0)
            _waits.TrimExcess();
        _partition.Remove(wait);
        client.Charges.LockBytes -= wait.Bytes;
    }

    /// <summary>Continues a request whose lock has changed, or refuses one that has timed out.</summary>
    public void Resume(LockWait wait, long now)
    {
        const string timedOut = "the data is locked by a cross-partition transaction that is waiting for unavailable members";
        Remove(wait);
        if (!client.IsOpen)
            return;
        client.BeginOutput();
        if (now >= wait.Deadline)
            Refuse(wait, AnswerCode.Locked, timedOut);
        else if (IsBlocked(wait))
            Keep(wait);
        else if (wait.Command != 0)
            Refuse(wait, AnswerCode.Locked, "");
        else if (MayReply())
            reads.Answer(wait.Read, wait.Since, wait.Version);
        else
            Refuse(wait, AnswerCode.Busy, "this client has not read its earlier responses");
        client.Charges.ChargeWaiting();
        client.FlushOutput();
    }

    private bool MayReply()
    {
        return client.AcceptsFrames && !reads.HoldsTooMuch;
    }

    private bool IsBlocked(LockWait wait) =>
        wait.IsHeldDecision
            ? client.Frontend.Cluster.Hold!.IsActive
            : client.Frontend.Store.LockOf(wait.Key) == wait.Lock && wait.Lock != 0 && !BlocksWindow(wait);

    /// <summary>Ends the waits for a reservation that block the client's numbers. Returns whether others remain.</summary>
    public bool CheckWindow()
    {
        while (_reserving.TryPeek(out var oldest) && (!oldest.IsWaiting || BlocksWindow(oldest)))
            if (_reserving.Dequeue().IsWaiting)
                Resume(oldest, client.Sessions.Now.Micros);
        return _reserving.Count > 0;
    }

    /// <summary>
    /// Determines whether a command that waits for its turn must be sent again under a new number. The client could otherwise run out of
    /// numbers, and could not send the commit that this command waits for.
    /// </summary>
    private bool BlocksWindow(LockWait wait) =>
        wait.Command != 0
        && commands.LastNumber - wait.Command >= ConnectionCommands.MaxUnconfirmed * 3 / 4
        && wait.Key.AsSpan().StartsWith(RowKeys.Reservations);

    public void Clear()
    {
        while (_waits.Count > 0)
            Remove(_waits[^1]);
    }

    private void Refuse(LockWait wait, AnswerCode code, string reason)
    {
        long id = wait.Command != 0 ? wait.Command : new ByteReader(wait.Read.AsSpan(1)).Int64();
        client.RefuseFrame(wait.Command != 0 ? ClientFrame.Command : ClientFrame.Ask, id, code, reason);
    }
}
