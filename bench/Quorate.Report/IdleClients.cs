using System.Diagnostics;

namespace Quorate.Report;

/// <summary>
/// Runs many clients in a process of the idle scheduling class. In the report's own process, each garbage collection would stop the thread
/// that times a failover until the clients' threads had received a processor.
/// </summary>
internal sealed class IdleClients(Run run, Cluster cluster, int count) : IAsyncDisposable
{
    private const string WarmUp = "warm-up",
        Connect = "connect",
        Verify = "verify";

    private readonly Process _worker = Shell.Start(
        Worker.CommandOf(nameof(IdleClients), cluster.Connection, count, run.Size(3, 0.1)),
        hasInput: true
    );

    /// <summary>Runs each step when it is requested on standard input, until the process is killed.</summary>
    public static async Task<double[]> WorkAsync(string[] arguments)
    {
        await StepAsync(WarmUp, () => GrowthSection.WarmUpAsync(arguments[0], Worker.Parse(arguments[2]), default));
        var maps = new QuorateMap<int, byte[]>[(int)Worker.Parse(arguments[1])];
        await StepAsync(Connect, () => StoreLoad.ForEachAsync(maps.Length, ConnectOneAsync, default));
        while (true)
            await StepAsync(Verify, () => StoreLoad.ForEachAsync(maps.Length, VerifyOneAsync, default));

        Task ConnectOneAsync(int i)
        {
            maps[i] = QuorateClient.Create(arguments[0]).GetMap<int, byte[]>("growth"); // the client lives as long as the process
            return maps[i].SetAsync(i, StoreLoad.Value);
        }

        async Task VerifyOneAsync(int i)
        {
            if (await maps[i].GetAsync(i) is null)
                throw new IOException($"the entry of client {i} was lost during a failover");
        }
    }

    public Task WarmUpAsync() => RequestAsync(WarmUp);

    /// <summary>Connects the clients, each of which writes one entry, and then lowers their priority.</summary>
    public async Task ConnectAsync()
    {
        await RequestAsync(Connect);
        string[] command = ["chrt", "--idle", "--all-tasks", "--pid", "0", $"{_worker.Id}"];
        await cluster.RetryAsync(() => Shell.OutputAsync(command, run.Cancelled)); // chrt fails if a thread exits meanwhile
    }

    /// <summary>Waits until each client has reconnected and read its entry.</summary>
    public Task VerifyAsync() => RequestAsync(Verify);

    public async ValueTask DisposeAsync()
    {
        _worker.Kill();
        await _worker.WaitForExitAsync();
        _worker.Dispose();
    }

    private static async Task StepAsync(string step, Func<Task> work)
    {
        if (Console.ReadLine() != step)
            throw new IOException($"the report exited before the step {step}");
        await work();
        Console.WriteLine(step);
    }

    private async Task RequestAsync(string step)
    {
        await _worker.StandardInput.WriteLineAsync(step);
        if (await _worker.StandardOutput.ReadLineAsync(run.Cancelled) != step)
            throw new IOException($"the clients failed in the step {step}: {await _worker.StandardError.ReadToEndAsync(run.Cancelled)}");
    }
}
