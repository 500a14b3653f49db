using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Sends snapshots to followers at low priority. The snapshots of all partitions share one queue per peer, so one may wait for long. While
/// it waits, it pins neither its file nor the log: the newest snapshot is sent when its turn comes (partitions.md §5).
/// </summary>
internal partial class ReplicaHost
{
    /// <summary>
    /// The time within which a follower must report a snapshot that it has received. That is enough to sync, verify and restore it.
    /// </summary>
    private const long InstallTimeoutMicros = 60_000_000;

    private readonly List<SnapshotBody> _queuedBodies = [];
    private readonly List<(ReplicaId To, long Index, long Until)> _delivered = [];

    private protected virtual bool SendBody(ReplicaId to, BodyMessage message)
    {
        var body = _store.Snapshots.Newest(Partition);
        var header = _mesh.BeginHeader();
        if (
            !_mesh.IsUp(to)
            || body.Snapshot.IsNone
            || body.Snapshot.Index != message.Body.Snapshot.Index
            || _codec.Encode(message, _log, header) != EntryRead.Here
        )
        {
            MarkUndelivered(to);
            return false;
        }
        if (_queuedBodies.Find(waiting => waiting.To == to) is not { } place)
        {
            _queuedBodies.Add(place = new SnapshotBody(this, to));
            _mesh.QueueBulk(to, place);
        }
        place.Name(body, header.Written.ToArray());
        return true;
    }

    /// <summary>
    /// Makes the core resend to each waiting peer, because a newer snapshot was stored. The new one keeps the old position in the queue.
    /// </summary>
    private void WithdrawWaiting()
    {
#if MUTANTS
        if (Mutants.On(Mutant.WaitingSnapshotGrowsOld))
            return;
#endif
        if (_queuedBodies.Count == 0)
            return;
        foreach (var waiting in _queuedBodies)
            MarkUndelivered(waiting.To);
        NotifyUndelivered();
    }

    /// <summary>
    /// Reports received snapshots that were never confirmed as undelivered, because the core would otherwise wait forever.
    /// </summary>
    private void CheckDelivered()
    {
        for (int i = _delivered.Count - 1; i >= 0; i--)
        {
            var (to, index, until) = _delivered[i];
            bool taken = Status.Role != Role.Leader || _state.HasApplied(to, index);
            if (!taken && _now.Micros < until)
                continue;
            _delivered.RemoveAt(i);
            if (!taken)
                MarkUndelivered(to);
        }
    }

    /// <summary>A queued snapshot for one peer, which the mesh reads when its turn comes.</summary>
    private sealed class SnapshotBody(ReplicaHost host, ReplicaId to) : IBulkSource
    {
        private BodyHandle _named;
        private byte[] _header = [];
        private BodyStream? _stream;

        public ReplicaId To => to;
        public ReadOnlySpan<byte> Header => _header;
        public long Length => _named.Bytes;
        public bool HasPriority => host.IsPressing;

        public void Name(in BodyHandle body, byte[] header) => (_named, _header) = (body, header);

        public bool TryBegin()
        {
            host._queuedBodies.Remove(this);
            if (host._store.Snapshots.Newest(host.Partition).Snapshot != _named.Snapshot)
                return false;
            _stream = host._store.Snapshots.OpenBody(_named);
            if (_stream is null)
                return false; // another file of the same snapshot has taken its place
            host._eventLog.Log(LogEvent.Snapshot, 1, $"sending the snapshot at index {_named.Snapshot.Index} ({Length} bytes) to {to}");
            return true;
        }

        public int Read(long offset, Span<byte> into) => _stream!.Read(offset, into);

        public void Done(bool delivered)
        {
            host._queuedBodies.Remove(this);
            _stream?.End();
            if (delivered)
                host._delivered.Add((to, _named.Snapshot.Index, host._now.Micros + InstallTimeoutMicros));
            else
                host.MarkUndelivered(to);
        }
    }
}
