using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Receives snapshots from peers (storage.md §4). The core learns of a snapshot only after it is synced and verified, or has failed.
/// </summary>
internal sealed class IncomingSnapshots(
    CoreDriver driver,
    IProtocolCodec codec,
    PayloadChunks chunks,
    MemberStore store,
    int partition,
    IReplicaState state
)
{
    private readonly Transfer?[] _receiving = new Transfer?[256]; // by member
    private readonly List<Transfer> _storing = [];
    private readonly List<(ReplicaId From, SnapshotIdentity Snapshot, long At)> _failures = [];
    private int _receivingCount;

    private sealed record Transfer(byte[] Header, Sender From, SnapshotReceiver Receiver, SnapshotIdentity Identity);

    /// <summary>Gets a value indicating whether a snapshot is being received, or a failure is still to be reported.</summary>
    public bool IsActive => _failures.Count > 0 || _receivingCount > 0;

    /// <summary>Gets the bytes from a peer that are not written to the disk yet.</summary>
    public long BacklogOf(ReplicaId from) => _receiving[from.Value]?.Receiver.Unwritten ?? 0;

    public void Begin(Instant now, in Sender from, ReadOnlySpan<byte> header, long length)
    {
        Abandon(from.Id);
        ForgetFailures(from.Id);
        if (codec.Decode(header, chunks, default) is not BodyMessage message)
            return;
        var identity = message.Body.Snapshot;
        if (identity.Index <= state.AppliedIndex)
        {
            // The content is not needed, but the sender awaits a reply. Without one, a sender whose log starts above this member's waits
            // forever (served seeds 11079 and 11095).
            driver.Now = now;
            driver.Receive(from, message);
            return;
        }
        if (IsStoring(header, identity))
            return; // it was fully received before the link broke
        SetReceiving(from.Id, new Transfer(header.ToArray(), from, store.Snapshots.BeginReceive(partition, identity, length), identity));
    }

    public void Append(ReplicaId from, ReadOnlySpan<byte> bytes) => _receiving[from.Value]?.Receiver.Append(bytes);

    public void End(ReplicaId from, bool whole)
    {
        if (_receiving[from.Value] is not { } transfer)
            return;
        if (!whole)
        {
            Abandon(from);
            return;
        }
        SetReceiving(from, null);
        _storing.Add(transfer);
        transfer.Receiver.Finish();
    }

    /// <summary>Passes a snapshot to the core after it was received, synced and verified.</summary>
    public void OnStored(in BodyHandle body)
    {
        for (int i = 0; i < _storing.Count; i++)
        {
            var transfer = _storing[i];
            if (transfer.Identity != body.Snapshot)
                continue;
            _storing.RemoveAt(i);
            if (codec.Decode(transfer.Header, chunks, body) is { } message)
                driver.Receive(transfer.From, message);
            return;
        }
    }

    /// <summary>
    /// Schedules a failure notice for the sender. It is delayed, because a cause such as a full disk rarely clears at once, and the sender
    /// would resend at full speed.
    /// </summary>
    public void OnFailed(in SnapshotIdentity identity)
    {
        for (int i = _storing.Count - 1; i >= 0; i--)
        {
            if (_storing[i].Identity != identity)
                continue;
            _failures.Add((_storing[i].From.Id, identity, driver.Now.Micros + Limits.ReceiveRetryMicros));
            _storing.RemoveAt(i);
        }
    }

    /// <summary>Gives up all transfers, so that none is installed.</summary>
    public void FailAll()
    {
        foreach (var transfer in _receiving)
        {
            if (transfer is null)
                continue;
            Abandon(transfer.From.Id);
            _storing.Add(transfer);
        }
        while (_storing.Count > 0)
            OnFailed(_storing[0].Identity);
    }

    /// <summary>Passes the failure notices that are due to the core.</summary>
    public void NotifyFailures()
    {
        for (int i = _failures.Count - 1; i >= 0; i--)
        {
            var (from, snapshot, at) = _failures[i];
            if (driver.Now.Micros < at)
                continue;
            _failures.RemoveAt(i);
            driver.Notify(new ReceiveFailed(from, snapshot));
        }
    }

    /// <summary>Cancels the failure notices for a peer that is sending a new snapshot.</summary>
    private void ForgetFailures(ReplicaId from) => _failures.RemoveAll(notice => notice.From == from);

    private bool IsStoring(ReadOnlySpan<byte> header, in SnapshotIdentity identity)
    {
        foreach (var transfer in _storing)
            if (transfer.Identity == identity && header.SequenceEqual(transfer.Header))
                return true;
        return false;
    }

    private void Abandon(ReplicaId from)
    {
        _receiving[from.Value]?.Receiver.Abandon();
        SetReceiving(from, null);
    }

    private void SetReceiving(ReplicaId from, Transfer? transfer)
    {
        driver.NeedsPoll = true;
        if (_receiving[from.Value] is not null)
            _receivingCount--;
        _receiving[from.Value] = transfer;
        if (transfer is not null)
            _receivingCount++;
    }
}
