using System.Diagnostics.CodeAnalysis;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// Cancels a token after a time. It uses a thread of its own, because the framework's timers need the thread pool, which blocked callers
/// may have used up. Callbacks of the token must not block.
/// </summary>
[SuppressMessage("Design", "CA2213", Justification = "The source has no timer and no wait handle, and may be canceled concurrently.")]
internal sealed class Deadline : IDisposable
{
    private const long MaxWaitMicros = 10_000_000;
    private static readonly object s_gate = new();
    private static readonly SortedSet<Deadline> s_pending = new(
        Comparer<Deadline>.Create(static (a, b) => (a._at, a._order).CompareTo((b._at, b._order)))
    );

    private static long s_order;
    private static long s_wakeAt;
    private static bool s_hasStarted;
    private readonly CancellationTokenSource _source = new();
    private readonly long _at;
    private readonly long _order;

    private Deadline(TimeSpan timeout)
    {
        ClientThreads.Start();
        _at = BootClock.Micros() + (long)timeout.TotalMicroseconds;
        lock (s_gate)
        {
            _order = ++s_order;
            s_pending.Add(this);
            if (_at < s_wakeAt)
                Monitor.Pulse(s_gate);
        }
    }

    public CancellationToken Token => _source.Token;

    public static void Start()
    {
        if (!s_hasStarted)
            new Thread(Run) { IsBackground = true, Name = "quorate-client-deadlines" }.UnsafeStart(new NoInlining());
        s_hasStarted = true;
    }

    /// <summary>Starts a deadline, unless there is no timeout.</summary>
    [return: NotNullIfNotNull(nameof(timeout))]
    public static Deadline? After(TimeSpan? timeout) => timeout is { } time ? new Deadline(time) : null;

    /// <summary>Runs a cancelable call. After the timeout, if there is one, it returns or throws what the fallback does.</summary>
    public static async Task<T> RunAsync<T>(
        TimeSpan? timeout,
        Func<CancellationToken, Task<T>> call,
        Func<T> onTimeout,
        CancellationToken cancellationToken
    )
    {
        using var deadline = After(timeout);
        if (deadline is null)
            return await call(cancellationToken).ConfigureAwait(false);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            return await call(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return onTimeout();
        }
    }

    public void Dispose()
    {
        lock (s_gate)
            s_pending.Remove(this);
    }

    private static void Run(object? context)
    {
        SynchronizationContext.SetSynchronizationContext((NoInlining)context!);
        while (true)
        {
            try
            {
                TakeDue()._source.Cancel();
            }
            catch (Exception failure) when (Shortage.HasCaused(failure))
            {
                RuntimeWorkarounds.OnPoolFailure(failure); // a call that could not time out ends with its answer
            }
        }
    }

    /// <summary>Waits for the next deadline that has passed.</summary>
    private static Deadline TakeDue()
    {
        lock (s_gate)
        {
            while (true)
            {
                long now = BootClock.Micros();
                var first = s_pending.Min;
                if (first is not null && first._at <= now && s_pending.Remove(first))
                    return first;
                s_wakeAt = Math.Min(first?._at ?? Instant.Never, now + MaxWaitMicros);
                Monitor.Wait(s_gate, (int)((s_wakeAt - now) / 1000) + 1);
            }
        }
    }

    /// <summary>Keeps tasks from running their continuations, which lead to application code, on the deadline thread.</summary>
    private sealed class NoInlining : SynchronizationContext;
}
