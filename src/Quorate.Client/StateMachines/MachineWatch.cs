namespace Quorate.Client.StateMachines;

/// <summary>Follows the catalog and the registrations, so that an idle copy sends no requests.</summary>
internal sealed class MachineWatch(MachineCopy copy)
{
    private int _hasChanged;

    /// <summary>Returns whether the registrations may have changed since the last call. They change too often for a round each.</summary>
    public bool TakeChange() => Interlocked.Exchange(ref _hasChanged, 0) != 0;

    public Task RunAsync(CancellationToken closing) =>
        Task.WhenAll(
            KeepFollowingAsync(copy.Store.FollowCatalogAsync, copy.UpkeepDue.Raise, closing),
            KeepFollowingAsync(copy.Store.Copies.FollowAsync, () => Volatile.Write(ref _hasChanged, 1), closing)
        );

    /// <summary>A failure counts as a change, so the copy reads the data itself and reports why it cannot.</summary>
    private static async Task KeepFollowingAsync(
        Func<CancellationToken, IAsyncEnumerable<object?>> follow,
        Action changed,
        CancellationToken closing
    )
    {
        while (!closing.IsCancellationRequested)
        {
            await FollowAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            changed();
            await Task.Delay(TimeSpan.FromSeconds(1), closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task FollowAsync()
        {
            await foreach (object? _ in follow(closing).ConfigureAwait(false))
                changed();
        }
    }
}
