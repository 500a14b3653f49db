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
    private readonly ConcurrentQueue<RegisteredRow> _registrations = [];
    private readonly ConcurrentQueue<(string Assignment, RegisteredRow Row)> _instances = [];

    public IEnumerable<GrantWaiter> Held => _waiters.Where(static w => !w.Value && w.Key.IsHeld).Select(static w => w.Key);

    /// <summary>Gets the faults that the loss of this client's sessions would cause.</summary>
    public QuorateFaults Losses =>
        Held.Aggregate(Registered.Any() ? QuorateFaults.LostLock : QuorateFaults.None, static (all, waiter) => all | LossOf(waiter));

    private IEnumerable<PartitionSession> Registered => _registrations.Select(static row => row.Session).OfType<PartitionSession>();

    public static QuorateFaults LossOf(GrantWaiter waiter) =>
        waiter.Kind switch
        {
            PrimitiveKind.WorkQueue => QuorateFaults.RepeatedDelivery,
            PrimitiveKind.Lock or PrimitiveKind.ReaderWriterLock or PrimitiveKind.Semaphore or PrimitiveKind.Election =>
                QuorateFaults.LostLock,
            _ => QuorateFaults.None,
        };

    public void Use(PartitionClient partition) => _partitions[partition] = true;

    public void Add(RegisteredRow row) => _registrations.Enqueue(row);

    public void AddInstance(string assignment, RegisteredRow row) => _instances.Enqueue((assignment, row));

    public bool HasInstanceOf(string assignment) => _instances.Any(one => one.Assignment == assignment && one.Row.Session is not null);

    public bool Holds(GrantWaiter lost) => Held.Any(held => held.NameText == lost.NameText);

    /// <summary>Ignores a work item whose attempt has failed, although the client still holds it.</summary>
    public void Forget(ItemWaiter waiter) => _waiters.TryRemove(waiter, out _);

    /// <summary>Keeps the registered entries away after the next expiry, as an outage of the client would.</summary>
    public void HoldBackRegistrations() => ForEachRegistration(static (_, row) => row.IsHeldBack = true);

    public void RestoreRegistrations() => ForEachRegistration(static (at, row) => at.Core.Registrations.Restore(row));

    public void Set(GrantWaiter waiter, bool isWaiting)
    {
        Use(waiter.Client);
        _waiters[waiter] = isWaiting;
        foreach (var (other, waits) in _waiters)
            if (!waits && !other.IsHeld)
                _waiters.TryRemove(other, out _);
    }

    /// <summary>Determines whether this client has taken over from a lost holder, or will. An idle worker waits in any case.</summary>
    /// <remarks>The next owner of an assignment's key is unknown until the plan has changed, so every client counts.</remarks>
    public bool Succeeds(GrantWaiter lost) =>
        FaultInjector.IsOfAssignment(lost.NameText)
        || _waiters.Any(w =>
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
        Task.WhenAll(_partitions.Keys.Select(static partition => partition.Serving).Union(Registered).Select(ExpireAsync));

    private void ForEachRegistration(Action<PartitionSession, RegisteredRow> change)
    {
        foreach (var row in _registrations)
            row.Session?.Deliver(at => change(at, row));
    }

    private Task ExpireAsync(PartitionSession session)
    {
        clock.SkipRetryDelay(session.Core.SessionId, token: 0);
        return SessionExpiry.RunAsync(session, CancellationToken.None);
    }
}
