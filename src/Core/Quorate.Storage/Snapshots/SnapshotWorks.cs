namespace Quorate.Storage;

/// <summary>Opens the file for a new snapshot by renaming the reserve, or by creating a file if there is none (storage.md §3.3).</summary>
internal sealed class OpenSnapshotWork(SnapshotSink sink, string path, string? reserve) : DiskWork
{
    public SnapshotSink Sink { get; } = sink;

    public override void Run(IDisk disk)
    {
        try
        {
            if (reserve is not null)
                disk.Rename(reserve, path);
            Sink.File = disk.Open(path, create: true);
        }
        catch (DiskException e)
        {
            Sink.Broken = e.Message; // the writes queued after this one have no file
            throw;
        }
    }
}

/// <summary>Writes a piece of a snapshot. Periodic syncs avoid one large flush that would stall the journal on the same disk.</summary>
internal sealed class WriteSnapshotWork(SnapshotSink sink, byte[] bytes, int length, long offset, bool sync) : DiskWork
{
    public SnapshotSink Sink { get; } = sink;
    public byte[] Bytes { get; } = bytes;
    public int Length { get; } = length;

    public override void Run(IDisk disk)
    {
        if (Sink.Broken is not null)
            return;
        try
        {
            disk.WritePaced(Sink.File!, offset, Bytes.AsSpan(0, Length), sync);
        }
        catch (DiskException e)
        {
            Sink.Broken = e.Message;
            throw;
        }
    }
}

/// <summary>
/// Syncs and renames a snapshot, syncs the directory, and verifies the file past the page cache. Only then is it stored (storage.md §4.3).
/// </summary>
internal sealed class PublishSnapshotWork(SnapshotSink sink, string folder, string part, string path, long bytes) : DiskWork
{
    public SnapshotSink Sink { get; } = sink;
    public string Path { get; } = path;
    public SnapshotCheck Check { get; private set; }

    public override void Run(IDisk disk)
    {
        if (Sink.Broken is { } reason)
            throw new DiskException(DiskFailure.Broken, reason);
        Sink.File!.Truncate(bytes);
        Sink.File.Sync();
        RenameDurably(disk);
#if MUTANTS
        if (Mutants.On(Mutant.SnapshotUsedUnread) || Mutants.On(Mutant.SnapshotNotReadBack))
        {
            Check = new SnapshotCheck(true, 0, bytes, null);
            return;
        }
#endif
        try
        {
            Check = SnapshotCheck.Of(Sink.File, Sink.Partition, Sink.Identity, disk);
        }
        catch (StorageRefusal newer)
        {
            // A leader with a newer version sent it. Only this snapshot fails; the member continues.
            throw new DiskException(DiskFailure.Broken, $"{Path}: {newer.Message}", newer);
        }
        if (!Check.IsIntact)
            throw new DiskException(
                DiskFailure.Broken,
                FormattableString.Invariant($"{Path}: the snapshot failed verification at offset {Check.BadOffset}")
            );
    }

    private void RenameDurably(IDisk disk)
    {
        disk.Rename(part, Path);
#if MUTANTS
        if (Mutants.On(Mutant.SnapshotUnnamed))
            return;
#endif
        disk.SyncDirectory(folder);
    }
}

/// <summary>Closes and deletes the file of a failed or replaced snapshot.</summary>
internal sealed class DropSnapshotWork(SnapshotSink? sink, IDiskFile? file, string? path) : DiskWork
{
    public override void Run(IDisk disk)
    {
        (file ?? sink?.File)?.Dispose();
        if (path is not null && disk.Exists(path))
            disk.Delete(path);
    }
}

/// <summary>Deletes all snapshots of a partition, and syncs the folder.</summary>
internal sealed class PurgeSnapshotsWork(string folder, int partition) : DiskWork
{
    public int Partition => partition;
    public bool IsDone { get; set; }

    public override void Run(IDisk disk)
    {
        foreach (string name in disk.List(folder))
            if (StorePaths.TrySnapshot(name, out int of, out _, out _, out _) && of == partition)
                disk.Delete(StorePaths.Join(folder, name));
        disk.SyncDirectory(folder);
    }
}

/// <summary>Allocates the reserve up to the required size, without writing to it (storage.md §3.3).</summary>
internal sealed class GrowReserveWork(string folder, FormerSnapshot? former, IDiskFile? file, long bytes, long minBytes) : PreallocationWork
{
    public long Bytes { get; } = bytes;
    public IDiskFile? File { get; private set; } = file;

    /// <summary>Gets the size of the reserve if it could not grow to <see cref="Bytes"/>.</summary>
    public long Reached { get; private set; }

    public override void Run(IDisk disk)
    {
        string path = StorePaths.Join(folder, StorePaths.ReserveName);
        if (former is { } f)
        {
            disk.Rename(f.Path, path);
            disk.SyncDirectory(folder);
            File = f.File ?? f.Sink?.File;
        }
        File ??= disk.Open(path, create: true);
        Reached = File.Length;
        try
        {
            File.Allocate(Bytes);
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Full && Reached < minBytes && minBytes < Bytes)
        {
            File.Allocate(minBytes); // otherwise a new segment would take the space that the next snapshot needs
            Reached = minBytes;
            throw;
        }
        IsWriting = true;
        File.Sync();
    }
}

/// <summary>
/// The file of a replaced or failed snapshot that becomes the reserve, so that its space is kept on a full disk. If the file may still be
/// opening, it is reached through the sink.
/// </summary>
internal readonly record struct FormerSnapshot(string Path, IDiskFile? File, SnapshotSink? Sink);
