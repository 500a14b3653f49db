using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>Writes local snapshots and receives remote ones, part by part (pbft.md, What the host must do, 6 and 7).</summary>
internal sealed partial class PbftNode
{
    private readonly SortedDictionary<long, byte[][]> _captured = []; // snapshots that are not yet certified, by slot
    private (SnapshotIdentity Identity, Digest[] Parts)? _writing;
    private Incoming? _incoming;

    /// <summary>
    /// A certified snapshot that is being received. The core learns of the last part only after all parts are stored in a file, because it
    /// may install the snapshot immediately.
    /// </summary>
    private sealed record Incoming(SnapshotIdentity Identity, Digest[] List, byte[]?[] Parts)
    {
        public bool IsWritten { get; set; }
        public Action<BodyHandle>? WhenStored { get; set; }
    }

    /// <summary>Stores only certified snapshots, because storing one deletes its predecessor (pbft.md §17 H5).</summary>
    private void StoreSnapshot()
    {
        var certified = _core!.Certified;
        if (
            _writing is not null
            || _incoming is { IsWritten: true }
            || certified.IsNone
            || certified.Index <= _store!.Snapshots.Newest(0).Snapshot.Index
            || _durable.Last < certified.Index
        )
            return;
        while (_captured.Count > 0 && _captured.First().Key < certified.Index)
            _captured.Remove(_captured.First().Key);
        if (!_captured.Remove(certified.Index, out byte[][]? parts) || PbftMachine.RootOf(parts).A != certified.Digest)
            return;
        _writing = (certified, PbftMachine.DigestsOf(parts));
        Write(certified, parts);
    }

    private void Write(SnapshotIdentity identity, byte[][] parts)
    {
        var writer = _store!.Snapshots.BeginWrite(0, identity);
        foreach (byte[] part in parts)
            writer.Append(part);
        writer.Finish(parts.Length);
        WakeAfter(1);
    }

    private void ProcessSnapshots()
    {
        while (_store!.Snapshots.TryTakeEvent(out var e))
        {
            if (e.Kind != Storage.SnapshotEventKind.Stored)
                throw new BreachException("NoDiskFails", $"n{Number}: {e.Reason}");
            if (_writing is { } own && own.Identity == e.Identity)
            {
                _writing = null;
                Notify(new SnapshotParts(e.Identity.Index, own.Parts));
                Notify(new SnapshotStored(e.Identity));
            }
            else if (_incoming is { IsWritten: true } taken && taken.Identity == e.Identity)
            {
                var body = e.Body;
                _incoming = null;
                _inputs.Enqueue(() => HandOver(taken, body));
                WakeAfter(1);
            }
        }
    }

    private void HandOver(Incoming taken, BodyHandle body)
    {
        taken.WhenStored!(body);
        if (Applied < taken.Identity.Index || _core!.State.Stored.Index >= taken.Identity.Index)
            return;
        // The core has meanwhile reached that slot on its own, so the snapshot counts as a local one.
        Notify(new SnapshotParts(taken.Identity.Index, taken.List));
        Notify(new SnapshotStored(taken.Identity));
    }

    /// <summary>Reads the parts of a snapshot file, or returns null if it is missing or damaged.</summary>
    private List<byte[]>? PartsOf(in BodyHandle body)
    {
        if (_store!.Snapshots.TryOpenForRestore(body) is not { } reader)
            return null;
        var parts = new List<byte[]>();
        while (reader.ReadSlice(out var slice))
            parts.Add(slice.ToArray());
        return reader.Failed ? null : parts;
    }

    private void Restore(in BodyHandle body)
    {
        byte[][] parts =
        [
            .. PartsOf(body)
                ?? throw new BreachException("SnapshotRestores", $"n{Number}: the snapshot at {body.Snapshot.Index} is missing or damaged"),
        ];
        if (PbftMachine.RootOf(parts).A != body.Snapshot.Digest)
            throw new BreachException("SnapshotRestores", $"n{Number}: the snapshot at {body.Snapshot.Index} does not match its digest");
        _machine = PbftMachine.Restore(parts, _world.Options, _world.Plan.SnapshotBytes);
        Applied = _deliverTo = body.Snapshot.Index;
        Notify(new SnapshotParts(Applied, PbftMachine.DigestsOf(parts)));
    }

    private void Install(in BodyHandle body)
    {
        _captured.Clear();
        Damaged = false;
        Restore(body);
        Note(Severity.Info, $"installed the snapshot at {Applied}");
    }

    /// <summary>Returns the content of an outgoing part.</summary>
    public byte[]? PartOf(StatePart m) =>
        _store!.Snapshots.Newest(0) is var newest && newest.Snapshot.Index == m.Slot && PartsOf(newest) is { } parts && m.Part < parts.Count
            ? parts[m.Part]
            : null;

    /// <summary>Tells the core which parts of a snapshot are available locally and need no transfer.</summary>
    public void LookUp(StateList list)
    {
        var identity = new SnapshotIdentity(list.Slot, 1, StateList.RootOf(list.Parts).A);
        var newest = _store!.Snapshots.Newest(0);
        if (newest.Snapshot == identity)
        {
            HoldsAll(list, newest);
            return;
        }
        // The core abandons this transfer and requests a newer snapshot.
        if (newest.Snapshot.Index >= list.Slot || _writing is not null || _incoming is { IsWritten: true })
            return;
        if (_incoming?.Identity != identity)
            _incoming = new Incoming(identity, list.Parts, new byte[]?[list.Parts.Length]);
        byte[][] own = Machine.Parts();
        for (int i = 0; i < own.Length && i < list.Parts.Length; i++)
            if (Digest.Of(own[i]) == list.Parts[i])
                _incoming.Parts[i] = own[i];
        int[] held = [.. Enumerable.Range(0, list.Parts.Length).Where(i => _incoming.Parts[i] is not null)];
        if (held.Length == list.Parts.Length)
            WriteIncoming(_incoming, body => HoldsAll(list, body));
        else
            Receive(Sender.Host, new PartsHeld(list.Slot, held, 0, held.Sum(i => (long)_incoming.Parts[i]!.Length)));
    }

    private void HoldsAll(StateList list, BodyHandle body) =>
        Receive(Sender.Host, new PartsHeld(list.Slot, [.. Enumerable.Range(0, list.Parts.Length)], body.Token, body.Bytes));

    /// <summary>Keeps a received part if it matches the list, and reports its digest to the core either way.</summary>
    public void TakePart(Sender from, StatePart m, byte[] bytes)
    {
        if (_incoming is not { } file || file.Identity.Index != m.Slot)
            return; // a duplicate after the file was stored (seed 321941)
        var digest = Digest.Of(bytes);
        if (m.Part < file.List.Length && file.List[m.Part] == digest)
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
        if (_core!.State.Transfer?.Slot != file.Identity.Index || _store!.Snapshots.Newest(0).Snapshot.Index >= file.Identity.Index)
        {
            _incoming = null; // no longer needed
            return;
        }
        (file.IsWritten, file.WhenStored) = (true, whenStored);
        Write(file.Identity, Array.ConvertAll(file.Parts, p => p!));
    }
}
