namespace Quorate.Storage.Tests;

/// <summary>Checks the disk calls of background work that proceeds in pieces (storage.md §4.2).</summary>
public class PacedWorkTests
{
    [Theory]
    [InlineData(true, false, "back 2+4, back 6+4, sync")]
    [InlineData(false, true, "sync")]
    [InlineData(false, false, "")]
    public void A_write_flushes_its_pieces_only_beside_a_busy_journal(bool isBusy, bool mustSync, string flushes)
    {
        byte[] content = new byte[12];
        var (disk, file) = (new PacingDisk(4, isBusy), new TracedFile(content));

        disk.WritePaced(file, 2, "0123456789"u8, mustSync);

        Assert.Equal("0123456789"u8.ToArray(), content[2..]);
        Assert.Equal([4, 4, 2], disk.Pauses);
        Assert.Equal(flushes, string.Join(", ", file.Flushes));
    }

    [Theory]
    [InlineData(32 * 1024, 4, true)]
    [InlineData(32 * 1024, 4, false)]
    [InlineData(int.MaxValue, 1, true)]
    public void The_check_of_a_snapshot_pauses_after_each_piece_and_finds_damage(int pieceBytes, int pieces, bool isIntact)
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Append(1, 1, "entry");
        member.Settle();
        var body = member.Snapshot(1, 1, new string('s', 200_000)).Body;
        byte[] content = member.ReadSnapshot(body);
        if (!isIntact)
            content[150_000] ^= 1;
        var disk = new PacingDisk(pieceBytes, isBusy: true);

        var check = SnapshotCheck.Of(new TracedFile(content), 0, body.Snapshot, disk);

        Assert.Equal(isIntact, check.IsIntact);
        Assert.Equal(isIntact ? pieces + 1 : pieces, disk.Pauses.Count); // the closing block has its own read
    }

    private sealed class TracedFile(byte[] content) : IDiskFile
    {
        public List<string> Flushes { get; } = [];
        public long Length => content.Length;

        public int ReadPastCache(long offset, Span<byte> into)
        {
            content.AsSpan((int)offset, into.Length).CopyTo(into);
            return into.Length;
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes) => bytes.CopyTo(content.AsSpan((int)offset));

        public void Sync() => Flushes.Add("sync");

        public void WriteBack(long offset, int length) => Flushes.Add($"back {offset}+{length}");

        public int Read(long offset, Span<byte> into) => throw new NotSupportedException();

        public void Allocate(long length) => throw new NotSupportedException();

        public void Truncate(long length) => throw new NotSupportedException();

        public void Dispose() { }
    }

    private sealed class PacingDisk(int pieceBytes, bool isBusy) : IDisk
    {
        public List<int> Pauses { get; } = [];
        public int MaxPieceBytes => pieceBytes;
        public string BootId => "";

        public bool Throttle(int bytes)
        {
            Pauses.Add(bytes);
            return isBusy;
        }

        public string[] List(string directory) => throw new NotSupportedException();

        public string[] ListDirectories(string directory) => throw new NotSupportedException();

        public void CreateDirectory(string directory) => throw new NotSupportedException();

        public bool Exists(string path) => throw new NotSupportedException();

        public IDiskFile Open(string path, bool create) => throw new NotSupportedException();

        public void Rename(string from, string to) => throw new NotSupportedException();

        public void Delete(string path) => throw new NotSupportedException();

        public void SyncDirectory(string directory) => throw new NotSupportedException();

        public IDisposable Lock(string directory) => throw new NotSupportedException();

        public void Submit(DiskQueue queue, DiskWork work) => throw new NotSupportedException();

        public bool TryComplete(out DiskWork work) => throw new NotSupportedException();
    }
}
