using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Quorate.Client;

/// <summary>Provides the entries of a map as settings, follows them through any outage, and withholds invalid ones.</summary>
internal class MapSettings(string map) : IndexedSettings, IConfigurationSource
{
    private const string AllOptions = "of the application";
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _updating = new();
    private StoredSettings _latest = new([]);
    private StoredSettings _published = new([]);
    private SettingsValidator? _validator;
    private ClientLog? _log;
    private volatile string? _rejection;
    private volatile string _rejectedKeys = "";
    private volatile string? _denial;
    private volatile bool _hasValidSettings;
    private int _generation;

    /// <summary>Gets a task that completes when the map has been read for the first time, whether or not it is valid.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>Gets why the map's current settings are not in use, or null.</summary>
    public string? Rejection => _rejection;

    /// <summary>Gets why the members denied the last failed attempt to read the map, or null if it failed for another reason.</summary>
    public string? Denial => _denial;

    /// <summary>Gets a warning of a rejection, or null. It has no keys or reasons, because anyone can read a member's status.</summary>
    public string? StatusWarning => _rejection is null ? null : "the application has rejected a change of its settings map: see its log";

    /// <summary>Gets the keys that may have caused the <see cref="Rejection"/>, as text for a caller that may read the map.</summary>
    public string RejectedKeys => _rejectedKeys;

    /// <summary>Gets whether the application has accepted any settings of the map.</summary>
    public bool HasValidSettings => _hasValidSettings;

    /// <summary>Gets whether the host loads this source through the application's default client.</summary>
    public bool UsesDefaultClient { get; init; }

    /// <summary>Gets whether the application can read any setting of the map.</summary>
    public bool HasValues => _published.Values.Count > 0;

    /// <summary>Gets the actions that remove cached options on which others depend. Monitors reload in no fixed order.</summary>
    public Dictionary<(Type, string), Action> Evictions { get; } = [];

    public SettingsHistory History { get; } = new(map);

    /// <summary>Gets the log of a client that only this source uses, and that was created before the host's logging.</summary>
    public virtual ClientLog? OwnLog => null;

    /// <summary>Gets whether the map is read for the first time, or the host is waiting for valid settings.</summary>
    private bool IsStarting => _validator is null ? !Loaded.IsCompleted : !_hasValidSettings && HasValues;

    public static IEnumerable<MapSettings> AllIn(IConfiguration? configuration) =>
        (configuration as IConfigurationRoot)?.Providers.OfType<MapSettings>() ?? [];

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    public override string ToString() => $"the Quorate map \"{map}\"";

    public override bool TryGet(string key, out string? value) =>
        SettingsTrial.CurrentOf(this) is { } trial ? trial.TryGet(key, out value) : base.TryGet(key, out value);

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        SettingsTrial.CurrentOf(this)?.GetChildKeys(earlierKeys, parentPath) ?? base.GetChildKeys(earlierKeys, parentPath);

    /// <summary>Validates the settings that have been read, and from now on each change. Null ends the validation.</summary>
    public void ValidateWith(SettingsValidator? validator)
    {
        lock (_updating)
        {
            _validator = validator;
            if (validator is null || _log is null)
                return;
            ReportConflicts(_latest.Conflicts, _log);
            Update(_log);
        }
    }

    /// <summary>Validates rejected settings again, because something outside the map may have changed.</summary>
    public void Reconsider()
    {
        lock (_updating)
            if (_rejection is not null && _validator is not null)
                Update(_log!);
    }

    /// <summary>Reads the map once.</summary>
    public async Task LoadAsync(ConnectedClient client)
    {
        var states = client.GetMap<string, byte[]>(map).FollowAsync().GetAsyncEnumerator();
        await using (states.ConfigureAwait(false))
            if (await states.MoveNextAsync().ConfigureAwait(false))
                Apply(client, states.Current);
    }

