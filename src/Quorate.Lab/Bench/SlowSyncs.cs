using System.Globalization;

namespace Quorate.Lab.Bench;

/// <summary>Simulates a slow disk by using strace to delay the return of each sync. Other system calls are unaffected.</summary>
internal static class SlowSyncs
{
    public const int Millis = 10;

    private const string Strace = "/usr/bin/strace";

    public static bool ArePossible => File.Exists(Strace);

    /// <summary>Gets the wrapper command. With -D the tracer is a grandchild, so the member keeps the process ID.</summary>
    /// <param name="every">The number of syncs of a thread, of which the last one is delayed.</param>
    public static IReadOnlyList<string> Delayed(int millis, int every = 1) =>
        [
            Strace,
            "-D",
            "-f",
            "--seccomp-bpf",
            "-qqq",
            "-o",
            "/dev/null",
            "-e",
            "trace=fdatasync",
            "-e",
            string.Create(CultureInfo.InvariantCulture, $"inject=fdatasync:delay_exit={millis * 1000}:when={every}+{every}"),
        ];
}
