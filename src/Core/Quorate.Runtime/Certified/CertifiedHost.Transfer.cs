using Quorate.Protocols.Pbft;
using Quorate.Storage;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Fetches a snapshot from peers, part by part (pbft.md §8.3, §17 H5). A part is kept only if it matches the certified list, and the core
/// is told its digest either way. The last part is reported only after the file is written, because the core may install it immediately.
/// </summary>
internal sealed partial class CertifiedHost
{
    private readonly ArrivingPart?[] _arriving = new ArrivingPart?[256];
    private Incoming? _incoming;

    private sealed record ArrivingPart(Sender From, StatePart Part, ByteWriter Bytes);

    private sealed record Incoming(SnapshotIdentity Identity, Digest[] List, byte[]?[] Parts)
    {
        public List<(long At, int Length)> Extents { get; } = [];
        public bool IsWritten { get; set; }

        /// <summary>Gets or sets the file, until all parts are appended to it.</summary>
        public SnapshotWriter? Writer { get; set; }
        public Action<BodyHandle>? WhenStored { get; set; }
    }

    /// <summary>Finds the parts of a snapshot that match the local state and need not be fetched.</summary>
    private IEnumerable<Pause> LookUp(StateList list)
    {
        foreach (var pause in _state.HashChanges())
            yield return pause;
        var own = _state.Digests();
        byte[]?[] matching = new byte[own.Length][];
        for (int i = 0; i < Math.Min(own.Length, list.Parts.Length) && _stored.Identity.Index < list.Slot; i++)
        {
            matching[i] = own[i] == list.Parts[i] ? _state.Part(i).ToArray() : null;
            yield return Pause.BetweenSlots;
        }
        ReportHeld(list, matching);
    }

    private void ReportHeld(StateList list, byte[]?[] matching)
    {
        var identity = new SnapshotIdentity(list.Slot, 1, StateList.RootOf(list.Parts).A);
        if (_stored.Identity == identity)
        {
            NotifyAllHeld(list, _stored.Body);
            return;
        }
        if (
            _stored.Identity.Index >= list.Slot
            || _finished
            || _incoming is { IsWritten: true }
            || list.Parts.Length != CertifiedState.PartCount
        )
            return; // the core gives it up, and asks for a newer one
        if (_incoming?.Identity != identity)
            _incoming = new Incoming(identity, list.Parts, new byte[]?[list.Parts.Length]);
        for (int i = 0; i < matching.Length; i++)
            _incoming.Parts[i] ??= matching[i];
        int[] held = [.. Enumerable.Range(0, list.Parts.Length).Where(i => _incoming.Parts[i] is not null)];
        if (held.Length == list.Parts.Length)
            WriteIncoming(_incoming, body => NotifyAllHeld(list, body));
        else
            Receive(Sender.Host, new PartsHeld(list.Slot, held, 0, held.Sum(i => (long)_incoming.Parts[i]!.Length)));
    }

    private void NotifyAllHeld(StateList list, BodyHandle body) =>
        Receive(Sender.Host, new PartsHeld(list.Slot, [.. Enumerable.Range(0, list.Parts.Length)], body.Token, body.Bytes));

    public override void OnBulkBegin(Instant now, in Sender from, ReadOnlySpan<byte> header, long length)
    {
        bool wanted =
            _codec.Decode(header, _chunks, default) is StatePart part
            && _incoming is { IsWritten: false } file
            && file.Identity.Index == part.Slot
            && length <= Limits.MaxStatePartBytes;
        _arriving[from.Id.Value] = wanted
            ? new ArrivingPart(from, (StatePart)_codec.Decode(header, _chunks, default)!, new ByteWriter())
            : null;
    }

    public override void OnBulkBytes(in Sender from, ReadOnlySpan<byte> bytes)
    {
        if (_arriving[from.Id.Value] is not { } arriving)
            return;
        if (arriving.Bytes.Length + bytes.Length > Limits.MaxStatePartBytes)
            _arriving[from.Id.Value] = null;
        else
            arriving.Bytes.Bytes(bytes);
    }

    public override void OnBulkEnd(in Sender from, bool whole)
    {
        var arriving = _arriving[from.Id.Value];
        _arriving[from.Id.Value] = null;
        if (whole && arriving is not null && Begun)
            TakePart(arriving.From, arriving.Part, arriving.Bytes.Written.ToArray());
    }

    public override long BulkBacklog(ReplicaId from) => 0;

    private void TakePart(Sender from, StatePart m, byte[] bytes)
    {
        // a duplicate after the transfer ended; the core must not count it as held
        if (_incoming is not { } file || file.Identity.Index != m.Slot)
            return;
        var digest = _state.DigestOf(m.Part, bytes);
        if ((uint)m.Part < file.List.Length && file.List[m.Part] == digest)
        {
            if (file.IsWritten)
                return;
            file.Parts[m.Part] = bytes;
            if (!file.Parts.Contains(null))
            {
                WriteIncoming(file, body => Receive(from, new StatePart(m.Part, body, digest)));
                return;
            }
        }
        Receive(from, new StatePart(m.Part, m.Body with { Token = 0, Bytes = bytes.Length }, digest));
    }

    private void WriteIncoming(Incoming file, Action<BodyHandle> whenStored)
    {
        if (_core.State.Transfer?.Slot != file.Identity.Index || _stored.Identity.Index >= file.Identity.Index || _finished)
        {
            Discard(file); // it is no longer wanted, or another snapshot is being stored
            return;
        }
        GiveUpWriting();
        file.IsWritten = true;
        file.WhenStored = whenStored;
        file.Writer = _store.Snapshots.BeginWrite(Partition, file.Identity);
        file.Writer.IsFetched = true;
    }

    private void WriteIncomingParts()
    {
        while (_incoming is { Writer: { } writer } file && MayStep())
        {
            Append(writer, file.Parts[file.Extents.Count], file.Extents);
            if (file.Extents.Count < file.Parts.Length)
                continue;
            writer.Finish(file.Parts.Length);
            file.Writer = null;
        }
    }

    /// <summary>Drops the received parts and notifies the core, which would otherwise keep requesting only the last one.</summary>
    private void Discard(Incoming file)
    {
        _incoming = null;
        _notifications.Enqueue(new ReceiveFailed(ReplicaId.None, file.Identity));
    }

    private void HandOver(Incoming taken, BodyHandle body)
    {
        _incoming = null;
        taken.WhenStored!(body);
        if (_sessions.AppliedIndex < taken.Identity.Index || _core.State.Stored.Index >= taken.Identity.Index)
            return;
        // The core has reached that slot by itself meanwhile, so the snapshot counts as its own.
        NotifyStored(new Stored(taken.Identity, taken.List, taken.Extents, body));
    }
}
