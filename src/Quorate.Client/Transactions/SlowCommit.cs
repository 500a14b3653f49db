using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Renews the prepared parts of a commit that may take long, so that the members do not abort it (transactions.md §4).</summary>
internal static class SlowCommit
{
    /// <summary>The size from which a commit is renewed in its first attempt. It takes a quarter of a second at 2 Mbit/s.</summary>
    private const int LargeBytes = 64 * 1024;

    /// <summary>A third of the time after which the members abort a transaction.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(400);

    public static bool IsLarge(IReadOnlyList<TransactionShare> shares) => shares.Sum(static share => share.Arguments.Length) >= LargeBytes;

    /// <summary>Renews the parts until the commit ends. It pauses during an outage, which must not keep rows locked elsewhere.</summary>
    public static async Task RenewAsync(Task commit, TransactionShare[] prepared, TransactionId id, PartitionSession root)
    {
        var renewals = Array.ConvertAll(prepared, static _ => Task.CompletedTask);
        while (await Task.WhenAny(commit, Task.Delay(s_interval)).ConfigureAwait(false) != commit)
        {
            if (root.UnservedMicros > 0 || Array.Exists(prepared, static share => share.Client.Serving.UnservedMicros > 0))
                continue;
            // Older members refuse a renewal. The commit then fails or succeeds as it would without one.
            for (int i = 0; i < prepared.Length; i++)
                if (renewals[i].IsCompleted)
                    CrossPartitionTransactions.Observe(renewals[i] = SendAsync(prepared[i], id));
        }
    }

    private static async Task SendAsync(TransactionShare share, TransactionId id)
    {
        var call = share.Begin();
        id.Write(call.Arguments);
        await call.Start((DataOperation)TransactionOperation.Renew, "renew", default).ConfigureAwait(false);
        call.Recycle();
    }
}
