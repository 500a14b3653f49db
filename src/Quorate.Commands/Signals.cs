using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quorate.Commands;

/// <summary>Sends signals to other processes by process ID.</summary>
internal static partial class Signals
{
    public const int HangUp = 1;
    public const int Term = 15;
    public const int Kill = 9;

    /// <summary>SIGSTOP, whose number differs between Linux and the BSD family, which includes macOS.</summary>
    public static int Stop => OperatingSystem.IsLinux() ? 19 : 17;

    /// <summary>SIGCONT.</summary>
    public static int Continue => OperatingSystem.IsLinux() ? 18 : 19;

    /// <summary>Returns false if there is no such process. Windows has no signals, so only <see cref="Kill"/> can be sent there.</summary>
    public static bool Send(int pid, int signal) =>
        pid > 1 && (OperatingSystem.IsWindows() ? signal == Kill && Terminate(pid) : kill(pid, signal) == 0);

    private static bool Terminate(int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            process.Kill();
            return true;
        }
        catch (Exception gone) when (gone is ArgumentException or InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int kill(int pid, int signal);
}
