namespace Quorate.Storage;

/// <summary>
/// Reads one slice of a stored snapshot in the background, and pins the file meanwhile. The caller knows the slice's offset from
/// <see cref="SnapshotWriter.Position"/>.
/// </summary>
internal sealed class SliceRead : DiskWork
{
    private readonly SnapshotFile _file;
    private readonly long _at;

    internal SliceRead(SnapshotFile file, long at, int length)
    {
        (_file, _at) = (file, at);
        Bytes = new byte[length];
    }

    /// <summary>The slice, once it is <see cref="Done"/>.</summary>
    public byte[] Bytes { get; }
    public bool Done { get; private set; }

    /// <summary>Gets whether a block of the slice is damaged.</summary>
    public bool Gone { get; private set; }

    internal BodyHandle Body => _file.Handle;

    internal void Arrive()
    {
        Gone |= Failure is not null;
        Done = true;
    }

    /// <summary>All blocks but the last two are full, so a place in the stream of slices names its block.</summary>
    public override void Run(IDisk disk)
    {
        var block = new byte[SnapshotFormat.BlockBytes];
        int read = 0;
        while (read < Bytes.Length)
        {
            long number = (_at + read) / SnapshotFormat.ContentBytes, from = number * SnapshotFormat.BlockBytes;
            int skip = (int)((_at + read) % SnapshotFormat.ContentBytes);
            var here = block.AsSpan(0, (int)Math.Min(block.Length, _file.Bytes - from));
            if (here.IsEmpty || !JournalScan.TryRead(_file.File, from, here) || !SnapshotFormat.TryOpen(here, _file.Partition, _file.Identity, number, out int content, out _, out bool last) || last || skip >= content)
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
