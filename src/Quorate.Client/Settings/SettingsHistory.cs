namespace Quorate.Client;

/// <summary>Enables the history of a settings map for <see cref="QuorateClientOptions.SettingsHistory"/>.</summary>
internal sealed class SettingsHistory(string map)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);
    private readonly TaskCompletionSource<MapHistoryLimits> _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void RequestIfSet(QuorateClientOptions options)
    {
        if (options.SettingsHistory is { } limits)
            _requested.TrySetResult(limits);
    }

    public async Task EnableWhenRequestedAsync(ConnectedClient client, CancellationToken over)
    {
        try
        {
            var limits = await _requested.Task.WaitAsync(over).ConfigureAwait(false);
            while (!await TryEnableAsync(client, limits, over).ConfigureAwait(false))
                await Task.Delay(s_pause, over).ConfigureAwait(false);
        }
        catch (Exception failed)
        {
            if (!over.IsCancellationRequested)
                client.Log.Log(
                    LogEvent.Setting,
                    Severity.Error,
                    $"Cannot enable the history of the settings map \"{map}\": {failed.Message}"
                );
        }
    }

    /// <summary>Leaves an existing history unchanged, because lower limits would delete recorded changes.</summary>
    private async Task<bool> TryEnableAsync(ConnectedClient client, MapHistoryLimits limits, CancellationToken over)
    {
        try
        {
            await client.ConnectAsync(over).ConfigureAwait(false);
            var history = client.GetMap<string, byte[]>(map).History;
            if (await history.GetStatusAsync(over).ConfigureAwait(false) is null)
                await history.EnableAsync(limits, over).ConfigureAwait(false);
            return true;
        }
        catch (QuorateException outage) when (outage is QuorateUnavailableException or QuorateOutcomeUnknownException)
        {
            client.Log.Log(
                LogEvent.Setting,
                Severity.Debug,
                $"The history of the settings map \"{map}\" is not enabled yet: {outage.Message}"
            );
            return false;
        }
    }
}
