using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Sends snapshots to followers at low priority. The snapshots of all partitions share one queue per peer, so one may wait for long. While
/// it waits, it pins neither its file nor the log: the newest snapshot is sent when its turn comes (partitions.md §5).
/// </summary>
internal sealed class OutgoingSnapshots(
    CoreDriver driver,
    PeerSender sender,
    IProtocolCodec codec,
    PeerFrames mesh,
    MemberStore store,
    PartitionLog log,
    IReplicaState state,
    IEventLog eventLog
)
{
    /// <summary>
    /// The time within which a follower must report a snapshot that it has received. That is enough to sync, verify and restore it.
    /// </summary>
    private const long InstallTimeoutMicros = 60_000_000;

    private readonly List<Transfer> _queued = [];
    private readonly List<(ReplicaId To, long Index, long Until)> _delivered = [];

    /// <summary>Gets whether clients may be waiting for this partition's followers to catch up. That is always so for the root.</summary>
    public bool IsPressing => mesh.Partition == 0 || state.HasClients;

    /// <summary>Queues the snapshot that a message names. Returns false if it cannot be sent.</summary>
    public bool Send(ReplicaId to, BodyMessage message)
    {
        var body = store.Snapshots.Newest(mesh.Partition);
        var header = mesh.BeginHeader();
        if (
            !mesh.IsUp(to)
            || body.Snapshot.IsNone
            || body.Snapshot.Index != message.Body.Snapshot.Index
            || codec.Encode(message, log, header) != EntryRead.Here
        )
        {
            sender.MarkUndelivered(to);
            return false;
        }
        if (_queued.Find(waiting => waiting.To == to) is not { } transfer)
        {
            transfer = new Transfer(this, to);
            _queued.Add(transfer);
            mesh.QueueBulk(to, transfer);
        }
        transfer.SetSnapshot(body, header.Written.ToArray());
        return true;
    }

    /// <summary>
    /// Makes the core resend to each waiting peer, because a newer snapshot was stored. The new one keeps the old position in the queue.
    /// </summary>
    public void WithdrawWaiting()
    {
        bool isAnyWaiting = _queued.Count > 0;
        Mutants.Swap(Mutant.WaitingSnapshotGrowsOld, ref isAnyWaiting, false);
        if (!isAnyWaiting)
            return;
        foreach (var waiting in _queued)
            sender.MarkUndelivered(waiting.To);
        sender.NotifyUndelivered();
    }

    /// <summary>
    /// Reports received snapshots that were never confirmed as undelivered, because the core would otherwise wait forever.
    /// </summary>
    public void CheckDelivered()
    {
        for (int i = _delivered.Count - 1; i >= 0; i--)
        {
            var (to, index, until) = _delivered[i];
            bool taken = driver.Status.Role != Role.Leader || state.HasApplied(to, index);
            if (!taken && driver.Now.Micros < until)
                continue;
            _delivered.RemoveAt(i);
            if (!taken)
                sender.MarkUndelivered(to);
        }
    }

    /// <summary>Opens the file of a transfer whose turn has come. Returns null if a newer file has replaced it.</summary>
    private BodyStream? Open(Transfer transfer)
    {
        _queued.Remove(transfer);
        var body = transfer.Body;
        if (store.Snapshots.Newest(mesh.Partition).Snapshot != body.Snapshot || store.Snapshots.OpenBody(body) is not { } stream)
            return null;
        eventLog.Log(
            LogEvent.Snapshot,
            Severity.Info,
            $"sending the snapshot at index {body.Snapshot.Index} ({body.Bytes} bytes) to {transfer.To}"
        );
        return stream;
    }

    private void OnEnded(Transfer transfer, bool delivered)
    {
        _queued.Remove(transfer);
        if (delivered)
            _delivered.Add((transfer.To, transfer.Body.Snapshot.Index, driver.Now.Micros + InstallTimeoutMicros));
        else
            sender.MarkUndelivered(transfer.To);
    }

    /// <summary>A queued snapshot for one peer, which the mesh reads when its turn comes.</summary>
    private sealed class Transfer(OutgoingSnapshots owner, ReplicaId to) : IBulkSource
    {
        private byte[] _header = [];
        private BodyStream? _stream;

        public ReplicaId To => to;
        public BodyHandle Body { get; private set; }
        public ReadOnlySpan<byte> Header => _header;
        public long Length => Body.Bytes;
        public bool HasPriority => owner.IsPressing;

        public void SetSnapshot(in BodyHandle body, byte[] header) => (Body, _header) = (body, header);

        public bool TryBegin()
        {
            _stream = owner.Open(this);
            return _stream is not null;
        }

        public int Read(long offset, Span<byte> into) => _stream!.Read(offset, into);

        public void Done(bool delivered)
        {
            _stream?.End();
            owner.OnEnded(this, delivered);
        }
    }
}
