using Quorate.Runtime.Replica;
using Quorate.Storage;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Writes the states of recovered replicas as snapshots, one at a time, and makes each the start of its log (storage.md §4.5). The caller
/// polls the stores, and closes them, which makes the journal's records durable.
/// </summary>
internal sealed class OfflineSnapshots
{
    public const int SliceBytes = 1024 * 1024;
    private readonly Queue<(OfflineReplica Replica, MemberStore Into)> _waiting = [];
    private readonly ByteWriter _slice = new();
    private readonly ByteWriter _second = new();
    private OfflineReplica? _current; // the replica being written
    private MemberStore _into = null!;
    private SnapshotWriter _writer = null!;
    private bool _finished;

    /// <summary>
    /// Determines whether a log without entries belongs to a snapshot that this class wrote. Releases up to 0.4.0 left only the promise in
    /// the journal. The only voter of a new log receives no promise from others, so only a recovery can have skipped its terms.
    /// </summary>
    /// <param name="assignment">The assignment of a group's partition, or null for the root.</param>
    public static bool WasWritten(IdentityFile identity, ReplicaAssignment? assignment, Promise promise)
    {
        if (promise.Term < RecoveryEpochs.RootJump)
            return false;
        var formed = assignment?.Formed
            ?? (BootstrapRecord.Decode(identity.BootstrapState.Span) is { Import: null } root ? root.Configuration : null);
        return formed is { VoterCount: 1 } && formed.IsVoter(identity.Self, identity.Directory);
    }

    /// <summary>Writes the promise not to vote below the term, and queues the snapshot. Returns the ticket of the promise.</summary>
    public Ticket Add(OfflineReplica replica, MemberStore into, ulong term)
    {
        var promise = new Outbox();
        var ticket = promise.PersistPromise(new Promise(term, 0, 0));
        into.Journal.Partition(replica.Number).Gather(promise.Actions[0], default);
        _waiting.Enqueue((replica, into));
        return ticket;
    }

    /// <summary>Returns true when all snapshots are stored. Throws <see cref="DiskException"/> if one cannot be written.</summary>
    public bool Poll()
    {
        if (_current is null && _waiting.TryDequeue(out var next))
            BeginWrite(next.Replica, next.Into);
        if (_current is not null)
            Write(_current);
        return _current is null && _waiting.Count == 0;
    }

    private void BeginWrite(OfflineReplica replica, MemberStore into)
    {
        IReplicaState state = replica.Sessions;
        _current = replica;
        _into = into;
        _finished = false;
        _writer = into.Snapshots.BeginWrite(replica.Number, replica.Position);
        state.BeginSnapshot(_slice, _second, int.MaxValue);
        _writer.Append(_slice.Written);
        _writer.Append(_second.Written);
    }

    private void Write(OfflineReplica replica)
    {
        IReplicaState state = replica.Sessions;
        while (!_finished && _writer.Unwritten < Limits.SnapshotUnwrittenBytes)
        {
            _finished = state.WriteSnapshotSlice(SliceBytes, _slice);
            if (_slice.Length > 1)
                _writer.Append(_slice.Written);
            if (_finished)
                _writer.Finish(state.RowCount);
        }
        while (_into.Snapshots.TryTakeEvent(out var e))
        {
            if (e.Kind != SnapshotEventKind.Stored)
                throw new DiskException(DiskFailure.Broken, e.Reason);
            var outbox = new Outbox();
            outbox.PersistSwitch(e.Body, keepTail: false);
            _into.Journal.Partition(replica.Number).Gather(outbox.Actions[0] with { Ticket = default }, default);
            _current = null;
        }
    }
}
