namespace Quorate.Client;

/// <summary>Warns when code waits for a lock or leadership that it, or one of its callers, holds.</summary>
/// <remarks>
/// It cannot throw, because a holder may start a task that waits for the release. Such a task inherits the holder's execution context, and
/// looks like a nested call. The delay leaves the holder time to release.
/// </remarks>
internal static class NestedAcquisitions
{
    /// <summary>Limits the cost for a caller that holds many locks. The outermost ones are kept.</summary>
    public const int MaxHeld = 16;

    private const int DelaySeconds = 5;

    private static readonly AsyncLocal<(WaitQueueClient Queue, GrantWaiter Waiter)[]?> s_requests = new();

    /// <summary>Records a request for the rest of the nearest <c>async</c> method, and for what that method calls.</summary>
    /// <returns>The earlier request that still holds the same primitive, if any.</returns>
    public static GrantWaiter? Record(WaitQueueClient queue, GrantWaiter waiter)
    {
        if (queue.Capacity > 1)
            return null; // another holder may release a permit
        var held = Array.FindAll(s_requests.Value ?? [], static request => request.Waiter.IsHeld);
        if (held.Length < MaxHeld)
            s_requests.Value = [.. held, (queue, waiter)];
        foreach (var outer in held)
            if (outer.Queue.IsSame(queue))
                return outer.Waiter;
        return null;
    }

    /// <summary>Schedules the warning. Dispose the result when the inner request stops waiting.</summary>
    public static Deadline WarnLater(GrantWaiter outer)
    {
        var delay = Deadline.After(TimeSpan.FromSeconds(DelaySeconds));
        delay.Token.UnsafeRegister(static holder => Warn((GrantWaiter)holder!), outer);
        return delay;
    }

    private static void Warn(GrantWaiter outer)
    {
        if (outer.IsHeld && outer.Log.Mistakes.IsFirst(Mistake.NestedAcquisition, outer.Group, outer.NameText))
            outer.Log.Mistakes.Warn(
                $"the {outer.Kind} \"{outer.NameText}\" was requested by code that already holds it, and that request has waited for "
                    + $"{DelaySeconds} s. It is not reentrant, so this is a deadlock if the holder awaits the request. "
                    + "Acquire it once, and pass the grant on"
            );
    }
}
