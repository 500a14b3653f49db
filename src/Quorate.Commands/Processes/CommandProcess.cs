using Quorate.Hosting;

namespace Quorate.Commands;

/// <summary>Sets up the process for any command: its streams, its signals, and failures on other threads (command-line.md §3).</summary>
internal static class CommandProcess
{
    /// <summary>Gets the program and the first arguments with which this program starts itself.</summary>
    public static string[] Self =>
        Path.GetFileNameWithoutExtension(Environment.ProcessPath!).Equals("dotnet", StringComparison.OrdinalIgnoreCase)
            ? [Environment.ProcessPath!, Path.GetFullPath(Environment.GetCommandLineArgs()[0])]
            : [Environment.ProcessPath!];

    /// <summary>Runs the main function of the process.</summary>
    public static int Run(Func<int> main)
    {
        Signals.Restore(Signals.ChildExited); // if the parent ignores it, the runtime never learns that a child has exited
        StandardStreams.Install();
        Signals.Ignore(Signals.FileTooLarge); // the write fails instead, and the command reports it and cleans up
        string outOfMemory = "quorate: " + HeapLimit.Exceeded;
        AppDomain.CurrentDomain.UnhandledException += (_, thrown) => ExitIfExpected(thrown.ExceptionObject, outOfMemory);
        using var signals = new TerminationSignals(ExitUnlessHandled);
        return main();
    }

    /// <summary>Reports a failure of another thread as the main thread would. A bug still crashes the process with its stack trace.</summary>
    private static void ExitIfExpected(object failure, string outOfMemory)
    {
        if (failure is not (OutOfMemoryException or OutputException))
            return;
        Console.Error.WriteLine(failure is OutputException output ? "quorate: " + output.Message : outOfMemory);
        Environment.Exit(1);
    }

    /// <summary>Exits in order, so that the runtime restores the terminal and deletes its temporary files. It does so by itself for SIGINT.</summary>
    private static bool ExitUnlessHandled(int signal)
    {
        if (signal != Signals.Interrupt && !Interrupt.IsHandled)
            Environment.Exit(Signals.ExitCodeOf(signal));
        return false;
    }
}
