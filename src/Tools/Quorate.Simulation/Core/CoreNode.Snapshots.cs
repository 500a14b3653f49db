using Quorate.Storage;

namespace Quorate.Simulation.Core;

/// <summary>Writes snapshots in slices over several turns, receives them whole, and restores them.</summary>
internal sealed partial class CoreNode
{
    private readonly Queue<CorePacket> _bodies = new();
    private readonly List<OutgoingBody> _outgoing = [];
    private CorePacket? _receiving;
    private long _snapshotSeenAt; // the applied index at the last check for a due snapshot

    public override bool SnapshotUnderWay => _snapshotPending || _receiving is not null;

    private void WriteSnapshot()
    {
        if (_writing is null)
        {
            _snapshotSeenAt = Applied;
            if (Applied == 0 || _snapshotPending || Machine.Configuration is null && Applied < 2)
                return;
            // Like the real host, take no second snapshot at one index: unapplied entries alone can keep a snapshot due.
            if (!(_log!.SnapshotDue(64) || Status.WantsSnapshot) || Applied <= _store!.Snapshots.Newest(0).Snapshot.Index)
                return;
            BeginSnapshot(Machine.Encode(), Machine.Digest);
        }
        WriteSlice(_world.Plan.SliceBytes, _world.Plan.Keys);
    }

    private void ProcessSnapshots()
    {
        while (_store!.Snapshots.TryTakeEvent(out var e))
        {
            switch (e.Kind)
            {
                case SnapshotEventKind.Stored:
                    _snapshotPending = false;
                    _hostInputs.Enqueue(new SnapshotStored(e.Identity));
                    break;
                case SnapshotEventKind.Failed:
                    _snapshotPending = false;
                    _hostInputs.Enqueue(new SnapshotFailed());
                    break;
                case SnapshotEventKind.Received when _receiving is { } corePacket:
                    _receiving = null;
                    if (Codec.Decode(corePacket.Bytes.Written, _chunks, e.Body) is { } message)
                        Hand(corePacket, message);
                    break;
                default:
                    if (_receiving is { } lost)
                        _hostInputs.Enqueue(new ReceiveFailed(new ReplicaId((byte)lost.From), e.Identity));
                    _receiving = null;
                    break;
            }
        }
        if (_receiving is null && _bodies.TryDequeue(out var next))
            BeginReceiving(next);
        Feed();
    }

    private void BeginReceiving(CorePacket corePacket)
    {
        if (_receiving is not null)
        {
            _bodies.Enqueue(corePacket);
            return;
        }
        _receiving = corePacket;
        var receiver = _store!.Snapshots.BeginReceive(0, corePacket.Snapshot, corePacket.Body!.Length);
        receiver.Append(corePacket.Body);
        receiver.Finish();
    }

    /// <summary>A snapshot body that is being sent.</summary>
    private sealed record OutgoingBody(ReplicaId To, ProtocolMessage Message, CorePacket Packet, BodyStream Stream, byte[] Bytes)
    {
        public int Read { get; set; }
    }

    // The store may already have replaced the snapshot that the core wants to send.
    private void BeginBody(ReplicaId to, SnapshotIdentity wanted, CorePacket corePacket, ProtocolMessage message)
    {
        var handle = _store!.Snapshots.Newest(0);
        if (handle.Snapshot != wanted)
            _hostInputs.Enqueue(new Undelivered(to));
        else
            _outgoing.Add(new OutgoingBody(to, message, corePacket, _store.Snapshots.OpenBody(handle)!, new byte[handle.Bytes]));
    }

    private void SendBodies()
    {
        for (int i = _outgoing.Count - 1; i >= 0; i--)
        {
            var body = _outgoing[i];
            int count;
            while ((count = body.Stream.Read(body.Read, body.Bytes.AsSpan(body.Read))) > 0)
                body.Read += count;
            if (count == BodyStream.Later && body.Read < body.Bytes.Length)
                continue;
            _outgoing.RemoveAt(i);
            body.Stream.End();
            if (body.Read < body.Bytes.Length)
                _hostInputs.Enqueue(new Undelivered(body.To));
            else
            {
                (body.Packet.Body, body.Packet.Snapshot, body.Packet.SentMicros) = (
                    body.Bytes,
                    body.Stream.Body.Snapshot,
                    _world.Schedule.NowMicros
                );
                _world.Transmit(this, body.To, body.Packet, body.Message);
            }
        }
    }

    private void Restore(BodyHandle body, SnapshotIdentity identity)
    {
        var whole = ReadSnapshot(body);
        Machine = new RegisterMachine(_world.Plan.Keys);
        if (!Machine.Restore(whole.Written) || Machine.Digest != identity.Digest)
            throw new BreachException("SnapshotSound", $"n{Number}: the snapshot at {identity.Index} does not restore to its digest");
        Applied = identity.Index;
        _deliverTo = Math.Max(_deliverTo, Applied);
        _appliedTerm = identity.Term;
        _world.DigestOracle.OnDigest(Number, Applied, Machine.Digest);
        AnswerReads();
    }
}
