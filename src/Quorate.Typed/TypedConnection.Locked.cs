using Quorate.Primitives;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Whoever needs a row that a transaction has in hand waits here until that is over (transactions.md §3).</summary>
internal sealed partial class TypedConnection
{
    /// <summary>
    /// A transaction takes milliseconds. One that lasts so long waits for members that are away, and whoever waits for it is told.
    /// </summary>
    internal const long LongestLockMicros = 10_000_000;

    /// <summary>The memory of the requests of one connection that wait for locks. Each turn visits all of them.</summary>
    private const int MostLockedBytes = 4 * 1024 * 1024;

    /// <summary>The memory of a waiting request, without its key and its frame.</summary>
    private const int LockedEntryBytes = 192;

    private readonly List<Locked> _locked = [];
    private int _lockedBytes;
    private bool _waitsForLocks;

    /// <summary>While a read that has waited runs again, the version that was applied when it first ran.</summary>
    private long _readSince = long.MaxValue;

    /// <param name="Key">Of the row, whole.</param>
    /// <param name="Lock">Who has it, as <see cref="RowSpace.LockOf"/> says.</param>
    /// <param name="Since">Monotone microseconds.</param>
    /// <param name="Command">Its number; 0: a read.</param>
    /// <param name="Read">The whole frame.</param>
    /// <param name="Version">The version that was applied when it first ran.</param>
    private readonly record struct Locked(byte[] Key, long Lock, long Since, long Command, byte[] Read, long Version)
    {
        public int Bytes => LockedEntryBytes + Key.Length + Read.Length;
    }

    /// <summary>When the first of them has waited too long.</summary>
    internal long LockedUntil => _locked.Count == 0 ? Instant.Never : _locked.Min(static l => l.Since) + LongestLockMicros;

    private void WaitForLock(ReadOnlySpan<byte> key, long command, ReadOnlySpan<byte> read, long since)
    {
        long version = Math.Min(_readSince, _sessions.LastZxid);
        var one = new Locked(key.ToArray(), _face.Space.LockOf(key), since, command, read.ToArray(), version);
        if (_lockedBytes + one.Bytes > MostLockedBytes || !ChargeWaiting(one.Bytes))
        {
            RefuseWaiting(one, AnswerCode.Busy, ClientMemory.InputFull);
            return;
        }
        if (!_waitsForLocks) _face.Locked.Add(this);
        _waitsForLocks = true;
        KeepLocked(one);
    }

    private void KeepLocked(in Locked one)
    {
        _locked.Add(one);
        _lockedBytes += one.Bytes;
    }

    /// <summary>Lets those go on whose row is free, or in another hand.</summary>
    internal void GoOnLocked(long now)
    {
        var waiting = _locked.ToArray();
        _locked.Clear();
        _lockedBytes = 0;
        BeginTurn();
        foreach (var one in waiting)
        {
            if (_stage != Stage.Open) return;
            if (now - one.Since >= LongestLockMicros) RefuseLocked(one);
            else if (_face.Space.LockOf(one.Key) == one.Lock && one.Lock != 0 && !BlocksWindow(one)) KeepLocked(one);
            else if (one.Command != 0) RefuseFrame(ClientFrame.Command, one.Command, AnswerCode.Locked, "");
            else if (HasRoom) AnswerAgain(one);
            else RefuseWaiting(one, AnswerCode.Busy, "this client has not read its earlier responses");
        }
        ChargeWaiting();
        Flush();
        if (_locked.Count == 0) LeaveLocks();
    }

    /// <summary>
    /// Determines whether a command that waits for its turn must be sent again under a new number. The client could otherwise run out of
    /// numbers, and could not send the commit that this command waits for.
    /// </summary>
    private bool BlocksWindow(in Locked one) =>
        one.Command != 0 && _lastNumber - one.Command >= MostUnconfirmed * 3 / 4 && one.Key.AsSpan().StartsWith(SpaceKeys.Reservations);

    private void AnswerAgain(in Locked read)
    {
        _readSince = read.Version;
        Answer(read.Read, read.Since);
        _readSince = long.MaxValue;
    }

    private void LeaveLocks()
    {
        if (_waitsForLocks) _face.Locked.Remove(this);
        _waitsForLocks = false;
        _locked.Clear();
        _locked.TrimExcess();
    }

    private void RefuseLocked(in Locked one)
    {
        const string reason = "a transaction over several partitions has this in hand, and its decision waits for members that are away";
        RefuseWaiting(one, AnswerCode.Locked, reason);
    }

    private void RefuseWaiting(in Locked one, AnswerCode code, string reason)
    {
        long id = one.Command != 0 ? one.Command : new ByteReader(one.Read.AsSpan(1)).Int64();
        RefuseFrame(one.Command != 0 ? ClientFrame.Command : ClientFrame.Ask, id, code, reason);
    }
}
