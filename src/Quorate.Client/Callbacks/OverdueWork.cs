using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>Warns about a callback that keeps running after its grant was lost. The client cannot stop it.</summary>
internal sealed class OverdueWork
{
    public const int GraceSeconds = 3;

    /// <summary>The running callbacks, in the order of their losses.</summary>
    private static readonly LinkedList<OverdueWork> s_lost = new();

    private readonly LinkedListNode<OverdueWork> _node;
    private readonly GrantWaiter _waiter;
    private long _dueAt;
    private volatile bool _hasEnded;

    public OverdueWork(GrantWaiter waiter) => (_waiter, _node) = (waiter, new(this));

    /// <summary>Logs the warnings that are due. Called on the watchdog's thread.</summary>
    public static void Report(long now)
    {
        while (TakeDue(now) is { } work)
            if (work is { _hasEnded: false, _waiter: var waiter })
                waiter.Log.Log(
                    LogEvent.ClientWork,
                    Severity.Warning,
                    $"the work under the {waiter.Kind} \"{waiter.NameText}\" has not ended {GraceSeconds} s after its grant was lost, and may "
                        + "overlap with the next holder's. Stop it when its token is canceled, and look for code that blocks it or the thread pool"
                );
    }

    /// <summary>Starts the grace period, without allocating.</summary>
    public void OnLost()
    {
        lock (s_lost)
        {
            _dueAt = BootClock.Micros() + GraceSeconds * 1_000_000L;
            s_lost.AddLast(_node);
        }
    }

    public void OnEnded()
    {
        _hasEnded = true; // the loss may still follow
        if (_node.List is null)
            return;
        lock (s_lost)
            _node.List?.Remove(_node);
    }

    private static OverdueWork? TakeDue(long now)
    {
        lock (s_lost)
        {
            if (s_lost.First?.Value is not { } first || now < first._dueAt)
                return null;
            s_lost.RemoveFirst();
            return first;
        }
    }
}
