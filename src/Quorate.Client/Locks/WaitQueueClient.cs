using Quorate.Wire;
using Quorate.Wire.Platform;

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

    private PartitionClient Client => client;

    private PrimitiveKind Kind => kind;

    public bool IsSame(WaitQueueClient other) => other.Client == client && other.Kind == kind && other.Name == name;

    /// <summary>Waits for the grant. A call with a cancellation token waits through outages of any length.</summary>
    public Task<TGrant> EnterAsync<TGrant>(CancellationToken cancellationToken, bool isShared = false, bool isPatient = false)
        where TGrant : Grant =>
        RequestAsync<TGrant>(
            CreateWaiter(Instant.Never, isShared, isPatient || cancellationToken.CanBeCanceled),
            limit: null,
            cancellationToken
        )!;

    /// <summary>Waits for the grant until the timeout. Returns null if other callers still hold it.</summary>
    public Task<TGrant?> TryEnterAsync<TGrant>(TimeSpan timeout, CancellationToken cancellationToken, bool isShared = false)
        where TGrant : Grant
    {
        if (timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan)
            return Task.FromException<TGrant?>(
                new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be non-negative or infinite.")
            );
        long until =
            timeout == TimeSpan.Zero ? 0
            : timeout == Timeout.InfiniteTimeSpan || timeout.TotalDays > 10_000 ? Instant.Never
            : BootClock.Micros() + (long)timeout.TotalMicroseconds;
        var limit = until == Instant.Never ? null : timeout + client.OperationTimeout;
        return RequestAsync<TGrant>(CreateWaiter(until, isShared, isPatient: limit is not null), limit, cancellationToken);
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

    /// <summary>This method and its callers are not async, so that the request is recorded in the application's execution context.</summary>
    private Task<TGrant?> RequestAsync<TGrant>(GrantWaiter waiter, TimeSpan? limit, CancellationToken cancellationToken)
        where TGrant : Grant => WaitAsync<TGrant>(waiter, NestedAcquisitions.Record(this, waiter), limit, cancellationToken);

    private async Task<TGrant?> WaitAsync<TGrant>(
        GrantWaiter waiter,
        GrantWaiter? outer,
        TimeSpan? limit,
        CancellationToken cancellationToken
    )
        where TGrant : Grant
    {
        using var warning = outer is null ? null : NestedAcquisitions.WarnLater(outer);
        var entering = limit is { } time
            ? EnterWithinAsync(waiter, time, cancellationToken)
            : waiter.EnterAsync(_acquire, cancellationToken);
        return (TGrant?)await entering.ConfigureAwait(false);
    }

    private Task<Grant?> EnterWithinAsync(GrantWaiter waiter, TimeSpan limit, CancellationToken cancellationToken) =>
        Deadline.RunAsync(
            limit,
            token => waiter.EnterAsync(_acquire, token),
            () => throw client.TimedOut(Subject, limit),
            cancellationToken
        );

    private GrantWaiter CreateWaiter(long until, bool isShared, bool isPatient) =>
        new(client, kind, name)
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
}
