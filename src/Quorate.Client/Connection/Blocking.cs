using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("Quorate.DistributedLock")] // for its synchronous methods

namespace Quorate.Client;

/// <summary>
/// Supports .NET interfaces that are called synchronously. Blocking on a task that continues in the thread pool starves a busy server,
/// because the callers occupy the threads that their answers need. Inside <see cref="Run"/>, the caller waits itself and the client's
/// thread completes the call (primitives.md §8).
/// </summary>
internal static class Blocking
{
    [ThreadStatic]
    private static bool t_isActive;

    /// <summary>Gets whether the current thread is inside <see cref="Run"/>.</summary>
    public static bool IsActive => t_isActive;

    /// <summary>Runs a call on this thread. It may await only calls on data, and tasks that went through <see cref="Wait"/>.</summary>
    public static T Run<T>(Func<Task<T>> ask)
    {
        t_isActive = true;
        try
        {
            return ask().GetAwaiter().GetResult();
        }
        finally
        {
            t_isActive = false;
        }
    }

    /// <summary>
    /// Blocks inside <see cref="Run"/>, and otherwise does nothing. Call it before awaiting a task that the client's thread completes. The
    /// completing thread wakes the waiter directly, even if the task's continuations run in the pool.
    /// </summary>
    public static void Wait(Task answer)
    {
        if (t_isActive)
            answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }
}
