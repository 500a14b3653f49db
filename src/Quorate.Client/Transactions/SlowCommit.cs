using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Keeps the members from aborting the commits of one transaction if they take long, and gives up if that fails (transactions.md §4).
/// </summary>
internal sealed class SlowCommit
{
    /// <summary>The number of attempts that the members may abort before the call fails.</summary>
    internal const int MaxAborts = 5;

    /// <summary>The size from which a commit is renewed in its first attempt. It takes a quarter of a second at 2 Mbit/s.</summary>
    private const int LargeBytes = 64 * 1024;

    /// <summary>A third of the time after which the members abort a transaction.</summary>
    private const int IntervalMillis = 400;

    private const int FirstExtensionMillis = 5_000;

    /// <summary>The number of unanswered renewals in one partition, which covers the longest extension.</summary>
    private const int MaxUnanswered = TransactionLog.MaxRenewalMillis / IntervalMillis;

    private bool _renews;
    private int _aborts;

    /// <summary>The time that each renewal requests, or 0 as long as no renewed attempt was aborted.</summary>
    private int _extensionMillis;

    /// <summary>Gets a value indicating whether the link or the members may be too slow for a commit without renewals.</summary>
    public bool IsExpected => _renews;

    /// <summary>Prepares for an attempt with these shares.</summary>
    /// <exception cref="QuorateUnavailableException">The members have aborted too many attempts.</exception>
    public void OnAttempt(IReadOnlyList<TransactionShare> shares)
    {
        if (_aborts == MaxAborts)
            throw new QuorateUnavailableException(
                $"The transaction was not committed: the members aborted {MaxAborts} attempts, because their requests arrived too slowly. "
                    + "Nothing was written. Write less in one transaction, or keep its entries in one partition."
            );
        _renews |= shares.Sum(static share => share.Arguments.Length) >= LargeBytes;
    }

    /// <summary>Records that the members have aborted an attempt. If it was renewed, the link has delayed even the renewals.</summary>
    public void OnAborted()
    {
        if (_renews)
            _extensionMillis = _extensionMillis == 0 ? FirstExtensionMillis : TransactionLog.MaxRenewalMillis;
        _renews = true;
        _aborts++;
    }

    /// <summary>Requests the extension right after a prepare request, before other requests fill the link.</summary>
    public void OnPreparing(TransactionShare share, TransactionId id)
    {
        if (_extensionMillis > 0)
            CrossPartitionTransactions.Observe(SendAsync(share, id));
    }

    /// <summary>Renews the parts until the commit ends. It pauses during an outage, which must not keep rows locked elsewhere.</summary>
    public async Task RenewAsync(Task commit, TransactionShare[] prepared, TransactionId id, PartitionSession root)
    {
        if (!_renews)
            return;
        var unanswered = Array.ConvertAll(prepared, static _ => new List<Task>());
        while (await Task.WhenAny(commit, Task.Delay(IntervalMillis)).ConfigureAwait(false) != commit)
        {
            if (root.UnservedMicros > 0 || Array.Exists(prepared, static share => share.Client.Serving.UnservedMicros > 0))
                continue;
            // Older members refuse a renewal. The commit then fails or succeeds as it would without one.
            foreach (var (share, renewals) in prepared.Zip(unanswered))
            {
                renewals.RemoveAll(static renewal => renewal.IsCompleted);
                if (renewals.Count == MaxUnanswered)
                    continue;
                renewals.Add(SendAsync(share, id));
                CrossPartitionTransactions.Observe(renewals[^1]);
            }
        }
    }

    private async Task SendAsync(TransactionShare share, TransactionId id)
    {
        var call = share.Begin();
        id.Write(call.Arguments);
        call.Arguments.Int32(_extensionMillis);
        await call.Start((DataOperation)TransactionOperation.Renew, "renew", default).ConfigureAwait(false);
        call.Recycle();
    }
}
