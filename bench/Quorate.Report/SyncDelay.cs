using System.Diagnostics;

namespace Quorate.Report;

/// <summary>Simulates a slow disk under a running server of any system: until it is disposed, strace delays the server's syncs.</summary>
internal sealed class SyncDelay(Process tracer, Task<string> syncs) : IAsyncDisposable
{
    /// <summary>Delays every sync, or only the next one of each thread. A delay of 0 leaves just the cost of tracing.</summary>
    public static async Task<SyncDelay> StartAsync(int process, int millis, bool isOnce, CancellationToken cancelled)
    {
        string inject = $"inject=fsync,fdatasync:delay_exit={Math.Max(1, millis * 1000)}:when={(isOnce ? "1" : "1+")}";
        var tracer = Shell.Start([SlowSyncs.Strace, "-f", "-p", $"{process}", "-e", "trace=fsync,fdatasync", "-e", inject]);
        string first = await tracer.StandardError.ReadLineAsync(cancelled) ?? "";
        if (first.Contains(" attached", StringComparison.Ordinal))
            return new(tracer, tracer.StandardError.ReadToEndAsync(CancellationToken.None));
        tracer.Dispose();
        throw new IOException($"strace cannot attach to a server; run as root, or set kernel.yama.ptrace_scope to 0: {first}");
    }

    /// <summary>Ends the delay.</summary>
    /// <exception cref="IOException">No sync was delayed, so the measurement is void.</exception>
    public async ValueTask DisposeAsync()
    {
        using (tracer)
        {
            Signals.Send(tracer.Id, Signals.Term);
            await tracer.WaitForExitAsync();
            if (!(await syncs).Contains("(DELAYED)", StringComparison.Ordinal))
                throw new IOException("the server made no sync while strace was attached");
        }
    }
}
