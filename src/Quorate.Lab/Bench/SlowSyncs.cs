using System.Globalization;

namespace Quorate.Lab.Bench;

/// <summary>A slow disk for one member, made with strace: the kernel's sync returns when it is done, and the member hears of it later. Every other call runs at its own pace (seccomp picks the one that is held).</summary>
internal static class SlowSyncs
{
    public const int Millis = 10;

    private const string Strace = "/usr/bin/strace";

    public static bool ArePossible => File.Exists(Strace);

    /// <summary>The command that starts a member in its own place (-D: the tracer is a grandchild, and the process keeps its id).</summary>
    public static IReadOnlyList<string> Under =>
        [Strace, "-D", "-f", "--seccomp-bpf", "-qqq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_exit=" + (Millis * 1000).ToString(CultureInfo.InvariantCulture)];
}
