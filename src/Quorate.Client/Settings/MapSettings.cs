using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>Provides the entries of a map as settings, and follows them through any outage.</summary>
internal class MapSettings(string map) : ConfigurationProvider, IConfigurationSource
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HashSet<string> _reported = [];
    private int _generation;

    /// <summary>Gets a task that completes when the map has been read for the first time.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>Gets the log of a client that only this source uses, and that was created before the host's logging.</summary>
    public virtual ClientLog? OwnLog => null;

    public static IEnumerable<MapSettings> AllIn(IConfiguration? configuration) =>
        (configuration as IConfigurationRoot)?.Providers.OfType<MapSettings>() ?? [];

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    public override string ToString() => $"the Quorate map \"{map}\"";

    public Task FollowAsync(ConnectedClient client, CancellationToken over) =>
        Shortage.RunAsync(client.DefaultGroup.PartitionOf(client.Name), () => ApplyAllAsync(client, over), CancellationToken.None);

    private async Task ApplyAllAsync(ConnectedClient client, CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            try
            {
                await foreach (var entries in client.GetMap<string, byte[]>(map).FollowAsync(over).ConfigureAwait(false))
                    Apply(client, entries);
            }
            catch (Exception) when (over.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failed)
            {
                client.Log.Log(LogEvent.ClientWork, 3, $"Cannot watch {this}; retrying in {s_pause.TotalSeconds} s: {failed}");
                await Task.Delay(s_pause, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Replaces the settings. The empty map of a cluster that has replaced a lost one does not turn them into defaults.</summary>
    protected void Apply(ConnectedClient client, IEnumerable<KeyValuePair<string, byte[]>> entries)
    {
        var settings = Convert(entries, client.Log);
        if (settings.Count == 0 && Data.Count > 0 && client.Identity.Generation != _generation)
        {
            client.Log.Log(LogEvent.ClientWork, 3, $"The cluster was replaced, and {this} is now empty. The last settings stay in use.");
            return;
        }
        _generation = client.Identity.Generation;
        var before = Data;
        if (settings.Count != before.Count || !settings.All(s => before.TryGetValue(s.Key, out string? value) && value == s.Value))
            Replace(settings, client.Log);
        _loaded.TrySetResult();
    }

    /// <summary>Converts the entries, and logs each unreadable one once.</summary>
    private Dictionary<string, string?> Convert(IEnumerable<KeyValuePair<string, byte[]>> entries, ClientLog log)
    {
        var unreadable = new HashSet<string>();
        var settings = StoredSettings.Of(entries, unreadable);
        foreach (string key in unreadable.Except(_reported))
            log.Log(LogEvent.ClientUnreadable, 3, $"The setting \"{key}\" in {this} is not valid Unicode text. It is skipped.");
        _reported = unreadable;
        return settings;
    }

    private void Replace(Dictionary<string, string?> settings, ClientLog log)
    {
        Data = settings;
        try
        {
            OnReload();
        }
        catch (AggregateException thrown)
        {
            log.Log(LogEvent.ClientWork, 3, $"A change listener of {this} threw an exception: {thrown.InnerException}");
        }
    }
}
