namespace Quorate.Jobs;

/// <summary>The result of one delivery of an item.</summary>
/// <param name="Number">The number of the attempt.</param>
/// <param name="Failure">The failure of the attempt, or null if the item is done.</param>
internal sealed record AttemptOutcome(int Number, Exception? Failure);

/// <summary>One delivery of an item, and the changes that it makes to the item's <see cref="AttemptRecord"/>.</summary>
/// <param name="trustsRecord">Whether every instance records its attempts. Otherwise, the queue's count applies.</param>
internal sealed class Attempt(
    WorkItem<byte[]> item,
    Occurrence occurrence,
    AttemptEntry entry,
    int maxAttempts,
    bool trustsRecord,
    AttemptGate gate
) : IDisposable
{
    /// <summary>The first attempt that can follow two crashes.</summary>
    private const int FirstSuspect = 3;

    private const int MaxDoublings = 4;

    private static readonly TimeSpan s_firstClosure = TimeSpan.FromSeconds(30);

    private AttemptRecord _before = AttemptRecord.Unstarted;

    public WorkItem<byte[]> Item => item;

    public Occurrence Occurrence => occurrence;

    public int Number => _before.Started + 1;

    public bool IsLast => Number >= maxAttempts;

    /// <summary>Gets whether the last two attempts have crashed. One crash is no reason to suspect a job.</summary>
    public bool IsSuspect => _before is { IsOpen: true, FollowsCrash: true };

    /// <summary>Gets how long a suspect may hold back other jobs. It doubles with each crash that proved nothing.</summary>
    public TimeSpan Closure => s_firstClosure * (1 << Doublings);

    public AttemptGate.Admission Admission { get; } = new(gate);

    /// <summary>Gets the mark of the start, or null if none was sent.</summary>
    public byte[]? Mark { get; private set; }

    /// <summary>Gets or sets the ticket of a one-off job, as it was at the start.</summary>
    public JobTicket? Ticket { get; set; }

    /// <summary>Gets or sets the arguments that belong to <see cref="Ticket"/>.</summary>
    public byte[]? Arguments { get; set; }

    /// <summary>Gets whether a crash is blamed on this attempt even if it is not alone, so that no job crashes its process forever.</summary>
    public bool IsFinal => IsSuspect && Doublings == MaxDoublings;

    private int Doublings => Math.Clamp(Number - Math.Max(maxAttempts, FirstSuspect), 0, MaxDoublings);

    /// <summary>Reads the earlier attempts. That also keeps a worker that stalls before its commit from overwriting its successor's mark.</summary>
    /// <returns><see langword="false"/> if the item may have no further attempt.</returns>
    public async Task<bool> ReadEarlierAsync(QuorateTransaction transaction, CancellationToken cancellationToken)
    {
        byte[]? stored = await transaction.GetValueOrDefaultAsync(entry.Map, entry.Key, cancellationToken).ConfigureAwait(false);
        var before = AttemptRecord.Before(trustsRecord ? stored : null, item.Attempt);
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
                FollowsCrash = _before.IsOpen,
                IsBlamed = Admission.IsAlone || IsFinal,
            }
        );

    public Task AcquitAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, static own => own with { IsBlamed = false }, cancellationToken);

    public Task FailAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, static own => own with { Mark = [], IsOpen = false }, cancellationToken);

    /// <summary>Records an attempt that has lost its item. It counts as a crash.</summary>
    public Task AbandonAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, static own => own with { Mark = [] }, cancellationToken);

    public Task RefundAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        ChangeAsync(transaction, _ => _before, cancellationToken);

    public void Remove(QuorateTransaction transaction) => transaction.Remove(entry.Map, entry.Key);

    public void Dispose() => Admission.Dispose();

    private async Task ChangeAsync(QuorateTransaction transaction, Func<AttemptRecord, AttemptRecord> change, CancellationToken token)
    {
        byte[]? stored = await transaction.GetValueOrDefaultAsync(entry.Map, entry.Key, token).ConfigureAwait(false);
        if (AttemptRecord.TryRead(stored) is { } own && own.Mark.AsSpan().SequenceEqual(Mark))
            entry.Set(transaction, change(own));
    }
}
