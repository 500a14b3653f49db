using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Joins the wait queue of a lock, reader-writer lock, semaphore or election, and queries its holders.</summary>
internal sealed class WaitQueueClient(PartitionClient client, PrimitiveKind kind, string name, string operations)
{
    private static readonly Func<GrantWaiter, Grant> s_exclusive = static waiter => new HeldGrant(waiter);
    private static readonly Func<GrantWaiter, Grant> s_shared = static waiter => new SharedGrant(waiter);
    private static readonly Func<GrantWaiter, Grant> s_leadership = static waiter => new HeldLeadership(waiter);

    private readonly string _acquire = operations + ".acquire";
    private readonly string _holders = operations + ".get_holders";
    private readonly string _downgrade = operations + ".downgrade";

    public string Name => name;

    private string Subject => $"the {kind} \"{name}\"";

    /// <summary>Gets the number of permits, which is 1 except for a semaphore.</summary>
    public int Capacity { get; init; } = 1;

    /// <summary>Gets the name that other clients see for the waiter, or null for the client's name.</summary>
    public string? HolderName { get; init; }

    /// <summary>Waits for the grant. A call with a cancellation token waits through outages of any length.</summary>
    public async Task<TGrant> EnterAsync<TGrant>(CancellationToken cancellationToken, bool isShared = false, bool isPatient = false)
        where TGrant : Grant
    {
        var grant = await EnterAsync(Instant.Never, isShared, isPatient || cancellationToken.CanBeCanceled, cancellationToken)
            .ConfigureAwait(false);
        return (TGrant)grant!;
    }

    /// <summary>Waits for the grant until the timeout. Returns null if other callers still hold it.</summary>
    public async Task<TGrant?> TryEnterAsync<TGrant>(TimeSpan timeout, CancellationToken cancellationToken, bool isShared = false)
        where TGrant : Grant
    {
        if (timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan)
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be non-negative or infinite.");
        long until =
            timeout == TimeSpan.Zero ? 0
            : timeout == Timeout.InfiniteTimeSpan || timeout.TotalDays > 10_000 ? Instant.Never
            : ClientClock.Micros() + (long)timeout.TotalMicroseconds;
        var limit = until == Instant.Never ? null : timeout + client.OperationTimeout;
        return (TGrant?)
            await Deadline
                .RunAsync(
                    limit,
                    token => EnterAsync(until, isShared, isPatient: limit is not null, token),
                    () => throw client.TimedOut(Subject, limit!.Value),
                    cancellationToken
                )
                .ConfigureAwait(false);
    }

    public async Task<Grant> DowngradeAsync(ExclusiveGrant writer, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(writer);
        cancellationToken.ThrowIfCancellationRequested();
        if (writer.Fence.Waiter is not { } held || held.Kind != kind || held.NameText != name)
            throw new ArgumentException($"The grant is not this process's write lock on \"{name}\".", nameof(writer));
        if (!held.TryHandOver(client))
            throw new QuorateLostException($"The write lock \"{name}\" is no longer held.");
        var waiter = new DowngradeWaiter(client, held)
        {
            CreateGrant = s_shared,
            IsShared = true,
            IsUnrepeatable = true,
            WaitsIndefinitely = true,
        };
        return (await waiter.EnterAsync(_downgrade, cancellationToken).ConfigureAwait(false))!;
    }

    public async Task<IReadOnlyList<Holder>> GetHoldersAsync(CancellationToken cancellationToken)
    {
        using var measurement = Telemetry.Begin(_holders, name, client);
        try
        {
            return await client.WithTimeoutAsync(Subject, QueryHoldersAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failed)
        {
            measurement.Failed(failed);
            throw;
        }
    }

    /// <summary>Gets the holders without the operation timeout.</summary>
    public Task<IReadOnlyList<Holder>> QueryHoldersAsync(CancellationToken cancellationToken) =>
        new HoldersQuery(client, kind, name).RunAsync(cancellationToken);

    private async Task<Grant?> EnterAsync(long until, bool isShared, bool isPatient, CancellationToken cancellationToken)
    {
        var waiter = new GrantWaiter(client, kind, name)
        {
            WaitDeadline = until,
            WaitsIndefinitely = isPatient,
            IsShared = isShared,
            Capacity = Capacity,
            Description = HolderName,
            CreateGrant =
                kind == PrimitiveKind.Election ? s_leadership
                : isShared || kind == PrimitiveKind.Semaphore ? s_shared
                : s_exclusive,
        };
        return await waiter.EnterAsync(_acquire, cancellationToken).ConfigureAwait(false);
    }
}
