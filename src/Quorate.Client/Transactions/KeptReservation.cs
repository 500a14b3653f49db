namespace Quorate.Client;

/// <summary>
/// Holds the reservation of a hot row between two transactions of a client that follow each other at once (transactions.md §6). It is
/// released if the second one does not claim it in time.
/// </summary>
/// <param name="ReservedAt">The timestamp at which the row was reserved or renewed.</param>
internal sealed record KeptReservation(TransactionShare Share, long Ticket, long ReservedAt)
{
    /// <summary>The longest pause after which a transaction counts as following at once.</summary>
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
