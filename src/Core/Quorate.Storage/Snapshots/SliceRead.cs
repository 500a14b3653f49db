namespace Quorate.Storage;

/// <summary>
/// Reads one slice of a stored snapshot in the background, and pins the file meanwhile. The caller knows the slice's offset from
/// <see cref="SnapshotWriter.Position"/>.
/// </summary>
internal sealed class SliceRead(SnapshotFile file, long at, int length) : DiskWork
{
    /// <summary>Gets the slice, which is valid once <see cref="Done"/> is set.</summary>
    public byte[] Bytes { get; } = new byte[length];
    public bool Done { get; private set; }

    /// <summary>Gets whether a block of the slice is damaged.</summary>
    public bool Gone { get; private set; }

    internal BodyHandle Body => file.Handle;

    internal void Arrive()
    {
        Gone |= Failure is not null;
        Done = true;
    }

    /// <summary>Reads the slice. All blocks but the last two are full, so an offset determines its block.</summary>
    public override void Run(IDisk disk)
    {
        var block = new byte[SnapshotFormat.BlockBytes];
        int read = 0;
        while (read < Bytes.Length)
        {
            long number = (at + read) / SnapshotFormat.ContentBytes,
                from = number * SnapshotFormat.BlockBytes;
            int skip = (int)((at + read) % SnapshotFormat.ContentBytes);
            var here = block.AsSpan(0, (int)Math.Min(block.Length, file.Bytes - from));
            if (
                here.IsEmpty
                || !JournalScan.TryRead(file.File, from, here)
                || !SnapshotFormat.TryOpen(here, file.Partition, file.Identity, number, out int content, out _, out bool last)
                || last
                || skip >= content
            )
            {
                Gone = true;
                return;
            }
            int count = Math.Min(content - skip, Bytes.Length - read);
            block.AsSpan(SnapshotFormat.HeadBytes + skip, count).CopyTo(Bytes.AsSpan(read));
            read += count;
        }
    }
}
