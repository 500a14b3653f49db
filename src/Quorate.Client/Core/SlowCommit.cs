using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Keeps the members from aborting the commits of one transaction if they take long, and gives up if that fails (transactions.md §4).
/// </summary>
internal sealed class SlowCommit
{
    /// <summary>The number of attempts that the members may abort before the call fails.</summary>
    public const int MaxAborts = 5;

    /// <summary>The size from which a commit is renewed in its first attempt. It takes a quarter of a second at 2 Mbit/s.</summary>
    public const int LargeBytes = 64 * 1024;

    /// <summary>A third of the time after which the members abort a transaction.</summary>
    public const int IntervalMillis = 400;

    /// <summary>The number of unanswered renewals in one partition, which covers the longest extension.</summary>
    public const int MaxUnanswered = TransactionLog.MaxRenewalMillis / IntervalMillis;

    private const int FirstExtensionMillis = 5_000;

    private int _aborts;

    /// <summary>Gets the time that each renewal requests, or 0 as long as no renewed attempt was aborted.</summary>
    public int ExtensionMillis { get; private set; }

    /// <summary>Gets a value indicating whether the link or the members may be too slow for a commit without renewals.</summary>
    public bool IsExpected { get; private set; }

    /// <summary>Gets a value indicating whether the members have aborted so many attempts that no further one may start.</summary>
    public bool IsExhausted => _aborts == MaxAborts;

    /// <summary>Prepares for an attempt whose parts have this size.</summary>
    /// <exception cref="QuorateUnavailableException">The members have aborted too many attempts.</exception>
    public void OnAttempt(int bytes)
    {
        if (IsExhausted)
            throw new QuorateUnavailableException(
                $"The transaction was not committed: the members aborted {MaxAborts} attempts, because their requests arrived too slowly. "
                    + "Nothing was written. Write less in one transaction, or keep its entries in one partition."
            );
        IsExpected |= bytes >= LargeBytes;
    }

    /// <summary>Records that the members have aborted an attempt. If it was renewed, the link has delayed even the renewals.</summary>
    public void OnAborted()
    {
        if (IsExpected)
            ExtensionMillis = ExtensionMillis == 0 ? FirstExtensionMillis : TransactionLog.MaxRenewalMillis;
        IsExpected = true;
        _aborts++;
    }
}
