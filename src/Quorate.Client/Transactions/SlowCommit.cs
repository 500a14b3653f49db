using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Renews the prepared parts of one transaction's commits if they may take long, so that the members do not abort them (transactions.md §4).
/// </summary>
internal sealed class SlowCommit
{
    /// <summary>The size from which a commit is renewed in its first attempt. It takes a quarter of a second at 2 Mbit/s.</summary>
    private const int LargeBytes = 64 * 1024;

    /// <summary>A third of the time after which the members abort a transaction.</summary>
    private const int IntervalMillis = 400;

    private const int FirstExtensionMillis = 5_000;

    private bool _renews;

    /// <summary>The time that each renewal requests, or 0 as long as no renewed attempt was aborted.</summary>
    private int _extensionMillis;

    /// <summary>Records that the members have aborted an attempt. If it was renewed, the link has delayed even the renewals.</summary>
    public void OnAborted()
    {
        if (_renews)
            _extensionMillis = _extensionMillis == 0 ? FirstExtensionMillis : TransactionLog.MaxRenewalMillis;
        _renews = true;
    }

    /// <summary>Renews the parts until the commit ends. It pauses during an outage, which must not keep rows locked elsewhere.</summary>
    public async Task RenewAsync(Task commit, IReadOnlyList<TransactionShare> shares, TransactionId id, PartitionSession root)
    {
        _renews |= shares.Sum(static share => share.Arguments.Length) >= LargeBytes;
        if (!_renews)
            return;
        TransactionShare[] prepared = [.. shares.Where(static share => !share.Client.IsRoot)];
        var renewals = Array.ConvertAll(prepared, static _ => Task.CompletedTask);
        do
        {
            if (root.UnservedMicros > 0 || Array.Exists(prepared, static share => share.Client.Serving.UnservedMicros > 0))
                continue;
            // Older members refuse a renewal. The commit then fails or succeeds as it would without one.
            for (int i = 0; i < prepared.Length; i++)
                if (renewals[i].IsCompleted)
                    CrossPartitionTransactions.Observe(renewals[i] = SendAsync(prepared[i], id));
        } while (await Task.WhenAny(commit, Task.Delay(IntervalMillis)).ConfigureAwait(false) != commit);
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
