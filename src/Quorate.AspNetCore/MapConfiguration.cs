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
/// Loads the settings with a client of its own, because services are created after the configuration. The first load waits for a bounded
/// time.
/// </summary>
internal sealed class MapConfigurationProvider(MapConfigurationSource source) : MapSettings(source.Map), IDisposable
{
    private static readonly TimeSpan s_optionalWait = TimeSpan.FromSeconds(1.5);
    private readonly CancellationTokenSource _disposal = new();
    private readonly ConnectedClient _client = (ConnectedClient)QuorateClient.Create(source.Client);
    private bool _isFollowing;

    public override ClientLog OwnLog => _client.Log;

    public override void Load()
    {
        if (_isFollowing)
            return; // the settings are current already
        try
        {
            ReadEntries();
        }
        catch
        {
            Dispose(); // the configuration does not dispose a source that could not be added
            throw;
        }
        _isFollowing = true;
        History.RequestIfSet(source.Client);
        _ = FollowAsync(_client, _disposal.Token);
    }

    public void Dispose()
    {
        if (_disposal.IsCancellationRequested)
            return;
        _disposal.Cancel();
        _client.Dispose();
    }

    private void ReadEntries()
    {
        var timeout = source.IsOptional ? s_optionalWait : _client.OperationTimeout ?? _client.SessionTimeout;
        try
        {
            var map = new BlockingMap(_client, GroupRow.DefaultName, source.Map, timeout);
            var entries = Blocking.Run(() => map.ReadAllAsync(default));
            if (entries.Count == 0 && !source.IsOptional)
                throw new QuorateConfigurationException(
                    $"The settings map \"{source.Map}\" is empty. Add entries to it, or call AddQuorate with optional: true."
                );
            Apply(_client, entries.Select(static e => KeyValuePair.Create(e.Key, e.Value)));
        }
        catch (QuorateUnavailableException missing) when (source.IsOptional)
        {
            _client.Log.Log(
                LogEvent.ClientWork,
                Severity.Error,
                $"The application runs without the settings in {this} until it can be read. {missing.Message}"
            );
        }
        catch (QuorateUnavailableException missing)
        {
            throw new QuorateUnavailableException(
                $"Cannot load the required settings from the map \"{source.Map}\". {missing.Message} "
                    + "If this application embeds a member, call builder.AddQuorate with settingsMap instead.",
                missing
            );
        }
    }
}
