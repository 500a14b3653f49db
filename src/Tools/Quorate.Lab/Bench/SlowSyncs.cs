using System.Globalization;

namespace Quorate.Lab.Bench;

/// <summary>Simulates a slow disk by using strace to delay the return of each sync. Other system calls are unaffected.</summary>
internal static class SlowSyncs
{
    public const int Millis = 10;

    public const string Strace = "/usr/bin/strace";

    public static bool ArePossible => File.Exists(Strace);

    /// <summary>Gets the wrapper command. With -D the tracer is a grandchild, so the member keeps the process ID.</summary>
    public static IReadOnlyList<string> Under =>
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
            "inject=fdatasync:delay_exit=" + (Millis * 1000).ToString(CultureInfo.InvariantCulture),
        ];
}
