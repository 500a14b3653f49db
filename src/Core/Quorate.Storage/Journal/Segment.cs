namespace Quorate.Storage;

/// <summary>One file of the journal's ring (storage.md §1.1). It is filled with zeros once, and then reused in place.</summary>
internal sealed class Segment(ulong number, string path, IDiskFile file, int length)
{
    public ulong Number { get; } = number;
    public string Path { get; } = path;
    public IDiskFile File { get; } = file;

    /// <summary>Gets or sets its capacity, which can exceed the file's length until <see cref="SegmentRing.ReserveSpace"/>.</summary>
    public int Length { get; set; } = length;

    /// <summary>Gets or sets the offset of the next batch.</summary>
    public int Used { get; set; }

    /// <summary>Gets or sets its highest batch number, which is 0 in a spare segment.</summary>
    public ulong LastBatch { get; set; }

    /// <summary>Gets or sets the number of reads in progress, which keep the file open.</summary>
    public int Reads { get; set; }

    /// <summary>Gets or sets the journal bytes written before it in this run.</summary>
    public long Before { get; set; }
}

/// <summary>Writes one batch with a single write and a single sync.</summary>
internal sealed class JournalWrite(bool sync) : DiskWork
{
    public Segment Segment = null!;
    public byte[] Bytes = [];
    public int Start,
        Length;
    public long Offset;

    public override void Run(IDisk disk)
    {
        if (Length == 0)
            return; // level memory
        Segment.File.Write(Offset, Bytes.AsSpan(Start, Length));
#if MUTANTS
        if (sync && Mutants.On(Mutant.FailedSyncTriedAgain))
        {
            SyncTwice();
            return;
        }
#endif
        if (sync)
            Segment.File.Sync();
    }

#if MUTANTS
    /// <summary>Mutant: a sync that failed is tried again, as if its pages were still dirty.</summary>
    private void SyncTwice()
    {
        try
        {
            Segment.File.Sync();
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Broken)
        {
            Segment.File.Sync();
        }
    }
#endif
}

/// <summary>
/// Creates a segment: fills it with zeros and syncs it under a temporary name, renames it, and syncs the directory (storage.md §6.1).
/// </summary>
internal sealed class CreateSegmentWork(string folder, ulong number, int length, StorageLevel level) : PreallocationWork
{
    private const int PieceBytes = 1024 * 1024;

    public Segment? Created { get; private set; }

    public override void Run(IDisk disk)
    {
        string path = StorePaths.Segment(folder, number),
            part = path + StorePaths.Part;
        var file = disk.Open(part, create: true);
        try
        {
            if (level != StorageLevel.Memory)
                file.Allocate(length);
            if (level == StorageLevel.Disk)
            {
                IsWriting = true;
                var piece = new byte[Math.Min(PieceBytes, length)];
                for (int at = 0; at < length; at += piece.Length)
                    disk.WritePaced(file, at, piece.AsSpan(0, Math.Min(piece.Length, length - at)));
                file.Sync();
                IsWriting = false;
            }
            RenameDurably(disk, part, path);
        }
        catch (DiskException)
        {
            file.Dispose();
            Remove(disk, part); // release its disk space
            throw;
        }
        Created = new Segment(number, path, file, length);
    }

    private void RenameDurably(IDisk disk, string part, string path)
    {
        disk.Rename(part, path);
#if MUTANTS
        if (Mutants.On(Mutant.SegmentUsedUnnamed))
            return;
#endif
        disk.SyncDirectory(folder);
    }

    private static void Remove(IDisk disk, string part)
    {
        try
        {
            disk.Delete(part);
        }
        catch (DiskException e) when (e.Failure == DiskFailure.NotFound)
        {
            return; // it was renamed before the directory sync failed, so recovery will use it as a spare
        }
    }
}

/// <summary>Closes and deletes a journal file that is no longer needed.</summary>
internal sealed class RemoveFileWork(string path, IDiskFile? file) : DiskWork
{
    public override void Run(IDisk disk)
    {
        file?.Dispose();
        disk.Delete(path);
    }
}
