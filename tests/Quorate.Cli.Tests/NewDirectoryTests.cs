using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Hosting;
using Quorate.Shell;
using Quorate.Storage.FileSystem;

namespace Quorate.Cli.Tests;

/// <summary>A member that is refused leaves nothing behind, and says how much room it needs.</summary>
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
        Assert.Null(new NewDirectory(data, "disk", _ => 60_000_000).Validate(Limits.SegmentBytes)); // a member was here before, and has its room
    }

    /// <summary>What a new member takes on the disk is what it was asked to have free.</summary>
    [Fact]
    public async Task A_new_member_takes_the_room_that_was_asked_for()
    {
        using var directory = new TemporaryDirectory();
        const int segment = 32 * 1024 * 1024;
        await using var member = new QuorateMember(
            new QuorateOptions
            {
                Data = directory.Path,
                ZooKeeper = "127.0.0.1:0",
                SegmentBytes = segment,
            },
            NullLogger.Instance
        );
        member.Start();
        await member.Serving.WaitAsync(TimeSpan.FromSeconds(30));
        long Taken() => new DirectoryInfo(directory.Path).EnumerateFiles("*", SearchOption.AllDirectories).Sum(f => f.Length);
        for (int i = 0; i < 500 && Taken() < NewDirectory.StartBytes(segment); i++)
            await Task.Delay(20);
        Assert.InRange(Taken(), NewDirectory.StartBytes(segment), NewDirectory.StartBytes(segment) + 100_000);
    }

    [Fact]
    public void What_a_refused_start_made_goes_and_what_was_there_before_stays()
    {
        using var directory = new TemporaryDirectory();
        using var disk = new FileDisk(() => { });
        string data = Path.Combine(directory.Path, "new");
        var made = new NewDirectory(data, "disk");
        Directory.CreateDirectory(Path.Combine(data, "disk", "0123456789abcdef"));
        made.Undo(disk);
        Assert.False(Directory.Exists(data));

        Directory.CreateDirectory(data);
        File.WriteAllText(Path.Combine(data, "mine"), "x");
        made = new NewDirectory(data, "disk");
        Directory.CreateDirectory(Path.Combine(data, "disk"));
        made.Undo(disk);
        Assert.Equal(["mine"], Directory.GetFileSystemEntries(data).Select(Path.GetFileName));

        Directory.CreateDirectory(Path.Combine(data, "disk"));
        new NewDirectory(data, "disk").Undo(disk);
        Assert.True(Directory.Exists(Path.Combine(data, "disk")));
    }

    /// <summary>
    /// 1 Two processes begin in one new directory. 2 The second one finds it taken. 3 It must not take it from the first.
    /// </summary>
    [Fact]
    public void A_directory_that_another_process_holds_by_now_stays()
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
