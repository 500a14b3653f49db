using System.Runtime.InteropServices;

namespace Quorate.Simulation.Core;

/// <summary>
/// Models the log and promise that would survive a crash in one directory, and the writes still in flight. It follows persist requests and
/// tickets independently of the storage. After a restart, the storage must hold exactly the durable part plus a prefix of the rest
/// (storage.md §2).
/// </summary>
internal sealed class CoreShadow
{
    private const int ForgottenAtOnce = 256;
    private readonly List<Written> _pending = [];
    private readonly List<int> _lengths = []; // of the pending appends' payloads
    private int _done;                        // of the pending ones are durable

    /// <summary>A snapshot takes nothing above it away (<see cref="Quorate.Storage.StorageOptions.EntriesAreVotes"/>).</summary>
    public bool EntriesAreVotes { get; init; }

    public LogMap Log { get; private set; } = new();
    public Promise Promise { get; private set; }

    public void OnPersist(in OutboxAction action, ReadOnlySpan<Entry> entries)
    {
        _pending.Add(new Written(action, _lengths.Count, entries.Length));
        foreach (ref readonly var entry in entries) _lengths.Add(entry.Payload.Length);
    }

    public void OnDurable(Ticket upTo)
    {
        var pending = CollectionsMarshal.AsSpan(_pending);
        while (_done < pending.Length && pending[_done].Ticket <= upTo) Promise = After(Log, Promise, pending[_done++]);
        if (_done == _pending.Count) Clear();
        else if (_done > ForgottenAtOnce) ForgetDone();
    }

    /// <summary>RecoveryIsAPrefix: what was durable, and of what was not the first part.</summary>
    public void OnRecovered(int node, LogMap log, in Promise promise, in SnapshotIdentity snapshot)
    {
        var (mine, held) = (Log.Copy(), Promise);
        int tried = _done;
        while (!(held == promise && (Same(Based(mine, snapshot), log) || (tried < _pending.Count && PartOf(mine, _pending[tried], log, snapshot)))))
        {
            if (tried == _pending.Count)
                throw new BreachException("RecoveryIsAPrefix", $"n{node}: durable was log {Log.BeginIndex}..{Log.Last} of term {Log.LastTerm}, {Promise}; recovered {log.BeginIndex}..{log.Last} of term {log.LastTerm}, {promise}, snapshot {snapshot.Index}; under way: {string.Join(", ", _pending.Skip(_done).Select(p => $"{p.Kind} {p.First} x{p.Count} t{p.Term} {(p.Kind == PersistKind.Promise ? p.Promise : null)}"))}");
            held = After(mine, held, _pending[tried++]);
        }
        Reset(log, promise);
    }

    public void Reset(LogMap log, in Promise promise)
    {
        Clear();
        Log = log.Copy();
        Promise = promise;
    }

    private void ForgetDone()
    {
        int lengths = _pending[_done].LengthsAt;
        _lengths.RemoveRange(0, lengths);
        _pending.RemoveRange(0, _done);
        foreach (ref var written in CollectionsMarshal.AsSpan(_pending)) written = written with { LengthsAt = written.LengthsAt - lengths };
        _done = 0;
    }

    private void Clear()
    {
        _pending.Clear();
        _lengths.Clear();
        _done = 0;
    }

    // A long write takes several batches: its first entries may be there, in order.
    private bool PartOf(LogMap mine, in Written next, LogMap log, in SnapshotIdentity snapshot)
    {
        int count = next.Kind switch
        {
            PersistKind.Append => (int)Math.Clamp(log.Last - next.First + 1, 0, next.Count),
            PersistKind.Put => CountOf(log, next),
            _ => 0,
        };
        if (count == 0 || count == next.Count) return false;
        var part = mine.Copy();
        After(part, default, next with { Count = count });
        return Same(Based(part, snapshot), log);
    }

