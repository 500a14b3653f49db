using System.Diagnostics;
using System.Reflection.PortableExecutable;

namespace Quorate.Report;

/// <summary>Finds the builds of Quorate that a run measures.</summary>
internal static class Builds
{
    public const string Previous = "0.4.0";

    /// <summary>Returns the given command, or that of <c>./quorate</c>. Resolves links, because a new build moves its link.</summary>
    public static Task<string> CurrentAsync(string repository, string? given, CancellationToken cancelled) =>
        Shell.OutputAsync(["realpath", "-m", Path.GetFullPath(given ?? Path.Combine(repository, ".build/current/Quorate.Cli"))], cancelled);

    /// <summary>Returns the command of the previous release, built like the measured one. Builds it unless it is given or cached.</summary>
    public static async Task<string> BaselineAsync(string repository, string? given, string measured, CancellationToken cancelled)
    {
        if (given is null)
            Console.Error.WriteLine($"building release {Previous}, unless it is cached");
        string script = Path.GetFullPath("tests/build-release", repository);
        string[] kind = IsReadyToRun(measured) ? ["--ready-to-run"] : [];
        string baseline = Path.GetFullPath(given ?? await Shell.OutputAsync([script, Previous, .. kind], cancelled) + "/Quorate.Cli");
        return IsReadyToRun(baseline) == IsReadyToRun(measured)
            ? baseline
            : throw new CommandException($"only equal builds have comparable restart times; pass a --baseline built {KindOf(measured)}");
    }

    public static string VersionOf(string command) => FileVersionInfo.GetVersionInfo(command + ".dll").ProductVersion!.Split('+')[0];

    public static string KindOf(string command) => IsReadyToRun(command) ? "with ReadyToRun" : "without ReadyToRun";

    private static bool IsReadyToRun(string command)
    {
        if (!File.Exists(command) || !File.Exists(command + ".dll"))
            throw new CommandException($"{command} is not a built Quorate.Cli; pass the executable that is next to Quorate.Cli.dll");
        using var reader = new PEReader(File.OpenRead(command + ".dll"));
        return reader.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
    }
}
