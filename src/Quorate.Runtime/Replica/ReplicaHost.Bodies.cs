using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Snapshots on their way to followers, beneath everything urgent. Those of all partitions go to one member one after the other, so one may
/// wait long. It keeps neither its file nor the log behind it meanwhile: what goes is the newest when the turn comes (partitions.md §5).
/// </summary>
internal partial class ReplicaHost
{
    /// <summary>
    /// Micros after which a member that has a snapshot whole and does not report its position is taken to have lost it: it is synced, read
    /// back and restored by then.
    /// </summary>
    private const long TakenMicros = 60_000_000;

    private readonly List<SnapshotBody> _inLine = [];
    private readonly List<(ReplicaId To, long Index, long Until)> _delivered = [];

    private protected virtual bool SendBody(ReplicaId to, BodyMessage message)
    {
        var body = _store.Snapshots.Newest(Partition);
        var header = _mesh.BeginHeader();
        if (!_mesh.IsUp(to) || body.Snapshot.IsNone || body.Snapshot.Index != message.Body.Snapshot.Index
            || _codec.Encode(message, _log, header) != EntryRead.Here)
        {
            NoteUndelivered(to);
            return false;
        }
        if (_inLine.Find(waiting => waiting.To == to) is not { } place)
        {
            _inLine.Add(place = new SnapshotBody(this, to));
            _mesh.QueueBulk(to, place);
        }
        place.Name(body, header.Written.ToArray());
        return true;
    }

    /// <summary>A newer one is stored. The core begins anew with whoever waits, and names it: it takes the place in line.</summary>
    private void WithdrawWaiting()
    {
#if MUTANTS
        if (Mutants.On(Mutant.WaitingSnapshotGrowsOld)) return;
#endif
        if (_inLine.Count == 0) return;
        foreach (var waiting in _inLine) NoteUndelivered(waiting.To);
        TellUndelivered();
    }

    /// <summary>A body that its receiver had whole and of which no word came back: the core would wait for it for ever.</summary>
    private void JudgeDelivered()
    {
        for (int i = _delivered.Count - 1; i >= 0; i--)
        {
            var (to, index, until) = _delivered[i];
            bool taken = Standing.Role != Role.Leader || _state.HasApplied(to, index);
            if (!taken && _now.Micros < until) continue;
            _delivered.RemoveAt(i);
            if (!taken) NoteUndelivered(to);
        }
    }

    /// <summary>A place in the line to a member, and then a stored snapshot as the mesh pulls it.</summary>
    private sealed class SnapshotBody(ReplicaHost host, ReplicaId to) : IBulkSource
    {
        private BodyHandle _named;
        private byte[] _header = [];
        private BodyStream? _stream;

        public ReplicaId To => to;
        public ReadOnlySpan<byte> Header => _header;
        public long Length => _named.Bytes;
        public bool IsPressing => host.IsPressing;

        public void Name(in BodyHandle body, byte[] header) => (_named, _header) = (body, header);

        public bool TryBegin()
        {
            host._inLine.Remove(this);
            if (host._store.Snapshots.Newest(host.Partition).Snapshot != _named.Snapshot) return false;
            _stream = host._store.Snapshots.OpenBody(_named);
            if (_stream is null) return false; // another file of the same snapshot has taken its place
            host._notes.Note(NoteKind.Snapshot, 1, $"sending the snapshot at index {_named.Snapshot.Index} ({Length} bytes) to {to}");
            return true;
        }

        public int Read(long offset, Span<byte> into) => _stream!.Read(offset, into);

        public void Done(bool delivered)
        {
            host._inLine.Remove(this);
            _stream?.End();
            if (delivered) host._delivered.Add((to, _named.Snapshot.Index, host._now.Micros + TakenMicros));
            else host.NoteUndelivered(to);
        }
    }
}
