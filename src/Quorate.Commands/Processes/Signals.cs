using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quorate.Commands;

/// <summary>Names signals, sends them to other processes, and sets how this process reacts to them.</summary>
internal static partial class Signals
{
    public const int HangUp = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int BrokenPipe = 13;
    public const int Term = 15;
    public const int FileTooLarge = 25;

    private const nint SIG_DFL = 0;
    private const nint SIG_IGN = 1;
    private const int SignalSetBytes = 128;

    /// <summary>SIGSTOP, whose number differs between Linux and the BSD family, which includes macOS.</summary>
    public static int Stop => OperatingSystem.IsLinux() ? 19 : 17;

    /// <summary>SIGCONT.</summary>
    public static int Continue => OperatingSystem.IsLinux() ? 18 : 19;

    /// <summary>SIGCHLD.</summary>
    public static int ChildExited => OperatingSystem.IsLinux() ? 17 : 20;

    /// <summary>SIG_UNBLOCK.</summary>
    private static int Unblock => OperatingSystem.IsLinux() ? 1 : 2;

    /// <summary>Returns the exit code that a shell reports for a process that the signal has ended.</summary>
    public static int ExitCodeOf(int signal) => 128 + signal;

    public static void Ignore(int signal) => SetAction(signal, SIG_IGN);

    /// <summary>Gives a signal its default action, and unblocks it on this thread. The parent may have ignored or blocked it.</summary>
    public static void Restore(int signal)
    {
        if (OperatingSystem.IsWindows())
            return;
        SetAction(signal, SIG_DFL);
        ulong[] set = new ulong[SignalSetBytes / sizeof(ulong)];
        set[0] = 1UL << (signal - 1);
        _ = pthread_sigmask(Unblock, set, 0);
    }

    /// <summary>Returns false if there is no such process. Windows has no signals, so only <see cref="Kill"/> can be sent there.</summary>
    public static bool Send(int pid, int signal) =>
        pid > 1 && (OperatingSystem.IsWindows() ? signal == Kill && Terminate(pid) : kill(pid, signal) == 0);

    private static void SetAction(int number, nint action)
    {
        if (!OperatingSystem.IsWindows())
            signal(number, action);
    }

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

    [LibraryImport("libc")]
    private static partial nint signal(int number, nint action);

    [LibraryImport("libc")]
    private static partial int pthread_sigmask(int how, [In] ulong[] set, nint previous);
}
