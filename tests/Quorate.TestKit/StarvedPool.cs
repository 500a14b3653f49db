namespace Quorate.TestKit;

/// <summary>Runs code while every thread of the thread pool is blocked, as in an overloaded server.</summary>
/// <remarks>This stalls every other test in the process. Call it only from a collection that disables parallelization.</remarks>
public static class StarvedPool
{
    /// <summary>Runs the work on its own thread, and fails if it throws or does not finish without the thread pool.</summary>
    public static async Task RunAsync(Action work)
    {
        using var release = new ManualResetEventSlim();
        ThreadPool.GetMinThreads(out int workers, out _);
        int blockers = workers * 100; // more than the pool can add threads for in the meantime
        int released = 0;
        for (int i = 0; i < blockers; i++)
            ThreadPool.UnsafeQueueUserWorkItem(Block, null);

        Exception? failure = null;
        var caller = new Thread(() => failure = Record.Exception(work));
        caller.Start();
        bool hasFinished = caller.Join(TimeSpan.FromSeconds(20));
        bool wasStarved = blockers > ThreadPool.ThreadCount;
        release.Set();
        await Wait.UntilAsync(() => Volatile.Read(ref released) == blockers);

        Assert.Null(failure);
        Assert.True(hasFinished, "The work is waiting for a thread of the pool.");
        Assert.True(wasStarved, "The pool had a free thread, so this test proves nothing.");

        void Block(object? state)
        {
            release.Wait();
            Interlocked.Increment(ref released);
        }
    }
}
