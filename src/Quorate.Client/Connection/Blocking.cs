using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("Quorate.DistributedLock")] // which is called synchronously

namespace Quorate.Client;

/// <summary>
/// For interfaces of .NET that are called synchronously. Blocking on a task that goes on in the thread pool starves a busy server: the
/// callers occupy the threads that their answers need. What is asked in <see cref="Run"/> is waited for by the caller itself, and the
/// client's own thread answers it (primitives.md §8).
/// </summary>
internal static class Blocking
{
    [ThreadStatic] private static bool t_isOn;

    /// <summary>Gets whether the current thread is inside <see cref="Run"/>.</summary>
    public static bool IsOn => t_isOn;

    /// <summary>Runs a call on this thread. It may await only calls on data, and tasks that went through <see cref="Wait"/>.</summary>
    public static T Run<T>(Func<Task<T>> ask)
    {
        t_isOn = true;
        try
        {
            return ask().GetAwaiter().GetResult();
        }
        finally
        {
            t_isOn = false;
        }
    }

    /// <summary>
    /// To stand before the await of what the client's thread completes. It waits in <see cref="Run"/>, and does nothing otherwise. A wait
    /// is woken by whoever completes the task, also when all that awaits it has to go through the pool.
    /// </summary>
    public static void Wait(Task answer)
    {
        if (t_isOn) answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }
}
