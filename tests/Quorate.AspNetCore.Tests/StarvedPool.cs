namespace Quorate.AspNetCore.Tests;

/// <summary>A server whose threads all wait.</summary>
internal static class StarvedPool
{
    /// <summary>Runs this on a thread of its own while the pool has none that is free.</summary>
    public static async Task RunAsync(Action work)
    {
        using var over = new ManualResetEventSlim();
        ThreadPool.GetMinThreads(out int workers, out _);
        int occupied = workers * 100,
            passed = 0; // more than the pool gets threads for in the meantime
        for (int i = 0; i < occupied; i++)
        {
            ThreadPool.UnsafeQueueUserWorkItem(
                _ =>
                {
                    over.Wait();
                    Interlocked.Increment(ref passed);
                },
                null
            );
        }
        Exception? failure = null;
        var caller = new Thread(() =>
        {
            try
            {
                work();
            }
            catch (Exception thrown)
            {
                failure = thrown;
            }
        });
        caller.Start();
        bool ended = caller.Join(TimeSpan.FromSeconds(20));
        int waiting = occupied - Volatile.Read(ref passed);
        bool wasStarved = waiting > ThreadPool.ThreadCount;
        over.Set();
        while (Volatile.Read(ref passed) < occupied)
            await Task.Yield();
        Assert.Null(failure);
        Assert.True(ended, "it waits for a thread of the pool");
        Assert.True(wasStarved, "the pool had a free thread: this test shows nothing");
    }
}
