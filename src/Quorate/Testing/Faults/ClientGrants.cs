using System.Collections.Concurrent;
using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Testing;

/// <summary>Tracks what one client of a run holds and waits for, and takes it away. Thread-safe.</summary>
internal sealed class ClientGrants(TestClock clock)
{
    /// <summary>The waiters, and whether each is still waiting.</summary>
    private readonly ConcurrentDictionary<GrantWaiter, bool> _waiters = [];

    private readonly ConcurrentDictionary<PartitionClient, bool> _partitions = [];

    public IEnumerable<GrantWaiter> Held => _waiters.Where(static w => !w.Value && w.Key.IsHeld).Select(static w => w.Key);

    /// <summary>Gets the faults that the loss of this client's sessions would cause.</summary>
    public QuorateFaults Losses => Held.Aggregate(QuorateFaults.None, static (all, waiter) => all | LossOf(waiter));

    public static QuorateFaults LossOf(GrantWaiter waiter) =>
        waiter.Kind switch
        {
            PrimitiveKind.WorkQueue => QuorateFaults.RepeatedDelivery,
            PrimitiveKind.Lock or PrimitiveKind.ReaderWriterLock or PrimitiveKind.Semaphore or PrimitiveKind.Election =>
                QuorateFaults.LostLock,
            _ => QuorateFaults.None,
        };

    public void Use(PartitionClient partition) => _partitions[partition] = true;

    public void Set(GrantWaiter waiter, bool isWaiting)
    {
        Use(waiter.Client);
        _waiters[waiter] = isWaiting;
        foreach (var (other, waits) in _waiters)
            if (!waits && !other.IsHeld)
                _waiters.TryRemove(other, out _);
    }

    /// <summary>Determines whether this client has taken over from a lost holder, or will. An idle worker waits in any case.</summary>
    public bool Succeeds(GrantWaiter lost) =>
        _waiters.Any(w =>
            w.Key.Kind == lost.Kind && w.Key.NameText == lost.NameText && (w.Key.IsHeld || (w.Value && lost is not ItemWaiter))
        );

    /// <summary>Lets the held work items be retried at once if an injected error fails them.</summary>
    public void SkipRetryDelays()
    {
        foreach (var item in Held.OfType<ItemWaiter>())
            clock.SkipRetryDelay(item.Client.Serving.Core.SessionId, item.Token);
    }

    /// <summary>Expires the sessions that the client has used. Completes when other clients can take over.</summary>
    public Task ExpireAsync() =>
        Task.WhenAll(_partitions.Keys.Select(static partition => partition.Serving).Distinct().Select(ExpireAsync));

    private Task ExpireAsync(PartitionSession session)
    {
        clock.SkipRetryDelay(session.Core.SessionId, token: 0);
        return SessionExpiry.RunAsync(session, CancellationToken.None);
    }
}
