using System.Diagnostics;
using Quorate.Storage.FileSystem;

namespace Quorate.Storage.Tests;

/// <summary>Checks the real file system.</summary>
public class FileDiskTests
{
    [Fact]
    [Trait("Tier", "Slow")]
    [Trait("Category", "Exclusive")]
    public void A_first_start_with_default_segments_is_quick_and_does_not_wait_for_the_spares()
    {
        using var member = new TestMember(
            StorageLevel.Disk,
            simulated: false,
            segmentBytes: Limits.SegmentBytes,
            maxEntryBytes: Limits.MaxEntryBytes
        );
        var watch = Stopwatch.StartNew();
        member.Open();
        long opened = watch.ElapsedMilliseconds;
        var ticket = member.Append(1, 1, "a");
        member.AdvanceUntil(() => member.Log.Durable >= ticket, "the first write is durable");
        Assert.InRange(watch.ElapsedMilliseconds, 0, 10_000);
        Assert.Equal(ticket, member.Log.Durable);
        Assert.True(opened < 5_000, $"{opened} ms");
        Console.WriteLine($"first start: opened after {opened} ms, first write durable after {watch.ElapsedMilliseconds} ms");
        member.Settle();
        Assert.True(member.Store.Journal.Segments.Spare >= 2);
        watch.Restart();
        member.KillAndOpen();
        Console.WriteLine($"restart with three segments of 64 MiB: {watch.ElapsedMilliseconds} ms");
        Assert.Equal("a", member.Read(1));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_real_disk_supports_every_operation_of_IDisk(bool portable)
    {
        string directory = Path.Join(Path.GetTempPath(), "quorate-disk-" + Path.GetRandomFileName());
        int wakeups = 0;
        using var disk = new FileDisk(() => Interlocked.Increment(ref wakeups), portable);
        try
        {
            disk.CreateDirectory(Path.Join(directory, "b"));
            string path = Path.Join(directory, "file");
            Assert.Equal(DiskFailure.NotFound, Assert.Throws<DiskException>(() => disk.Open(path, create: false)).Failure);
            using (var f = disk.Open(path, create: true))
            {
                f.Allocate(8192);
                Assert.True(f.Length >= 8192);
                var bytes = new byte[4096];
                bytes.AsSpan().Fill(7);
                f.Write(4096, bytes);
                f.Sync();
                var back = new byte[8192];
                Assert.Equal(8192, f.ReadPastCache(0, back));
                Assert.Equal(0, back[0]);
                Assert.Equal(7, back[5000]);
                Assert.Equal(100, f.Read(8092, new byte[200]));
                f.Truncate(4096);
                Assert.Equal(4096, f.Length);
                Assert.Equal(4096, f.ReadPastCache(0, back));
            }
            disk.Rename(path, Path.Join(directory, "a"));
            disk.SyncDirectory(directory);
            Assert.Equal(["a"], disk.List(directory));
            Assert.Equal(["b"], disk.ListDirectories(directory));
            using (disk.Lock(directory))
                Assert.Equal(DiskFailure.Locked, Assert.Throws<DiskException>(() => disk.Lock(directory)).Failure);
            disk.Lock(directory).Dispose();
            for (int i = 0; i < 3; i++)
                disk.Submit(i % 2 == 0 ? DiskQueue.Journal : DiskQueue.Background, new Failing(i == 1));
            var done = new List<DiskWork>();
            Wait.Until(
                () =>
                {
                    while (disk.TryComplete(out var work))
                        done.Add(work);
                    return done.Count == 3;
                },
                "all work completes"
            );
            Assert.Equal(1, done.Count(w => w.Failure is not null));
            // Work can be taken before its wakeup is called.
            Wait.Until(() => Volatile.Read(ref wakeups) == 3);
            Assert.NotEmpty(disk.BootId);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    [Fact]
    public void An_appended_file_keeps_its_bytes_in_order_and_loses_its_padding_when_closed()
    {
        string path = Path.Join(Path.GetTempPath(), "quorate-appended-" + Path.GetRandomFileName());
        var random = new Random(7);
        var expected = new List<byte>();
        try
        {
            using (var file = new AppendedFile(path))
            {
                foreach (int length in new[] { 1, 4095, 0, 4096, 3, 200_000, 70, 8192, 12_345 })
                {
                    var bytes = new byte[length];
                    random.NextBytes(bytes);
                    expected.AddRange(bytes);
                    bytes.CopyTo(file.Take(length));
                    if (length == 70)
                        continue; // written together with the next bytes
                    file.Write();
                    byte[] now = ReadWhileOpen(path);
                    Assert.Equal(expected.Count, now.AsSpan().CommonPrefixLength(expected.ToArray()));
                    Assert.Equal(-1, now.AsSpan(expected.Count).IndexOfAnyExcept((byte)0));
                }
            }
            Assert.Equal(expected.ToArray(), File.ReadAllBytes(path));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void A_second_process_is_refused()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: false);
        member.Open();
        Assert.Contains(
            "in use",
            Assert
                .Throws<StorageRefusal>(() => MemberStore.Open(member.Disk, member.Options, member.RandomSource, member.EventLog))
                .Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>Reads a file that is open for writing, which File.ReadAllBytes cannot do on Windows.</summary>
    private static byte[] ReadWhileOpen(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private sealed class Failing(bool fail) : DiskWork
    {
        public override void Run(IDisk disk)
        {
            if (fail)
                throw new DiskException(DiskFailure.Broken, "injected failure");
        }
    }
}
