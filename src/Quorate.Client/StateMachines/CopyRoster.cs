using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Registers a copy, and knows what the other open copies can read (state-machines.md §6).</summary>
internal sealed class CopyRoster(MachineCopy copy) : IAsyncDisposable
{
    private const int ReconnectMilliseconds = 60_000;
    private QuorateRegistration<byte[]>? _registration;
    private CopyEntry? _registered;
    private long? _entryVersion;
    private long _keepsAbsentUntil;
    private bool _wasDenied;
    private bool _hasWarnedOfStart;
    private volatile CommandCheck _check = new(copy.Class, []);

    public List<CopyEntry> Others { get; private set; } = [];

    /// <summary>Gets whether the user may only read. Further attempts to write would fill the audit log.</summary>
    public bool IsReadOnly => _wasDenied && !copy.HasWritten;

    /// <summary>Gets whether a copy of a lower version is open, or may reconnect.</summary>
    public bool HasOlderCopy => Others.Exists(other => other.Copy.Version < copy.Class.Version);

    /// <summary>Returns the highest version that all copies have, apart from those that have stopped at the current one.</summary>
    public int CommonVersion(int current) => CommonVersion(current, Others);

    /// <summary>Returns the version of the next record, and the check for its commands.</summary>
    /// <param name="state">The state that the record follows.</param>
    /// <param name="refresh">Runs <see cref="RefreshAsync"/>. During a deployment, the list must show a copy that has just opened or closed.</param>
    public async ValueTask<(int Version, CommandCheck Check)> PrepareRecordAsync(MachineState state, Func<Task> refresh)
    {
        int current = state.Version;
        if (current >= copy.Class.Version)
            return (current, _check);
        var open = await copy.Store.ReadCopiesAsync(CancellationToken.None).ConfigureAwait(false);
        bool isKnown = OlderIn(open).SetEquals(OlderIn(Others));
        if (!isKnown)
            await refresh().ConfigureAwait(false);
        open.AddRange(Others);
        int common = CommonVersion(current, open);
        return (common > current && MayRaise(state) ? common : current, isKnown ? _check : CheckFor(open));
    }

    public async Task RefreshAsync(CancellationToken token)
    {
        var others = (await copy.Store.ReadCopiesAsync(token).ConfigureAwait(false)).FindAll(entry => entry.Copy.Name != copy.Name);
        var older = Others.FindAll(other => other.Copy.Version < copy.Class.Version);
        if (older is not [] && await MayOthersReconnectAsync(token).ConfigureAwait(false))
            others = [.. others.UnionBy(older, static other => other.Copy.Name)];
        _check = CheckFor(others);
        Others = others;
    }

    public async Task RegisterAsync(long compared, CancellationToken token)
    {
        var entry = new CopyEntry(
            new(copy.Name, copy.Class.Version, compared, copy.Problems.Summary),
            copy.Class.StateNames,
            copy.Class.CommandNames,
            copy.Class.Build,
            copy.Progress
        )
        {
            Schema = copy.Class.Schema,
        };
        if (entry == _registered || IsReadOnly)
            return;
        byte[] value = JsonSerializer.SerializeToUtf8Bytes(entry, MachineJson.Default.CopyEntry);
        try
        {
            if (_registration is null)
                _registration = await copy.Store.Copies.RegisterUpdatableAsync(copy.Name, value, token).ConfigureAwait(false);
            else
                await _registration.UpdateAsync(value, token).ConfigureAwait(false);
            (_registered, _entryVersion) = (entry, await ReadEntryVersionAsync(token).ConfigureAwait(false));
        }
        catch (QuorateNotAllowedException) when (!copy.HasWritten)
        {
            _wasDenied = true;
        }
    }

    /// <summary>Refuses a class whose snapshots or commands would stop an open copy.</summary>
    public void CheckFields()
    {
        if (Others.Find(other => other.Copy.Version == copy.Class.Version && other.StateNames != copy.Class.StateNames) is { } found)
            throw new QuorateConfigurationException(
                $"Cannot open {copy.Store}: {copy.Class.State.Type} has other fields than the open copy {found.Copy.Name}, but the same "
                    + $"version. If you have changed the class, mark it with [StateMachineVersion({copy.Class.Version + 1})]."
            );
        Others.ForEach(CheckCommandTypes);
    }

    public ValueTask DisposeAsync() => _registration?.DisposeAsync() ?? default;

    /// <summary>Release 0.4.0 has refused only other scalar types, so any other change is refused only at the strict level.</summary>
    private void CheckCommandTypes(CopyEntry other)
    {
        string? scalar = MemberNames.FindRetyped(copy.Class.CommandNames, other.CommandNames);
        if ((scalar ?? copy.Class.Schema.FindRetyped(other.Schema)) is not { } name)
            return;
        string cause = $"{name.TrimStart('$')} has another type in the open copy {other.Copy.Name}. Add a new field instead.";
        if (scalar is not null || copy.Problems.IsStrict)
            throw new QuorateConfigurationException($"Cannot open {copy.Store}: {cause}");
        copy.Problems.WarnOrRefuse(new($"may lose values of its commands: {cause}", IsCertain: false));
    }

    private CommandCheck CheckFor(List<CopyEntry> copies) =>
        new(copy.Class, copies.Where(other => other.Copy.Version >= (copy.State?.Version ?? 0)));

    private HashSet<string> OlderIn(List<CopyEntry> copies) =>
        [.. copies.Where(other => other.Copy.Version < copy.Class.Version).Select(static other => other.Copy.Name)];

    /// <summary>A machine that no class has used has no release to roll back to.</summary>
    private bool MayRaise(MachineState state)
    {
        if (copy.HasStarted || state is { LoadedAt: 0, Position: <= 1 })
            return true;
        if (!_hasWarnedOfStart)
            copy.Problems.Warn(
                $"runs commands under version {state.Version} instead of {copy.Class.Version}, because the host has not started. If a command "
                    + "of the start needs the new version, as a migration does, call CheckpointAsync before it."
            );
        _hasWarnedOfStart = true;
        return false;
    }

    private int CommonVersion(int current, List<CopyEntry> others) =>
        others.Select(static other => other.Copy.Version).Where(version => version >= current).Append(copy.Class.Version).Min();

    /// <summary>An outage that has ended this copy's session may have ended those of older copies, which a new version would stop.</summary>
    private async Task<bool> MayOthersReconnectAsync(CancellationToken token)
    {
        if (await ReadEntryVersionAsync(token).ConfigureAwait(false) is var version && version != _entryVersion)
            (_entryVersion, _keepsAbsentUntil) = (version, Environment.TickCount64 + ReconnectMilliseconds);
        return Environment.TickCount64 < _keepsAbsentUntil;
    }

    private async Task<long?> ReadEntryVersionAsync(CancellationToken token) =>
        (await copy.Store.Copies.GetAsync(copy.Name, token).ConfigureAwait(false))?.Version;
}
