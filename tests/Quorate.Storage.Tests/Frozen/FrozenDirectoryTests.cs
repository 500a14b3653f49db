using System.IO.Compression;
using System.Runtime.CompilerServices;
using Quorate.Simulation;
using Quorate.Storage;

namespace Quorate.Storage.Tests;

/// <summary>
/// A data directory as v0.1.0 wrote it (v0.1.0.gz: every file of it, from the steps of <see cref="Written"/>). Formats of number 1 are today's as well: the same steps give the same bytes, and what stands there is read.
/// When a format gets another number, the first test goes with it and the second stays for ever.
/// </summary>
public class FrozenDirectoryTests
{
    [Fact]
    public void The_same_steps_write_byte_for_byte_what_v010_wrote()
    {
        var g = Written();
        var today = ImageOf(g.Sim!);
        if (!File.Exists(Fixture()) && Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            Save(today);
        var frozen = Load();
        Assert.Equal(frozen.Select(f => f.Path), today.Select(f => f.Path));
        foreach (var (was, now) in frozen.Zip(today))
            Assert.True(
                was.Bytes.AsSpan().SequenceEqual(now.Bytes),
                $"{was.Path} differs from offset {was.Bytes.AsSpan().CommonPrefixLength(now.Bytes)} on"
            );
    }

    [Fact]
    public void What_v010_wrote_is_read()
    {
        var g = new Ground(StorageLevel.Disk, simulated: true, seed: 99);
        foreach (var (path, bytes) in Load())
        {
            string folder = Path.GetDirectoryName(path)!;
            g.Sim!.CreateDirectory(folder);
            var file = g.Sim.Open(path, create: true);
            file.Write(0, bytes);
            file.Sync();
            for (string? d = folder; d is { Length: > 1 }; d = Path.GetDirectoryName(d))
                g.Sim.SyncDirectory(d);
        }
        g.Sim!.Crash();
        g.Open();
        Assert.Empty(g.Store.Damage);
        Assert.False(g.Store.Fresh);
        var recovered = g.Log.Recover(new ReplicaId(1), 1);
        Assert.Equal(new Promise(4, 2, 14), recovered.Promise);
        Assert.Equal(30, recovered.Snapshot.Index);
        Assert.Equal(52, recovered.Log.Last);
        Assert.Equal(4ul, recovered.Log.LastTerm);
        for (int i = 31; i <= 50; i++)
            Assert.Equal($"entry {i} " + new string('e', 200), g.Read(i));
        Assert.Equal("of the next term", g.Read(51));
        Assert.Equal("the last", g.Read(52));
        g.Append(53, 4, "today's");
        g.Settle();
        g.KillAndOpen();
        Assert.Equal("today's", g.Read(53));
        Assert.Equal("the last", g.Read(52));
    }

    /// <summary>Votes, entries in many batches and over several segments, a snapshot with the log behind it begun anew, a stop that is clean.</summary>
    private static Ground Written()
    {
        var g = new Ground(StorageLevel.Disk, simulated: true, seed: 10);
        g.Open();
        g.Vote(3, 1);
        for (int i = 1; i <= 50; i++)
        {
            g.Append(i, 3, $"entry {i} " + new string('e', 200));
            g.Pump(1_000);
        }
        g.Settle();
        var stored = g.Snapshot(30, 3, "what the state was ", "at thirty");
        g.LogBegin(30, 3, stored.Identity);
        g.Vote(4, 2);
        g.Append(51, 4, "of the next term", "the last");
        g.Settle();
        g.Store.BeginClose();
        for (int i = 0; i < 2_000 && !g.Store.IsClosed; i++)
            g.Pump(500);
        Assert.True(g.Store.IsClosed);
        return g;
    }

    private static List<(string Path, byte[] Bytes)> ImageOf(SimDisk disk) => [.. disk.Paths.Select(p => (p, disk.Peek(p)))];

    private static void Save(List<(string Path, byte[] Bytes)> image)
    {
        using var file = new BinaryWriter(new GZipStream(File.Create(Fixture()), CompressionLevel.SmallestSize));
        file.Write(image.Count);
        foreach (var (path, bytes) in image)
        {
            file.Write(path);
            file.Write(bytes.Length);
            file.Write(bytes);
        }
    }

    private static List<(string Path, byte[] Bytes)> Load()
    {
        using var file = new BinaryReader(new GZipStream(File.OpenRead(Fixture()), CompressionMode.Decompress));
        var image = new List<(string, byte[])>();
        for (int i = file.ReadInt32(); i > 0; i--)
            image.Add((file.ReadString(), file.ReadBytes(file.ReadInt32())));
        return image;
    }

    private static string Fixture([CallerFilePath] string here = "") => Path.Join(Path.GetDirectoryName(here), "v0.1.0.gz");
}
