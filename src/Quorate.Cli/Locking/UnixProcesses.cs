using System.Collections;
using System.ComponentModel;
using System.Runtime.InteropServices;
using Quorate.Commands;

namespace Quorate.Cli.Locking;

/// <summary>
/// Starts and reaps processes with the C library. <see cref="System.Diagnostics.Process"/> would pass on the runtime's ignored signals, and
/// cannot be combined with reaping adopted orphans.
/// </summary>
internal static unsafe partial class UnixProcesses
{
    private const int EINTR = 4;
    private const int WNOHANG = 1;
    private const int PID_MAX_LIMIT = 1 << 22;
    private const int PR_SET_NAME = 15;
    private const int PR_SET_CHILD_SUBREAPER = 36;
    private const short POSIX_SPAWN_SETSIGDEF = 4;

    /// <summary>More than any system needs for one of its opaque structures.</summary>
    private const int OpaqueBytes = 1024;

    /// <summary>Starts a program that is found as a shell finds it, and returns its process ID.</summary>
    /// <param name="privateDescriptor">A descriptor that the program must not inherit.</param>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    public static int Start(string[] words, int privateDescriptor)
    {
        byte* actions = stackalloc byte[OpaqueBytes];
        byte* attributes = stackalloc byte[OpaqueBytes];
        byte* restored = stackalloc byte[OpaqueBytes];
        Check(sigemptyset(restored) | sigaddset(restored, Signals.BrokenPipe) | sigaddset(restored, Signals.FileTooLarge));
        Check(posix_spawnattr_init(attributes));
        Check(posix_spawnattr_setsigdefault(attributes, restored));
        Check(posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSIGDEF));
        Check(posix_spawn_file_actions_init(actions));
        Check(posix_spawn_file_actions_addclose(actions, privateDescriptor));
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(static pair => $"{pair.Key}={pair.Value}");
        nint[] arguments = ToNative(OriginalBytes.Encode(words, getppid(), "cmdline"));
        nint[] environment = ToNative(OriginalBytes.Encode([.. variables], getppid(), "environ"));
        Check(posix_spawnp(out int process, arguments[0], actions, attributes, arguments, environment));
        return process;
    }

    /// <summary>Waits until a child exits, and returns its ID and its exit code as a shell reports it, or null if no child is left.</summary>
    public static (int Process, int Code)? WaitForChild()
    {
        while (true)
        {
            int process = waitpid(-1, out int status, 0);
            if (process > 0)
                return (process, (status & 0x7F) is > 0 and var signal ? Signals.ExitCodeOf(signal) : (status >> 8) & 0xFF);
            if (Marshal.GetLastPInvokeError() != EINTR)
                return null;
        }
    }

    /// <summary>
    /// Kills the descendants of a process that adopts orphans, without a file descriptor or a new thread. It asks for each ID whether it is
    /// that of a child, in the order in which Linux assigns them, and ends after a whole round without one.
    /// </summary>
    public static void KillChildren(HashSet<int>? excluded = null)
    {
        static int IdsToTry() => waitpid(-1, out _, WNOHANG) < 0 ? 0 : PID_MAX_LIMIT;
        for (int id = Environment.ProcessId, left = IdsToTry(); left > 0; id = (id % PID_MAX_LIMIT) + 1, left--)
        {
            if (excluded?.Contains(id) == true || waitpid(id, out _, WNOHANG) != 0 || !Signals.Send(id, Signals.Kill))
                continue;
            _ = waitpid(id, out _, 0); // its children have been adopted when this returns
            left = IdsToTry();
        }
    }

    /// <summary>Makes this process the parent of its orphaned descendants. Returns false if the system does not support that.</summary>
    public static bool TryAdoptOrphans() => OperatingSystem.IsLinux() && prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0;

    /// <summary>Sets the name by which Linux lists this process. It must be called on the main thread.</summary>
    public static void SetName(ReadOnlySpan<byte> literal)
    {
        if (OperatingSystem.IsLinux())
            fixed (byte* name = literal)
                _ = prctl(PR_SET_NAME, (nint)name, 0, 0, 0);
    }

    /// <summary>Moves this process to a session of its own, where signals for its former process group do not reach it.</summary>
    public static void LeaveSession() => _ = setsid();

    /// <summary>Returns whether the terminal sends the signals of Ctrl-C and Ctrl-\ to this process's group.</summary>
    public static bool IsInForeground()
    {
        int terminal = open("/dev/tty", 0);
        if (terminal < 0)
            return false;
        bool isInForeground = tcgetpgrp(terminal) == getpgrp();
        _ = close(terminal);
        return isInForeground;
    }

    /// <summary>Returns the addresses of copies, and a null pointer. A guard starts one program, so the copies are never freed.</summary>
    private static nint[] ToNative(byte[][] strings)
    {
        nint[] addresses = new nint[strings.Length + 1];
        for (int i = 0; i < strings.Length; i++)
        {
            addresses[i] = Marshal.AllocHGlobal(strings[i].Length);
            Marshal.Copy(strings[i], 0, addresses[i], strings[i].Length);
        }
        return addresses;
    }

    private static void Check(int error)
    {
        if (error != 0)
            throw new Win32Exception(error);
    }

    [LibraryImport("libc")]
    private static partial int posix_spawnp(
        out int process,
        nint file,
        byte* actions,
        byte* attributes,
        [In] nint[] words,
        [In] nint[] variables
    );

    [LibraryImport("libc")]
    private static partial int getppid();

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_init(byte* actions);

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_addclose(byte* actions, int descriptor);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_init(byte* attributes);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setflags(byte* attributes, short flags);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setsigdefault(byte* attributes, byte* signals);

    [LibraryImport("libc")]
    private static partial int sigemptyset(byte* signals);

    [LibraryImport("libc")]
    private static partial int sigaddset(byte* signals, int signal);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int waitpid(int process, out int status, int options);

    [LibraryImport("libc")]
    private static partial int prctl(int option, nint first, nint second, nint third, nint fourth);

    [LibraryImport("libc")]
    private static partial int setsid();

    [LibraryImport("libc")]
    private static partial int getpgrp();

    [LibraryImport("libc")]
    private static partial int tcgetpgrp(int terminal);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);
}
