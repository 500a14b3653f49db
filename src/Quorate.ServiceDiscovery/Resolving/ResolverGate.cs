namespace Quorate.ServiceDiscovery;

/// <summary>
/// Keeps requests out of the framework's resolver while a change token calls it back. The two would take its locks in opposite orders, and
/// the service's requests would hang forever (dotnet/extensions#7255 and microsoft/aspire#9957).
/// </summary>
internal static class ResolverGate
{
    private const int MaxWaitMilliseconds = 1000;

    private static ReaderWriterLockSlim s_lock = CreateLock();

    [ThreadStatic]
    private static ReaderWriterLockSlim? s_entered;

    /// <summary>Begins the synchronous part of a lookup. The same thread must call <see cref="Leave"/> before it waits.</summary>
    public static void Enter() => s_entered ??= Acquire(static one => one.TryEnterReadLock(MaxWaitMilliseconds));

    /// <summary>Ends this thread's lookup, if it has one.</summary>
    public static void Leave()
    {
        s_entered?.ExitReadLock();
        s_entered = null;
    }

    public static void Fire(CancellationTokenSource change)
    {
        var held = Acquire(static one => one.TryEnterWriteLock(MaxWaitMilliseconds));
        try
        {
            change.Cancel();
        }
        finally
        {
            held.ExitWriteLock();
        }
    }

    /// <summary>Replaces a lock that stays taken, because any consumer of a token can have a callback that blocks.</summary>
    private static ReaderWriterLockSlim Acquire(Func<ReaderWriterLockSlim, bool> tryEnter)
    {
        while (true)
        {
            var current = Volatile.Read(ref s_lock);
            if (tryEnter(current))
                return current;
            Interlocked.CompareExchange(ref s_lock, CreateLock(), current);
        }
    }

    /// <summary>A callback may send a request itself.</summary>
    private static ReaderWriterLockSlim CreateLock() => new(LockRecursionPolicy.SupportsRecursion);
}
