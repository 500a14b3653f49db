using Quorate.Hosting;
using Quorate.Shell;
using Quorate.Storage.FileSystem;

namespace Quorate.Tests.Hosting;

/// <summary>Tests that a refused start leaves nothing behind, and reports the required disk space.</summary>
public class NewDirectoryTests
{
    [Fact]
    public void A_disk_that_is_too_small_is_refused_with_both_numbers()
    {
        using var directory = new TemporaryDirectory();
        string data = Path.Combine(directory.Path, "a", "b");
        var small = new NewDirectory(data, "disk", _ => 60_000_000);
        Assert.Equal($"data: {data} has 60 MB free; a member needs 286 MB to start", small.Validate(Limits.SegmentBytes));
        Assert.Null(new NewDirectory(data, "disk", _ => 286_000_000).Validate(Limits.SegmentBytes));
        Assert.Null(new NewDirectory(data, "memory", _ => 0).Validate(Limits.SegmentBytes));
        Directory.CreateDirectory(Path.Combine(data, "disk"));
        // An existing member already has its disk space.
        Assert.Null(new NewDirectory(data, "disk", _ => 60_000_000).Validate(Limits.SegmentBytes));
    }

    /// <summary>The free space that a new member requires equals what it allocates.</summary>
    [Fact]
    public async Task A_new_member_allocates_the_disk_space_that_it_required()
    {
        await using var cluster = await EmbeddedCluster.StartAsync();
        var (data, segment) = (cluster[1].Options.Data, cluster[1].Options.SegmentBytes);
        long Taken() => new DirectoryInfo(data).EnumerateFiles("*", SearchOption.AllDirectories).Sum(f => f.Length);
        await cluster.WaitUntilAsync(() => Taken() >= NewDirectory.StartBytes(segment));
        Assert.InRange(Taken(), NewDirectory.StartBytes(segment), NewDirectory.StartBytes(segment) + 100_000);
    }

    [Fact]
    public void A_refused_start_removes_what_it_created_and_keeps_what_existed()
    {
        using var directory = new TemporaryDirectory();
        using var disk = new FileDisk(() => { });
        string data = Path.Combine(directory.Path, "new");
        var created = new NewDirectory(data, "disk");
        Directory.CreateDirectory(Path.Combine(data, "disk", "0123456789abcdef"));
        created.Undo(disk);
        Assert.False(Directory.Exists(data));

        Directory.CreateDirectory(data);
        File.WriteAllText(Path.Combine(data, "mine"), "x");
        created = new NewDirectory(data, "disk");
        Directory.CreateDirectory(Path.Combine(data, "disk"));
        created.Undo(disk);
        Assert.Equal(["mine"], Directory.GetFileSystemEntries(data).Select(Path.GetFileName));

        Directory.CreateDirectory(Path.Combine(data, "disk"));
        new NewDirectory(data, "disk").Undo(disk);
        Assert.True(Directory.Exists(Path.Combine(data, "disk")));
    }

    /// <summary>Two processes start in the same new directory. The second finds it locked, and must not delete it.</summary>
    [Fact]
    public void A_directory_that_another_process_has_locked_is_kept()
    {
        using var directory = new TemporaryDirectory();
        using var disk = new FileDisk(() => { });
        string root = Path.Combine(directory.Path, "disk");
        var late = new NewDirectory(directory.Path, "disk");
        Directory.CreateDirectory(root);
        using (disk.Lock(root))
            late.Undo(disk);
        Assert.True(File.Exists(Path.Combine(root, "lock")));
    }
}