    // An own snapshot may be ahead of the own log: what was committed by others was applied before the own disk held it. Then it is the base.
    private LogMap Based(LogMap log, in SnapshotIdentity snapshot)
    {
        if (snapshot.IsNone || snapshot.Index < log.BeginIndex || log.Matches(snapshot.Index, snapshot.Term)) return log;
        if (EntriesAreVotes && log.Last > snapshot.Index)
        {
            var above = log.Copy();
            above.BeginAt(snapshot.Index, snapshot.Term);
            return above;
        }
        var based = new LogMap();
        based.Reset(snapshot.Index, snapshot.Term);
        return based;
    }

    private static int CountOf(LogMap log, in Written put)
    {
        int count = 0;
        while (count < put.Count && log.Matches(put.First + count, put.Term)) count++;
        return count;
    }

    private static bool Same(LogMap a, LogMap b)
    {
        if (a.Last != b.Last || a.LastTerm != b.LastTerm) return false;
        for (long i = Math.Max(a.BeginIndex, b.BeginIndex); i <= a.Last;)
        {
            if (!a.TryTermOf(i, out ulong x) || !b.TryTermOf(i, out ulong y) || x != y) return false;
            i++;
        }
        return true;
    }

    /// <summary>Changes the log; the promise that stands behind it is returned.</summary>
    private Promise After(LogMap log, Promise promise, in Written v)
    {
        switch (v.Kind)
        {
            case PersistKind.Promise:
                return v.Promise;
            case PersistKind.Append:
                log.TruncateAfter(v.First - 1);
                for (int i = 0; i < v.Count; i++) log.Append(v.Term, _lengths[v.LengthsAt + i]);
                break;
            case PersistKind.Put:
                for (int i = 0; i < v.Count; i++) Put(log, v.First + i, v.Term, _lengths[v.LengthsAt + i]);
                break;
            case PersistKind.Stamp:
                log.Stamp(v.First, v.Last, v.Term);
                break;
            case PersistKind.Stage:
                Stage(v);
                break;
            case PersistKind.Switch when v.Snapshot.IsNone:
                Adopt(log);
                return v.Promise == default ? promise : v.Promise;
            case PersistKind.Cut:
                log.TruncateAfter(v.First - 1);
                break;
            case PersistKind.Switch when v.KeepTail:
                log.BeginAt(v.Snapshot.Index, v.Snapshot.Term);
                return v.Promise == default ? promise : v.Promise;
            case PersistKind.Switch:
                log.Reset(v.Snapshot.Index, v.Snapshot.Term);
                return v.Promise == default ? promise : v.Promise;
            case PersistKind.LogBegin:
                if (v.First <= log.Last && log.Matches(v.First, v.Term)) log.BeginAt(v.First);
                else log.Reset(v.First, v.Term);
                break;
            default:
                break;
        }
        return promise;
    }

    private static void Put(LogMap log, long index, ulong term, int length)
    {
        if (index == log.Last + 1) log.Append(term, length);
        else log.Put(index, term, length);
    }

    // Live and not in the log: of a recovery it is seen when it is adopted.
    private readonly List<(ulong Term, int Length)> _staged = [];
    private long _stagedFirst;

    private void Stage(in Written v)
    {
        if (_staged.Count == 0 || v.First < _stagedFirst)
        {
            _staged.Clear();
            _stagedFirst = v.First;
        }
        _staged.RemoveRange((int)(v.First - _stagedFirst), (int)(_stagedFirst + _staged.Count - v.First));
        for (int i = 0; i < v.Count; i++) _staged.Add((v.Term, _lengths[v.LengthsAt + i]));
    }

    private void Adopt(LogMap log)
    {
        if (_staged.Count == 0) return;
        log.TruncateAfter(_stagedFirst - 1);
        foreach (var (term, length) in _staged) log.Append(term, length);
        _staged.Clear();
    }

    /// <summary>A persist request without its payload.</summary>
    private readonly record struct Written(PersistKind Kind, Ticket Ticket, long First, long Last, ulong Term, Promise Promise, SnapshotIdentity Snapshot, bool KeepTail, int LengthsAt, int Count)
    {
        public Written(in OutboxAction action, int lengthsAt, int count) : this(action.Persist, action.Ticket, action.First, action.Last, action.Term, action.Promise, action.Snapshot, action.KeepTail, lengthsAt, count)
        {
        }
    }
}