    public Task FollowAsync(ConnectedClient client, CancellationToken over) =>
        Task.WhenAll(
            History.EnableWhenRequestedAsync(client, over),
            ClientShortage.RunAsync(client.DefaultGroup.PartitionOf(client.Name), () => ApplyAllAsync(client, over), CancellationToken.None)
        );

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
                _denial = (failed as QuorateNotAllowedException)?.Message;
                client.Log.Log(LogEvent.ClientWork, Severity.Error, $"Cannot watch {this}; retrying in {s_pause.TotalSeconds} s: {failed}");
                await Task.Delay(s_pause, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Replaces the settings. The empty map of a cluster that has replaced a lost one does not turn them into defaults.</summary>
    protected void Apply(ConnectedClient client, IEnumerable<KeyValuePair<string, byte[]>> entries)
    {
        var settings = new StoredSettings(entries);
        if (settings.Values.Count == 0 && Data.Count > 0 && client.Identity.Generation != _generation)
        {
            client.Log.Log(
                LogEvent.ClientWork,
                Severity.Error,
                $"The cluster was replaced, and {this} is now empty. The last settings stay in use."
            );
            return;
        }
        _generation = client.Identity.Generation;
        lock (_updating)
        {
            foreach (string key in settings.Unreadable.Except(_latest.Unreadable))
                client.Log.Log(
                    LogEvent.ClientUnreadable,
                    Severity.Error,
                    $"The setting \"{key}\" in {this} is not valid Unicode text. It is skipped."
                );
            if (_validator is not null || _log is not null) // those of the first read are reported when the host's logging exists
                ReportConflicts(settings.Conflicts.Except(_latest.Conflicts), client.Log);
            (_latest, _log) = (settings, client.Log);
            Update(client.Log);
        }
        _loaded.TrySetResult();
    }

    private void ReportConflicts(IEnumerable<(string Setting, string Loser, string Winner)> conflicts, ClientLog log)
    {
        foreach (var (setting, loser, winner) in conflicts.DistinctBy(static conflict => (conflict.Loser, conflict.Winner)))
            log.Log(
                LogEvent.Setting,
                Severity.Warning,
                $"The keys \"{loser}\" and \"{winner}\" in {this} both set {setting}. \"{winner}\" wins, and the other value has no "
                    + "effect. Keep the setting in only one of them."
            );
    }

    private void ReportIncomplete(ClientLog log)
    {
        foreach (var (options, reason) in _validator?.Incomplete ?? [])
            log.Log(
                LogEvent.Setting,
                Severity.Warning,
                $"The options {options} are invalid, so reading them throws an exception: {reason.TrimEnd('.')}. If a key is missing from "
                    + $"{this}, restore it with `quorate map undo` or `quorate map put`."
            );
    }

    private void Update(ClientLog log)
    {
        var faults =
            _latest.Oversized.Count > 0
                ? [new(AllOptions, [.. _latest.Oversized], ExpansionBudget.Refusal)]
                : _validator?.Validate(_latest, _hasValidSettings ? _published : null) ?? [];
        if (faults.Count > 0)
        {
            if (IsStarting) // the host's own validation must see a partial correction, and nothing may read defaults
                ReportListener(Reload(_latest), log);
            Reject(faults, log);
            return;
        }
        ReportIncomplete(log);
        if (!TryPublishLatest(log))
            return;
        if (_rejection is not null)
            log.Log(LogEvent.Setting, Severity.Info, $"The settings in {this} are valid again, and are in use.");
        _hasValidSettings = _validator is not null;
        _rejection = null;
    }

    /// <summary>Without the application's services, only its monitors reveal an invalid change, which is then reverted.</summary>
    private bool TryPublishLatest(ClientLog log)
    {
        var before = _published;
        bool canRevert = _validator is null && !UsesDefaultClient && HasValues;
        var thrown = Reload(_latest);
        if (canRevert && FindRefusal(thrown) is { } refusal)
        {
            if (FindRefusal(Reload(before)) is null)
            {
                string reason = SettingsFault.Redact(refusal.Message, _latest.Values.Values);
                _hasValidSettings = true;
                Reject([new(AllOptions, _latest.EntriesOf(_latest.ChangesSince(before), before), reason)], log);
                return false;
            }
            thrown = Reload(_latest); // the change was not the cause
        }
        ReportListener(thrown, log);
        return true;
    }

    private static Exception? FindRefusal(AggregateException? thrown) =>
        thrown
            ?.Flatten()
            .InnerExceptions.FirstOrDefault(static e => e is OptionsValidationException || SettingsTrial.IsConversionFailure(e));

    private void Reject(List<SettingsFault> faults, ClientLog log)
    {
        string effect =
            _hasValidSettings || _validator is null
                ? "The last valid settings stay in use, and no other change applies until this is corrected."
                : "If the reason concerns another configuration source, correct that source instead.";
        string rejection = $"The settings in {this} are rejected. {string.Join(' ', faults.Select(fault => fault.Describe(map)))} {effect}";
        if (rejection != _rejection)
            log.Log(LogEvent.Setting, Severity.Error, rejection);
        _rejectedKeys = $"{SettingsFault.Describe([.. faults.SelectMany(static fault => fault.Keys).Distinct()])} in {this}";
        _rejection = rejection;
    }

    /// <summary>Makes settings visible, and returns what the change listeners have thrown.</summary>
    private AggregateException? Reload(StoredSettings settings)
    {
        bool hasChanged = settings.ChangesSince(_published).Any();
        _published = settings;
        if (!hasChanged)
            return null;
        Data = new Dictionary<string, string?>(settings.Values, settings.Values.Comparer); // the application can write to it
        foreach (var evict in Evictions.Values)
            evict();
        try
        {
            OnReload();
            return null;
        }
        catch (AggregateException thrown)
        {
            return thrown;
        }
    }

    private void ReportListener(AggregateException? thrown, ClientLog log)
    {
        if (thrown is null)
            return;
        string cause = SettingsFault.Redact($"{thrown.InnerException}", _latest.Values.Values);
        log.Log(LogEvent.ClientWork, Severity.Error, $"A change listener of {this} threw an exception: {cause}");
    }
}
