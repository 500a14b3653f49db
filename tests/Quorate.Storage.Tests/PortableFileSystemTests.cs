using Quorate.Storage.FileSystem;

namespace Quorate.Storage.Tests;

/// <summary>Checks the file operations in which Windows differs from Unix. They must have the same effect on every system.</summary>
public sealed class PortableFileSystemTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FileDisk _disk = new(static () => { }, portable: true);

    public void Dispose()
    {
        _disk.Dispose();
        _directory.Dispose();
    }

    /// <summary>Virus scanners and backup programs open new files for a moment.</summary>
    [Theory, InlineData("source"), InlineData("target")]
    public void A_rename_waits_for_another_reader(string opened)
    {
        string source = Write("source");
        string target = Write("target");

        WhileAnotherProgramReads(_directory.PathOf(opened), () => _disk.Rename(source, target));

        Assert.Equal("source", File.ReadAllText(target));
    }

    [Fact]
    public void A_deletion_waits_for_another_reader()
    {
        string path = Write("old");

        WhileAnotherProgramReads(path, () => _disk.Delete(path));

        Assert.False(File.Exists(path));
    }

    [WindowsFact]
    [Trait("Platform", "Windows")]
    public void A_rename_fails_if_the_reader_stays()
    {
        string source = Write("source");
        using var reader = File.OpenRead(source);

        Assert.Throws<DiskException>(() => _disk.Rename(source, _directory.PathOf("target")));
    }

    [WindowsFact]
    [Trait("Platform", "Windows")]
    public void The_boot_is_identified_by_its_time() =>
        Assert.InRange(DateTimeOffset.Parse(_disk.BootId, null), DateTimeOffset.UtcNow.AddYears(-10), DateTimeOffset.UtcNow);

    [Fact]
    public void A_directory_is_opened_to_be_synced()
    {
        _disk.SyncDirectory(_directory.Path);

        Assert.Equal(DiskFailure.NotFound, Assert.Throws<DiskException>(() => _disk.SyncDirectory(_directory.PathOf("none"))).Failure);
    }

    [Fact]
    public void A_lock_that_cannot_be_created_is_not_reported_as_held() =>
        Assert.Equal(DiskFailure.NotFound, Assert.Throws<DiskException>(() => _disk.Lock(_directory.PathOf("none"))).Failure);

    [Fact]
    public void A_directory_is_deleted_unless_it_is_locked()
    {
        string root = _directory.PathOf("root");
        _disk.CreateDirectory(Path.Join(root, "folder"));
        string file = Write("root/file");

        using (_disk.Lock(root))
            Assert.Equal(DiskFailure.Locked, Assert.Throws<DiskException>(() => _disk.DeleteUnlessLocked(root)).Failure);
        Assert.True(File.Exists(file));
        _disk.DeleteUnlessLocked(root);

        Assert.False(Directory.Exists(root));
    }

    /// <summary>The framework normalizes the separators of a parent directory. On Windows, that applies to every slash.</summary>
    [Theory, InlineData("data/disk"), InlineData("data//disk")]
    public void The_disks_in_memory_list_a_directory_in_any_spelling(string directory)
    {
        using var overlay = new OverlayDisk(new MemoryDisk());
        foreach (var disk in new IDisk[] { new MemoryDisk(), overlay })
        {
            disk.CreateDirectory(Path.Join(directory, "folder"));
            disk.Open(Path.Join(directory, "file"), create: true).Dispose();

            Assert.Equal(["file"], disk.List(directory));
            Assert.Equal(["folder"], disk.ListDirectories(directory));
        }
    }

    private string Write(string name)
    {
        File.WriteAllText(_directory.PathOf(name), name);
        return _directory.PathOf(name);
    }

    /// <summary>Keeps a file open until the operation has ended or pauses.</summary>
    private static void WhileAnotherProgramReads(string path, Action operation)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(operation));
        using (File.OpenRead(path))
        {
            thread.Start();
            Wait.Until(() => (thread.ThreadState & (ThreadState.Stopped | ThreadState.WaitSleepJoin)) != 0);
        }
        thread.Join();
        Assert.Null(failure);
    }
}
