using System.Runtime.ExceptionServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Quorate.Hosting;
using Quorate.Wire.Platform;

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
        Signals.Restore(Signals.ChildExited); // otherwise, the runtime might never learn that a child has exited
        StandardStreams.Install();
        Signals.Ignore(Signals.FileTooLarge); // the write fails instead, and the command reports it and cleans up
        OutOfMemory.EndsProcess = true;
        var heap = new ExhaustedHeap();
        ExceptionHandling.SetUnhandledExceptionHandler(failure => ExitIfExpected(failure, heap)); // the AppDomain's event would allocate
        using var signals = new TerminationSignals(ExitUnlessHandled);
        try
        {
            return main();
        }
        catch (OutOfMemoryException)
        {
            return heap.Report();
        }
    }

    /// <summary>Reports a failure of another thread as the main thread would. A bug still crashes the process with its stack trace.</summary>
    private static bool ExitIfExpected(Exception failure, ExhaustedHeap heap)
    {
        if (failure is OutOfMemoryException)
            Environment.Exit(heap.Report());
        if (failure is OutputException)
        {
            Console.Error.WriteLine("quorate: " + failure.Message);
            Environment.Exit(1);
        }
        return false;
    }

    /// <summary>Exits in order, so that the runtime restores the terminal and deletes its temporary files. It does so by itself for SIGINT.</summary>
    private static bool ExitUnlessHandled(int signal)
    {
        if (signal != Signals.Interrupt && !Interrupt.IsHandled)
            Environment.Exit(Signals.ExitCodeOf(signal));
        return false;
    }

    /// <summary>Holds what is needed to report an exhausted heap when no further object can be allocated.</summary>
    private sealed class ExhaustedHeap
    {
        private readonly byte[] _line = Encoding.UTF8.GetBytes($"quorate: {HeapLimit.Exceeded}{Environment.NewLine}");
        private readonly SafeFileHandle _error = Descriptors.Inherited(Descriptors.Error);

        /// <summary>Prints the message, and returns the exit code.</summary>
        public int Report()
        {
            try
            {
                Console.Error.WriteLine("quorate: " + HeapLimit.Exceeded);
            }
            catch (OutOfMemoryException)
            {
                Descriptors.Write(_error, _line);
            }
            return 1;
        }
    }
}
