using System.Diagnostics;

namespace Quorate.Storage.Tests;

/// <summary>Skips a test unless it can mount a small tmpfs, which needs Linux and root.</summary>
public sealed class TmpfsFactAttribute : FactAttribute
{
    public TmpfsFactAttribute()
    {
        if (!OperatingSystem.IsLinux() || Environment.UserName != "root")
            Skip = "needs root to mount a small tmpfs";
        else if (!Tmpfs.TryMount(out var probe, out string why))
            Skip = $"cannot mount a tmpfs: {why}";
        else
            probe.Dispose();
    }
}

/// <summary>A small tmpfs in a temporary directory, which is unmounted on disposal.</summary>
internal sealed class Tmpfs : IDisposable
{
    private Tmpfs(string path) => Path = path;

    public string Path { get; }

    public static bool TryMount(out Tmpfs mounted, out string why, int megabytes = 6)
    {
        string path = System.IO.Path.Join(System.IO.Path.GetTempPath(), "quorate-tmpfs-" + System.IO.Path.GetRandomFileName());
        Directory.CreateDirectory(path);
        mounted = new Tmpfs(path);
        if (Run("mount", $"-t tmpfs -o size={megabytes}m tmpfs {path}", out why))
            return true;
        Directory.Delete(path);
        return false;
    }

    public void Dispose()
    {
        Run("umount", Path, out _);
        Directory.Delete(Path);
    }

    private static bool Run(string command, string arguments, out string why)
    {
        try
        {
            using var p = Process.Start(new ProcessStartInfo(command, arguments) { RedirectStandardError = true })!;
            why = p.StandardError.ReadToEnd();
            p.WaitForExit(10_000);
            return p.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            why = e.Message;
            return false;
        }
    }
}
