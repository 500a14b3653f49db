using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorate.Storage.FileSystem;

namespace Quorate.Storage.Tests;

/// <summary>Checks the lock of a data directory on Linux.</summary>
[Trait("Platform", "Linux")]
public partial class DirectoryLockTests
{
    /// <summary>A child process has such a copy from its fork until its exec.</summary>
    [Fact]
    public void A_lock_is_released_although_a_copy_of_its_descriptor_is_open()
    {
        string directory = Scratch.NewDirectory();
        using var disk = new FileDisk(static () => { });
        var held = disk.Lock(directory);
        using var copy = new SafeFileHandle(Duplicate(DescriptorOf(Path.Join(directory, "lock"))), ownsHandle: true);
        Assert.False(copy.IsInvalid);

        held.Dispose();

        Assert.Null(Record.Exception(() => disk.Lock(directory).Dispose()));
    }

    private static int DescriptorOf(string path) =>
        int.Parse(new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos().First(link => link.LinkTarget == path).Name);

    [LibraryImport("libc", EntryPoint = "dup")]
    private static partial int Duplicate(int descriptor);
}
