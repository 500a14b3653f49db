using System.Diagnostics;

namespace Quorate.Report;

/// <summary>The clients of a store of values by key.</summary>
internal interface IValueStore : IAsyncDisposable
{
    string Name { get; }

    Task SetAsync(int client, int key);

    Task GetAsync(int client, int key);

    /// <summary>Reads from the connected server, without a round to the others.</summary>
    Task GetLocalAsync(int client, int key) => GetAsync(client, key);
}

/// <summary>A store that has locks, too.</summary>
internal interface IStore : IValueStore
{
    /// <summary>Gets a description of what is durable when the store replies.</summary>
    string Durability { get; }

    /// <summary>Acquires the benchmark's lock. Disposing the result releases it.</summary>
    Task<IAsyncDisposable> LockAsync(int client);
}

internal sealed class StoreLoad(IStore store, double seconds, CancellationToken cancelled)
{
    public const int Clients = 30;

    /// <summary>Each caller has two keys of its own, so that callers do not wait for each other's row locks.</summary>
    public const int Keys = 2 * Clients * Callers;
    private const int Callers = 16;

    public static byte[] Value { get; } = new byte[100];

    /// <summary>Throws unless a read returned a value of the length that was written.</summary>
    public static void Verify(IStore store, long? length)
    {
        if (length != Value.Length)
            throw new IOException($"a read from {store.Name} returned {length ?? 0} of {Value.Length} bytes");
    }

    /// <summary>Calls an action for each number below a count, with the concurrency of the standard load.</summary>
    public static Task ForEachAsync(int count, Func<int, Task> act, CancellationToken cancelled) =>
        Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = Clients * Callers, CancellationToken = cancelled },
            (i, _) => new(act(i))
        );

    public Task FillAsync() => ForEachAsync(Keys, key => store.SetAsync(key % Clients, key), cancelled);

    /// <summary>Measures calls per second, with many callers on each client.</summary>
    public async Task<double> ManyAsync(Func<int, int, Task> act)
    {
        long done = 0,
            began = Stopwatch.GetTimestamp();
        await Task.WhenAll(
                Enumerable
                    .Range(0, Clients * Callers)
                    .Select(caller =>
                        Task.Run(async () =>
                        {
                            long mine = 0;
                            for (int key = caller; Stopwatch.GetElapsedTime(began).TotalSeconds < seconds; key += Clients * Callers, mine++)
                                await act(caller % Clients, key % Keys);
                            Interlocked.Add(ref done, mine);
                        })
                    )
            )
            .WaitAsync(cancelled);
        return done / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    /// <summary>Measures the median latency of sequential calls, in microseconds.</summary>
    public static async Task<double> OneAsync(Func<Task> act, double seconds)
    {
        var took = new List<double>();
        long began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began).TotalSeconds < seconds)
        {
            long start = Stopwatch.GetTimestamp();
            await act();
            took.Add(Stopwatch.GetElapsedTime(start).TotalMicroseconds);
        }
        return LatencyTable.Median(took);
    }

    /// <summary>Measures the median time to acquire and release a free lock, in microseconds.</summary>
    public Task<double> LockAsync() => OneAsync(async () => await (await store.LockAsync(0)).DisposeAsync(), seconds);

    /// <summary>Measures the median time from releasing a lock until the next waiter has it, in microseconds.</summary>
    public async Task<double> HandoffAsync(int count)
    {
        var took = new List<double>();
        var held = await store.LockAsync(0);
        for (int turn = 1; turn <= count; turn++)
        {
            var next = store.LockAsync(turn % Clients);
            await Task.Delay(120, cancelled); // until it waits; etcd can take 100 ms to activate the waiter's watch
            long start = Stopwatch.GetTimestamp();
            var leaving = held.DisposeAsync();
            held = await next.WaitAsync(cancelled);
            took.Add(Stopwatch.GetElapsedTime(start).TotalMicroseconds);
            await leaving;
        }
        await held.DisposeAsync();
        return LatencyTable.Median(took);
    }
}
