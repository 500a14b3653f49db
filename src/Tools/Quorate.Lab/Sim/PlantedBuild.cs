using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Sim;

/// <summary>
/// Builds and runs the configuration with planted bugs and rule coverage (-p:Mutants=true). Releases do not include it, so it is built from
/// the source checkout into .build/mutants.
/// </summary>
internal static class PlantedBuild
{
    /// <summary>Gets whether the running build is that configuration.</summary>
#if MUTANTS
    public static bool IsThis => true;
#else
    public static bool IsThis => false;
#endif

    /// <summary>Builds the configuration, runs <c>sim</c> in it with these arguments, and returns the exit code.</summary>
    public static int Run(IReadOnlyList<string> arguments, CancellationToken cancelled)
    {
        string root = Root() ?? throw new CommandException("--mutants and --coverage need the sources: run them in a Quorate checkout");
        string folder = Path.Combine(root, ".build", "mutants");
        Directory.CreateDirectory(folder);
        using (Lock(Path.Combine(root, ".build", "mutants.lock"), cancelled))
        {
            if (!Console.IsErrorRedirected)
                Console.Error.WriteLine("building the configuration with planted bugs");
            string log = Path.Combine(root, ".build", "mutants.log");
            int built = Start(
                "dotnet",
                [
                    "build",
                    Path.Combine(root, "src", "Quorate.Cli", "Quorate.Cli.csproj"),
                    "-c",
                    "Release",
                    "-p:Mutants=true",
                    "-p:RunAnalyzers=false",
                    "-o",
                    folder,
                    "-v",
                    "quiet",
                    "-nologo",
                    "-nodeReuse:false",
                ],
                log,
                cancelled
            );
            if (built != 0)
                throw new CommandException($"the configuration with planted bugs does not build; the log is in {log}");
        }
        return Start("dotnet", [Path.Combine(folder, "Quorate.Cli.dll"), "sim", .. arguments], null, cancelled);
    }

    private static string? Root()
    {
        for (string? at = AppContext.BaseDirectory; at is not null; at = Path.GetDirectoryName(at))
            if (File.Exists(Path.Combine(at, "Quorate.slnx")))
                return at;
        return null;
    }

    // Concurrent builds would write the same files.
    private static FileStream Lock(string path, CancellationToken cancelled)
    {
        while (true)
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (!cancelled.IsCancellationRequested)
            {
                Thread.Sleep(200);
            }
        }
    }

    /// <summary>Runs a program. After an interruption, it asks the program to stop, and waits while that prints its partial results.</summary>
    internal static int Start(string file, IReadOnlyList<string> arguments, string? log, CancellationToken cancelled)
    {
        var start = new ProcessStartInfo(file, arguments);
        start.RedirectStandardOutput = start.RedirectStandardError = log is not null;
        using var process = Process.Start(start) ?? throw new CommandException($"cannot start {file}");
        using var stopping = cancelled.Register(() => Signals.Send(process.Id, Signals.Term));
        if (log is not null)
        {
            var error = process.StandardError.ReadToEndAsync(CancellationToken.None);
            File.WriteAllText(log, process.StandardOutput.ReadToEnd() + error.GetAwaiter().GetResult());
        }
        process.WaitForExit();
        cancelled.ThrowIfCancellationRequested();
        return process.ExitCode;
    }

    public static string Text(long number) => number.ToString("#,0", CultureInfo.InvariantCulture);
}
