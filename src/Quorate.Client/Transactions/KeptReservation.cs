namespace Quorate.Client;

/// <summary>
/// Holds the reservation of a hot row between two transactions of a client that follow each other at once (transactions.md §6). It is
/// released if the second one does not claim it in time.
/// </summary>
/// <param name="Commits">The number of transactions that have committed under the ticket.</param>
/// <param name="ReservedAt">The timestamp at which the ticket was received.</param>
internal sealed record KeptReservation(TransactionShare Share, long Ticket, int Commits, long ReservedAt)
{
    /// <summary>The commits after which a client must queue again.</summary>
    public const int MaxCommits = 4;

    /// <summary>The longest pause between two transactions that share a ticket.</summary>
    public static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(1);

    private ITimer? _timer;

    public void ReleaseUnlessClaimed(TimeProvider time, Action<TransactionShare, long> release)
    {
        _timer = time.CreateTimer(OnUnclaimed, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(5 * MaxPause, Timeout.InfiniteTimeSpan); // a timer can fire one tick of its clock early

        void OnUnclaimed(object? state)
        {
            if (TryClaim())
                release(Share, Ticket);
        }
    }

    public bool TryClaim()
    {
        using var timer = Interlocked.Exchange(ref _timer, null);
        return timer is not null;
    }
}
