namespace Quorate.Transport.Tests.Sockets;

/// <summary>
/// Starts spare threads in the pool, and allows no further ones until it is disposed. A pool that starts a thread without a free descriptor
/// aborts the process, and the test runner can queue work at any time.
/// </summary>
internal sealed class FixedThreadPool : IDisposable
{
    private const int SpareThreads = 4;

    private readonly (int Workers, int Ports) _min;
    private readonly (int Workers, int Ports) _max;

    public FixedThreadPool()
    {
        ThreadPool.GetMinThreads(out _min.Workers, out _min.Ports);
        ThreadPool.GetMaxThreads(out _max.Workers, out _max.Ports);
        int threads = Math.Max(ThreadPool.ThreadCount, _min.Workers) + SpareThreads;
        Assert.True(ThreadPool.SetMinThreads(threads, _min.Ports) && ThreadPool.SetMaxThreads(threads, _max.Ports));
        var started = new TaskCompletionSource();
        for (int i = 0; i < threads; i++)
            ThreadPool.QueueUserWorkItem(_ => started.Task.Wait(Wait.Timeout));
        Wait.Until(() => ThreadPool.ThreadCount >= threads, "the pool has started its threads");
        started.SetResult();
    }

    public void Dispose()
    {
        ThreadPool.SetMaxThreads(_max.Workers, _max.Ports);
        ThreadPool.SetMinThreads(_min.Workers, _min.Ports);
    }
}
