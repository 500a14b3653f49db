using Quorate.Protocols.Pbft;
using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Writes and serves certified snapshots (pbft.md, What the host must do, 6 and 7). All members start them at the same slot and
/// write them in parts while the state changes. A snapshot is stored only once a stable checkpoint names it. Peers fetch its parts from all
/// members in parallel.
/// </summary>
internal sealed partial class CertifiedHost
{
    /// <summary>The time after the last part within which a member that is still fetching requests the next one.</summary>
    private const long NextPartMicros = 1_000_000;

    private readonly Queue<HostMessage> _notifications = new(); // passed to the core at the next poll
    private SnapshotWriter? _writer;
    private Ticket _writingBehind; // makes the log durable up to the snapshot
    private Stored _writing;
    private Stored _stored;
    private bool _finished;
    private int _partsInFlight;
    private long _servesUntil;
    private TurnMeter.Claim _claim;

    /// <summary>A snapshot file and the offsets of its parts.</summary>
    private readonly record struct Stored(SnapshotIdentity Identity, Digest[] Parts, List<(long At, int Length)> Extents, BodyHandle Body);

    private protected override bool SnapshotWantsTurn => MayWritePart || _incoming is { Writer: not null };

    private bool MayWritePart => _writer is { } w && !_state.IsWritten && w.Unwritten < Limits.SnapshotUnwrittenBytes;

    public override bool SnapshotUnderWay => _writer is not null || _incoming is not null;

    /// <summary>Gets whether a peer is fetching the stored snapshot. Storing a newer one would make it start again (links.md §6).</summary>
    private bool IsServingStored => (_partsInFlight > 0 || Now.Micros < _servesUntil) && Compactor.MayHoldAfter(_stored.Identity.Index);

    public override void AskSnapshot(Action<string> answer) =>
        answer("snapshots cannot be requested in this group: all members take them at the same positions, when the log has grown enough");

    // ---- Writing

    private void BeginSnapshot()
    {
        if (_finished || _incoming is { IsWritten: true } || _stored.Identity.Index >= _state.Snapshot.Index)
            return; // a snapshot is being stored, or this one was fetched; wait for the next position
        GiveUpWriting();
        _writing = new Stored(_state.Snapshot, _state.SnapshotParts, [], default);
        _writingBehind = LastTicket;
        _writer = _store.Snapshots.BeginWrite(Partition, _writing.Identity, History.Encode());
        _state.Freeze();
    }

    private void GiveUpWriting()
    {
        if (_writer is null || _finished)
            return;
        _writer.Abandon();
        _writer = null;
        _state.Unfreeze();
    }

    private protected override void PollSnapshot()
    {
        WriteIncomingParts();
        if (_writer is null || _finished)
            return;
        for (long end = _writer.Position + LogCompactor.SliceBytes; _writer.Position < end && MayWritePart && MayStep(); )
            if (_state.WriteSome() is { IsEmpty: false } part)
                Append(_writer, part, _writing.Extents);
        if (_core.Certified.Index > _writing.Identity.Index)
            GiveUpWriting(); // a newer snapshot is certified
        else if (_state.IsWritten && _core.Certified == _writing.Identity && _writingBehind <= Durable && !IsServingStored)
        {
            _finished = true;
            _writer.Finish(CertifiedState.PartCount);
        }
    }

    private bool MayStep() => _sessions.Meter.MayStep(TurnActivity.Upkeep, ref _claim);

    private void Append(SnapshotWriter writer, ReadOnlySpan<byte> part, List<(long At, int Length)> places)
    {
        _sessions.Meter.Spend(part.Length);
        writer.Append(part);
        places.Add((writer.Position - part.Length, part.Length));
    }

    private protected override void TakeSnapshotEvents()
    {
        while (_store.Snapshots.TryTakeEvent(Partition, out var e))
        {
            bool stored = e.Kind == SnapshotEventKind.Stored;
            _eventLog.Log(
                stored ? LogEvent.Snapshot : LogEvent.SnapshotFailed,
                stored ? Severity.Info : Severity.Warning,
                stored ? $"snapshot at slot {e.Identity.Index} stored" : $"a snapshot failed: {e.Reason}"
            );
            if (_finished && e.Identity == _writing.Identity)
            {
                _writer = null;
                _finished = false;
                if (stored)
                    NotifyStored(_writing with { Body = e.Body });
                else
                    Receive(Sender.Host, new SnapshotFailed());
            }
            else if (_incoming is { IsWritten: true } taken && taken.Identity == e.Identity)
            {
                if (stored)
                    HandOver(taken, e.Body);
                else
                    Discard(taken);
            }
        }
    }

    private void NotifyStored(in Stored stored)
    {
        _stored = stored;
        Receive(Sender.Host, new SnapshotParts(stored.Identity.Index, stored.Parts));
        Receive(Sender.Host, Compactor.Stored(stored.Identity));
    }

    // ---- Restoring

    private protected override IRestorable BeginRestore()
    {
        GiveUpWriting();
        _work.Abandon();
        _sealed.Clear();
        return _state;
    }

    private protected override void OnRestored(SnapshotRestore restore)
    {
        var identity = restore.Body.Snapshot;
        _state.OnRestored(identity);
        _stored = new Stored(identity, _state.SnapshotParts, restore.Extents, restore.Body);
        _notifications.Enqueue(new SnapshotParts(identity.Index, _state.SnapshotParts));
    }

    // ---- Serving parts

    private protected override bool SendBody(ReplicaId to, BodyMessage message)
    {
        // the requester tries another member
        if (
            message is not StatePart part
            || part.Body.Snapshot != _stored.Identity
            || (uint)part.Part >= _stored.Extents.Count
            || !_mesh.IsUp(to)
        )
            return false;
        var (at, length) = _stored.Extents[part.Part];
        if (_store.Snapshots.BeginRead(_stored.Body, at, length) is not { } read)
            return false;
        var header = new ByteWriter(64);
        s_messages.Encode(message, header);
        _partsInFlight++;
        _mesh.QueueBulk(to, new PartSource(header.Written.ToArray(), read, OnPartDone));
        return true;
    }

    private void OnPartDone() => (_partsInFlight, _servesUntil) = (_partsInFlight - 1, Now.Micros + NextPartMicros);
}

/// <summary>Supplies one part of a stored snapshot to a bulk transfer.</summary>
internal sealed class PartSource(byte[] header, SliceRead read, Action onDone) : IBulkSource
{
    public ReadOnlySpan<byte> Header => header;
    public long Length => read.Bytes.Length;

    public int Read(long offset, Span<byte> into)
    {
        if (!read.Done)
            return 0;
        if (read.Gone)
            return -1;
        int count = (int)Math.Min(into.Length, read.Bytes.Length - offset);
        read.Bytes.AsSpan((int)offset, count).CopyTo(into);
        return count;
    }

    public void Done(bool delivered) => onDone();
}
