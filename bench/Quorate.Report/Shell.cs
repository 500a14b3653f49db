using System.Diagnostics;

namespace Quorate.Report;

/// <summary>Starts programs without the Quorate settings of the caller's environment.</summary>
internal static class Shell
{
    public static Process Start(string[] command, bool hasInput = false)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = hasInput,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetTempPath(),
        };
        foreach (string key in start.Environment.Keys.Where(static key => key.StartsWith("QUORATE_", StringComparison.Ordinal)).ToList())
            start.Environment.Remove(key);
        return Process.Start(start)!;
    }

    /// <summary>Runs a program and returns its output. Throws if the program fails.</summary>
    public static async Task<string> OutputAsync(string[] command, CancellationToken cancelled)
    {
        using var process = Start(command);
        using var stop = cancelled.Register(() => Signals.Send(process.Id, Signals.Term));
        string[] output = await Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(CancellationToken.None),
            process.StandardError.ReadToEndAsync(CancellationToken.None)
        );
        await process.WaitForExitAsync(CancellationToken.None);
        cancelled.ThrowIfCancellationRequested();
        return process.ExitCode == 0
            ? output[0].TrimEnd()
            : throw new IOException($"`{string.Join(' ', command)}` exited with code {process.ExitCode}: {string.Concat(output)}");
    }
}
