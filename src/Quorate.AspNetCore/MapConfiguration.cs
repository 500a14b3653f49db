using Microsoft.Extensions.Configuration;
using Quorate.Client;
using Quorate.Wire;

namespace Quorate.AspNetCore;

/// <summary>The configuration source for the settings in a map.</summary>
internal sealed record MapConfigurationSource(QuorateClientOptions Client, string Map, bool IsOptional) : IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder) => new MapConfigurationProvider(this);
}

/// <summary>
/// Provides the entries of a map as settings. It has its own client, because services are created after the configuration. The first load
/// waits for a bounded time. After it the map is followed, through any outage.
/// </summary>
internal sealed class MapConfigurationProvider : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_optionalWait = TimeSpan.FromSeconds(1.5);
    private readonly MapConfigurationSource _source;
    private readonly CancellationTokenSource _disposal = new();
    private readonly ConnectedClient _client;
    private HashSet<string> _reported = [];
    private bool _isFollowing;

    public MapConfigurationProvider(MapConfigurationSource source)
    {
        _source = source;
        _client = (ConnectedClient)QuorateClient.Create(source.Client);
    }

    public override void Load()
    {
        if (_isFollowing)
            return; // the settings are current already
        try
        {
            Data = SettingsOf(ReadEntries());
        }
        catch
        {
            Dispose(); // the configuration does not dispose a source that could not be added
            throw;
        }
        _isFollowing = true;
        _ = FollowAsync(_disposal.Token);
    }

    public void Dispose()
    {
        if (_disposal.IsCancellationRequested)
            return;
        _disposal.Cancel();
        _client.Dispose();
    }

    public override string ToString() => $"the Quorate map \"{_source.Map}\"";

    private IEnumerable<KeyValuePair<string, byte[]>> ReadEntries()
    {
        var timeout = _source.IsOptional ? s_optionalWait : _client.OperationTimeout ?? _client.SessionTimeout;
        try
        {
            var map = new BlockingMap(_client, GroupRow.DefaultName, _source.Map, timeout);
            var entries = Blocking.Run(() => map.ReadAllAsync(default));
            return entries.Count > 0 || _source.IsOptional
                ? entries.Select(static e => KeyValuePair.Create(e.Key, e.Value))
                : throw new QuorateConfigurationException(
                    $"The settings map \"{_source.Map}\" is empty. Add entries to it, or call AddQuorate with optional: true."
                );
        }
        catch (QuorateUnavailableException) when (_source.IsOptional)
        {
            return []; // they are loaded as soon as the cluster is available
        }
        catch (QuorateUnavailableException missing)
        {
            throw new QuorateUnavailableException(
                $"Cannot load the required settings from the map \"{_source.Map}\". {missing.Message} "
                    + "If this application embeds a member, start it before loading settings, and pass the member to Services.AddQuorate.",
                missing
            );
        }
    }

    private async Task FollowAsync(CancellationToken over)
    {
        var map = _client.GetMap<string, byte[]>(_source.Map);
        while (!over.IsCancellationRequested)
        {
            try
            {
                await foreach (var entries in map.FollowAsync(over).ConfigureAwait(false))
                    Apply(SettingsOf(entries));
            }
            catch (Exception) when (over.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failed)
            {
                _client.Log.Log(LogEvent.ClientWork, 3, $"Cannot watch {this}; retrying in {s_pause.TotalSeconds} s: {failed}");
                await Task.Delay(s_pause, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Converts the entries, and logs each unreadable one once.</summary>
    private Dictionary<string, string?> SettingsOf(IEnumerable<KeyValuePair<string, byte[]>> entries)
    {
        var unreadable = new HashSet<string>();
        var settings = SettingValues.Of(entries, unreadable);
        foreach (string key in unreadable.Except(_reported))
            _client.Log.Log(LogEvent.ClientUnreadable, 3, $"The setting \"{key}\" in {this} is not valid Unicode text. It is skipped.");
        _reported = unreadable;
        return settings;
    }

    private void Apply(Dictionary<string, string?> settings)
    {
        var before = Data;
        if (settings.Count == before.Count && settings.All(s => before.TryGetValue(s.Key, out string? value) && value == s.Value))
            return;
        Data = settings;
        try
        {
            OnReload();
        }
        catch (AggregateException thrown)
        {
            _client.Log.Log(LogEvent.ClientWork, 3, $"A change listener of {this} threw an exception: {thrown.InnerException}");
        }
    }
}
