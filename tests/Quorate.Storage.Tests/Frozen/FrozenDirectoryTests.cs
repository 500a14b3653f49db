using System.IO.Compression;
using System.Runtime.CompilerServices;
using Quorate.Simulation;

namespace Quorate.Storage.Tests;

/// <summary>
/// Compares storage with v0.1.0.gz, the data directory that release 0.1.0 wrote for the steps in <see cref="WriteDirectory"/>. When a format gets
/// a new number, the test of identical bytes is removed, but the test that reads the directory stays.
/// </summary>
public class FrozenDirectoryTests
{
    [Fact]
    public void The_same_steps_write_the_same_bytes_as_release_0_1_0()
    {
        var member = WriteDirectory();
        var today = ImageOf(member.Sim!);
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
    public void The_directory_of_release_0_1_0_is_recovered()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, seed: 99);
        foreach (var (path, bytes) in Load())
        {
            string folder = Path.GetDirectoryName(path)!;
            member.Sim!.CreateDirectory(folder);
            var file = member.Sim.Open(path, create: true);
            file.Write(0, bytes);
            file.Sync();
            for (string? d = folder; d is { Length: > 1 }; d = Path.GetDirectoryName(d))
                member.Sim.SyncDirectory(d);
        }
        member.Sim!.Crash();
        member.Open();
        Assert.Empty(member.Store.Damage);
        Assert.False(member.Store.Fresh);
        var recovered = member.Log.Recover(new ReplicaId(1), 1);
        Assert.Equal(new Promise(4, 2, 14), recovered.Promise);
        Assert.Equal(30, recovered.Snapshot.Index);
        Assert.Equal(52, recovered.Log.Last);
        Assert.Equal(4ul, recovered.Log.LastTerm);
        for (int i = 31; i <= 50; i++)
            Assert.Equal($"entry {i} " + new string('e', 200), member.Read(i));
        Assert.Equal("of the next term", member.Read(51));
        Assert.Equal("the last", member.Read(52));
        member.Append(53, 4, "today's");
        member.Settle();
        member.KillAndOpen();
        Assert.Equal("today's", member.Read(53));
        Assert.Equal("the last", member.Read(52));
    }

    /// <summary>Writes votes, entries in several segments and a snapshot that shortens the log, and then stops cleanly.</summary>
    private static TestMember WriteDirectory()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, seed: 10);
        member.Open();
        member.Vote(3, 1);
        for (int i = 1; i <= 50; i++)
        {
            member.Append(i, 3, $"entry {i} " + new string('e', 200));
            member.Advance(1_000);
        }
        member.Settle();
        var stored = member.Snapshot(30, 3, "what the state was ", "at thirty");
        member.LogBegin(30, 3, stored.Identity);
        member.Vote(4, 2);
        member.Append(51, 4, "of the next term", "the last");
        member.Settle();
        member.Store.BeginClose();
        for (int i = 0; i < 2_000 && !member.Store.IsClosed; i++)
            member.Advance(500);
        Assert.True(member.Store.IsClosed);
        return member;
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
