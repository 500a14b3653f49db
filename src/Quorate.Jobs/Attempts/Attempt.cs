namespace Quorate.Jobs;

/// <summary>The result of one delivery of an item.</summary>
/// <param name="Number">The number of the attempt.</param>
/// <param name="Failure">The failure of the attempt, or null if the item is done.</param>
internal sealed record AttemptOutcome(int Number, Exception? Failure);

/// <summary>One delivery of an item, and the changes that it makes to the item's <see cref="AttemptRecord"/>.</summary>
internal sealed class Attempt(WorkItem<byte[]> item, Occurrence occurrence, AttemptEntry entry, int maxAttempts) : IDisposable
{
    private AttemptRecord _before = AttemptRecord.Unstarted;

    public WorkItem<byte[]> Item => item;

    public Occurrence Occurrence => occurrence;

    public int Number => _before.Started + 1;

    public bool IsLast => Number >= maxAttempts;

    public Isolation Isolation =>
        !_before.IsOpen ? Isolation.None
        : IsLast ? Isolation.Alone
        : Isolation.InTurn;

    public AttemptGate.Admission? Admission { get; private set; }

    /// <summary>Gets the mark of the start, or null if none was sent.</summary>
    public byte[]? Mark { get; private set; }

    /// <summary>Gets or sets the ticket of a one-off job, as it was at the start.</summary>
    public JobTicket? Ticket { get; set; }

    public async Task EnterAsync(AttemptGate gate, CancellationToken cancellationToken)
    {
        Dispose();
        Admission = await gate.EnterAsync(Isolation, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the earlier attempts. That also keeps a worker that stalls before its commit from overwriting its successor's mark.</summary>
    /// <returns><see langword="false"/> if the item may have no further attempt.</returns>
    public async Task<bool> ReadEarlierAsync(QuorateTransaction transaction, CancellationToken cancellationToken)
    {
        byte[]? stored = await transaction.GetValueOrDefaultAsync(entry.Map, entry.Key, cancellationToken).ConfigureAwait(false);
        var before = AttemptRecord.Before(stored, item.Attempt);
        _before = before ?? _before;
        return before is not null;
    }

    public void Start(QuorateTransaction transaction, byte[] mark) =>
        entry.Set(
            transaction,
            new()
            {
                Mark = Mark = mark,
                Started = Number,
                Delivery = item.Attempt,
                IsOpen = true,
                IsLast = IsLast,
                IsAlone = IsLast && Admission!.IsAlone,
            }
        );

    public Task ShareAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, static own => own with { IsAlone = false }, cancellationToken);

    public Task FailAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, static own => own with { Mark = [], IsOpen = false }, cancellationToken);

    /// <summary>Records an attempt that has lost its item. It counts as a crash.</summary>
    public Task AbandonAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, static own => own with { Mark = [] }, cancellationToken);

    public Task RefundAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, _ => _before, cancellationToken);

    public void Remove(QuorateTransaction transaction) => transaction.Remove(entry.Map, entry.Key);

    public void Dispose()
    {
        Admission?.Dispose();
        Admission = null;
    }

    private async Task ChangeAsync(QuorateTransaction transaction, Func<AttemptRecord, AttemptRecord> change, CancellationToken token)
    {
        byte[]? stored = await transaction.GetValueOrDefaultAsync(entry.Map, entry.Key, token).ConfigureAwait(false);
        if (AttemptRecord.TryRead(stored) is { } own && own.Mark.AsSpan().SequenceEqual(Mark))
            entry.Set(transaction, change(own));
    }
}
