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
    private readonly List<int> _lengths = []; // payload lengths of the pending entries
    private int _done; // how many of the pending writes are durable

    /// <summary>Whether a snapshot keeps the entries after it (<see cref="Quorate.Storage.StorageOptions.EntriesAreVotes"/>).</summary>
    public bool EntriesAreVotes { get; init; }

    public LogMap Log { get; private set; } = new();
    public Promise Promise { get; private set; }

    public void OnPersist(in OutboxAction action, ReadOnlySpan<Entry> entries)
    {
        _pending.Add(new Written(action, _lengths.Count, entries.Length));
        foreach (ref readonly var entry in entries)
            _lengths.Add(entry.Payload.Length);
    }

    public void OnDurable(Ticket upTo)
    {
        var pending = CollectionsMarshal.AsSpan(_pending);
        while (_done < pending.Length && pending[_done].Ticket <= upTo)
            Promise = After(Log, Promise, pending[_done++]);
        if (_done == _pending.Count)
            Clear();
        else if (_done > ForgottenAtOnce)
            ForgetDone();
    }

    /// <summary>Checks that recovery returned everything durable plus a prefix of the pending writes.</summary>
    public void OnRecovered(int node, LogMap log, in Promise promise, in SnapshotIdentity snapshot)
    {
        var (mine, held) = (Log.Copy(), Promise);
        int tried = _done;
        while (
            !(
                held == promise
                && (Same(Based(mine, snapshot), log) || (tried < _pending.Count && PartOf(mine, _pending[tried], log, snapshot)))
            )
        )
        {
            if (tried == _pending.Count)
                throw NotAPrefix(node, log, promise, snapshot);
            held = After(mine, held, _pending[tried++]);
        }
        Clear();
        Log = log.Copy();
        Promise = promise;
    }

    private BreachException NotAPrefix(int node, LogMap log, in Promise promise, in SnapshotIdentity snapshot)
    {
        var pending = _pending
            .Skip(_done)
            .Select(p => $"{p.Kind} {p.First} x{p.Count} t{p.Term} {(p.Kind == PersistKind.Promise ? p.Promise : null)}");
        return new BreachException(
            "RecoveryIsAPrefix",
            $"n{node} recovered log {log.BeginIndex}..{log.Last} of term {log.LastTerm}, {promise}, snapshot {snapshot.Index}, "
                + $"but had stored log {Log.BeginIndex}..{Log.Last} of term {Log.LastTerm}, {Promise}; pending: {string.Join(", ", pending)}"
        );
    }

    private void ForgetDone()
    {
        int lengths = _pending[_done].LengthsAt;
        _lengths.RemoveRange(0, lengths);
        _pending.RemoveRange(0, _done);
        foreach (ref var written in CollectionsMarshal.AsSpan(_pending))
            written = written with { LengthsAt = written.LengthsAt - lengths };
        _done = 0;
    }

    private void Clear()
    {
        _pending.Clear();
        _lengths.Clear();
        _done = 0;
    }

    // A long write spans several batches, so a prefix of its entries may survive.
    private bool PartOf(LogMap mine, in Written next, LogMap log, in SnapshotIdentity snapshot)
    {
        int count = next.Kind switch
        {
            PersistKind.Append => (int)Math.Clamp(log.Last - next.First + 1, 0, next.Count),
            PersistKind.Put => CountOf(log, next),
            _ => 0,
        };
        if (count == 0 || count == next.Count)
            return false;
        var part = mine.Copy();
        After(part, default, next with { Count = count });
        return Same(Based(part, snapshot), log);
    }

    // A snapshot can be ahead of the log, because a node may apply committed entries before it stores them. The log then starts there.
    private LogMap Based(LogMap log, in SnapshotIdentity snapshot)
    {
        if (snapshot.IsNone || snapshot.Index < log.BeginIndex || log.Matches(snapshot.Index, snapshot.Term))
            return log;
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
        while (count < put.Count && log.Matches(put.First + count, put.Term))
            count++;
        return count;
    }

    private static bool Same(LogMap a, LogMap b)
    {
        if (a.Last != b.Last || a.LastTerm != b.LastTerm)
            return false;
        for (long i = Math.Max(a.BeginIndex, b.BeginIndex); i <= a.Last; i++)
            if (!a.TryTermOf(i, out ulong x) || !b.TryTermOf(i, out ulong y) || x != y)
                return false;
        return true;
    }

    /// <summary>Applies a write to the log and returns the resulting promise.</summary>
    private Promise After(LogMap log, Promise promise, in Written v)
    {
        switch (v.Kind)
        {
            case PersistKind.Promise:
                return v.Promise;
            case PersistKind.Append:
                log.TruncateAfter(v.First - 1);
                for (int i = 0; i < v.Count; i++)
                    log.Append(v.Term, _lengths[v.LengthsAt + i]);
                break;
            case PersistKind.Put:
                for (int i = 0; i < v.Count; i++)
                    Put(log, v.First + i, v.Term, _lengths[v.LengthsAt + i]);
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
                if (v.First <= log.Last && log.Matches(v.First, v.Term))
                    log.BeginAt(v.First);
                else
                    log.Reset(v.First, v.Term);
                break;
        }
        return promise;
    }

    private static void Put(LogMap log, long index, ulong term, int length)
    {
        if (index == log.Last + 1)
            log.Append(term, length);
        else
            log.Put(index, term, length);
    }

    // Staged entries join the log only when a switch adopts them.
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
        for (int i = 0; i < v.Count; i++)
            _staged.Add((v.Term, _lengths[v.LengthsAt + i]));
    }

    private void Adopt(LogMap log)
    {
        if (_staged.Count == 0)
            return;
        log.TruncateAfter(_stagedFirst - 1);
        foreach (var (term, length) in _staged)
            log.Append(term, length);
        _staged.Clear();
    }

    /// <summary>A persist request without its payload.</summary>
    private readonly record struct Written(
        PersistKind Kind,
        Ticket Ticket,
        long First,
        long Last,
        ulong Term,
        Promise Promise,
        SnapshotIdentity Snapshot,
        bool KeepTail,
        int LengthsAt,
        int Count
    )
    {
        public Written(in OutboxAction action, int lengthsAt, int count)
            : this(
                action.Persist,
                action.Ticket,
                action.First,
                action.Last,
                action.Term,
                action.Promise,
                action.Snapshot,
                action.KeepTail,
                lengthsAt,
                count
            ) { }
    }
}
