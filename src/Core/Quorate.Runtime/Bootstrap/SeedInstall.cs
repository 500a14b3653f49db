using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Makes an <see cref="ImportSeed"/> the snapshot at index 1 of an empty root log, before the replica starts (import.md §4). The caller
/// polls the store.
/// </summary>
internal sealed class SeedInstall : IDisposable
{
    private readonly MemberStore _store;
    private readonly ClusterConfiguration _configuration;
    private readonly SeedFile _file;
    private readonly uint _term;
    private SnapshotWriter? _writer;
    private long _rows;
    private Step _step;

    private enum Step : byte
    {
        Promising,
        Copying,
        Storing,
        Switching,
    }

    public SeedInstall(IDisk disk, MemberStore store, BootstrapRecord formed)
    {
        _store = store;
        _configuration = formed.Configuration;
        _term = formed.Import!.HighestEpoch + 1;
        _file = new SeedFile(disk, new ImportSeed(disk, store.DataDirectory, formed.Import.Digest).FilePath, create: false);
        var outbox = new Outbox();
        outbox.PersistPromise(new Promise(_term, 0, 0));
        Gather(outbox);
    }

    /// <summary>Continues the installation, and returns true when it is durable.</summary>
    public bool Poll()
    {
        // Recovery switches to a stored snapshot by itself, so the promise must be durable first.
        if (_step == Step.Promising && _store.Journal.IsQuiet)
            BeginSnapshot();
        while (_step == Step.Copying && _writer!.Unwritten < Limits.SnapshotUnwrittenBytes)
            CopySlice(_writer);
        if (_store.Snapshots.TryTakeEvent(0, out var outcome))
        {
            if (outcome.Kind != SnapshotEventKind.Stored)
                throw new DiskException(DiskFailure.Broken, outcome.Reason);
            var outbox = new Outbox();
            outbox.PersistSwitch(outcome.Body, keepTail: false, new Promise(_term, 0, 0));
            Gather(outbox);
            _step = Step.Switching;
        }
        return _step == Step.Switching && _store.Journal.IsQuiet;
    }

    public void Dispose() => _file.Dispose();

    private void BeginSnapshot()
    {
        (ulong machineDigest, _rows, var sessions) = ImportSeed.ReadHeader(_file);
        sessions.SetFirstEpoch(_term);
        var slice = new ByteWriter();
        StateSnapshots.WriteHost(new ConfigurationAt(0, _configuration), sessions, slice);
        _writer = _store.Snapshots.BeginWrite(0, new SnapshotIdentity(1, _term, unchecked(sessions.Digest + machineDigest)));
        _writer.Append(slice.Written);
        _step = Step.Copying;
    }

    private void CopySlice(SnapshotWriter writer)
    {
        var slice = _file.Read();
        if (!slice.IsEmpty)
        {
            writer.Append(slice);
            return;
        }
        writer.Finish(_rows);
        _step = Step.Storing;
    }

    // All tickets belong to the core.
    private void Gather(Outbox outbox) => _store.Journal.Partition(0).Gather(outbox.Actions[0] with { Ticket = default }, default);
}
