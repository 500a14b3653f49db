using Quorate.Wire;

namespace Quorate.Client;

/// <summary>The line behind a lock, a read-write lock, a semaphore or an election: entering it, and who holds.</summary>
internal sealed class ClientLine(PartitionClient client, PrimitiveKind kind, string name, string operations)
{
    private static readonly Func<HeldPlace, Grant> s_exclusive = static place => new HeldGrant(place);
    private static readonly Func<HeldPlace, Grant> s_shared = static place => new SharedGrant(place);
    private static readonly Func<HeldPlace, Grant> s_leadership = static place => new HeldLeadership(place);

    private readonly string _acquire = operations + ".acquire", _holders = operations + ".get_holders", _share = operations + ".downgrade";

    public string Name => name;

    private string Subject => $"the {kind} \"{name}\"";

    /// <summary>So many permits there are. 1 but for a semaphore.</summary>
    public int Capacity { get; init; } = 1;

    /// <summary>What others see of whoever enters; null: the client's name.</summary>
    public string? Who { get; init; }

    /// <summary>Waits until it is granted. Whoever can cancel waits for members, too, however long they are away.</summary>
    public async Task<TGrant> EnterAsync<TGrant>(CancellationToken cancellationToken, bool isShared = false, bool isPatient = false)
        where TGrant : Grant
    {
        var grant = await EnterAsync(Instant.Never, isShared, isPatient || cancellationToken.CanBeCanceled, cancellationToken)
            .ConfigureAwait(false);
        return (TGrant)grant!;
    }

    /// <summary>Null: somebody else still has it.</summary>
    public async Task<TGrant?> TryEnterAsync<TGrant>(TimeSpan timeout, CancellationToken cancellationToken, bool isShared = false)
        where TGrant : Grant
    {
        if (timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan)
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "a time to wait is not negative");
        long until = timeout == TimeSpan.Zero ? 0 : timeout == Timeout.InfiniteTimeSpan || timeout.TotalDays > 10_000 ? Instant.Never
            : ClientClock.Micros() + (long)timeout.TotalMicroseconds;
        var limit = until == Instant.Never ? null : timeout + client.OperationTimeout;
        return (TGrant?)await Deadline.RunAsync(limit, token => EnterAsync(until, isShared, isPatient: limit is not null, token),
            () => throw client.TimedOut(Subject, limit!.Value), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>What a writer holds becomes a reader's.</summary>
    public async Task<Grant> ShareAsync(ExclusiveGrant writer, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(writer);
        cancellationToken.ThrowIfCancellationRequested();
        if (writer.Fence.Place is not { } held || held.Kind != kind || held.Text != name)
            throw new ArgumentException($"this is no write lock of \"{name}\" that this process holds", nameof(writer));
        if (!held.TryHandOver(client)) throw new QuorateLostException($"the write lock \"{name}\" is not held any more");
        var place = new SharedPlace(client, held) { Hand = s_shared, IsShared = true, IsOnce = true, IsPatient = true };
        return (await place.EnterAsync(_share, cancellationToken).ConfigureAwait(false))!;
    }

    public async Task<IReadOnlyList<Holder>> GetHoldersAsync(CancellationToken cancellationToken)
    {
        using var telling = Telemetry.Begin(_holders, name, client);
        try
        {
            return await client.WithTimeoutAsync(Subject, AskHoldersAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failed)
        {
            telling.Failed(failed);
            throw;
        }
    }

    /// <summary>Gets the holders without the operation timeout.</summary>
    public Task<IReadOnlyList<Holder>> AskHoldersAsync(CancellationToken cancellationToken) =>
        new HoldersQuestion(client, kind, name) { IsPatient = cancellationToken.CanBeCanceled }.AskAsync(cancellationToken);

    private async Task<Grant?> EnterAsync(long until, bool isShared, bool isPatient, CancellationToken cancellationToken)
    {
        var place = new HeldPlace(client, kind, name)
        {
            Until = until, IsPatient = isPatient, IsShared = isShared, Capacity = Capacity, Who = Who,
            Hand = kind == PrimitiveKind.Election ? s_leadership : isShared || kind == PrimitiveKind.Semaphore ? s_shared : s_exclusive,
        };
        return await place.EnterAsync(_acquire, cancellationToken).ConfigureAwait(false);
    }
}
