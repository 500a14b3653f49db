using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>
/// Converts map entries to settings, as the JSON provider converts appsettings.json: a string or number is one setting, and an object or
/// array has one for each of its members. Bytes that are not JSON are taken as UTF-8 text.
/// </summary>
internal sealed class StoredSettings
{
    private readonly Dictionary<string, string> _entryOf = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(string Setting, string Entry)> _overridden = [];
    private readonly ExpansionBudget _budget = new();
    private readonly string _entry = "";

    /// <summary>Converts entries. If several have the same setting, whose case is ignored, the last one wins.</summary>
    public StoredSettings(IEnumerable<KeyValuePair<string, byte[]>> entries)
    {
        foreach (var (key, value) in entries)
        {
            _entry = key;
            Add(key, value);
        }
    }

    public Dictionary<string, string?> Values { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the settings that are not valid Unicode.</summary>
    public HashSet<string> Unreadable { get; } = [];

    /// <summary>Gets the keys of the entries that were left out, because their settings exceed the <see cref="ExpansionBudget"/>.</summary>
    public List<string> Oversized { get; } = [];

    /// <summary>Gets the settings of entries that have no effect, each with the key of the entry that has.</summary>
    public IEnumerable<(string Setting, string Loser, string Winner)> Conflicts =>
        _overridden.Select(lost => (lost.Setting, lost.Entry, _entryOf[lost.Setting]));

    /// <summary>Gets the key of the map entry that provides a setting, or null.</summary>
    public string? EntryOf(string setting) => _entryOf.GetValueOrDefault(setting);

    /// <summary>Lists the keys of the entries that provide settings, or did so before.</summary>
    public string[] EntriesOf(IEnumerable<string> settings, StoredSettings before) =>
        [.. settings.Select(setting => EntryOf(setting) ?? before.EntryOf(setting)!).Distinct()];

    /// <summary>Lists the settings that were added, changed or removed.</summary>
    public IEnumerable<string> ChangesSince(StoredSettings before) =>
        Values
            .Where(setting => !before.Values.TryGetValue(setting.Key, out string? value) || value != setting.Value)
            .Select(static setting => setting.Key)
            .Concat(before.Values.Keys.Where(key => !Values.ContainsKey(key)));

    private void Set(string key, string? value)
    {
        if (EntryOf(key) is { } earlier && earlier != _entry)
            _overridden.Add((key, earlier));
        Values[key] = value;
        _entryOf[key] = _entry;
    }

    private void Add(string key, byte[] value)
    {
        var json = value.AsMemory(value is [0xEF, 0xBB, 0xBF, ..] ? 3 : 0);
        try
        {
            using var read = JsonDocument.Parse(json);
            if (_budget.TryReserve(key, json.Span))
                Add(key, read.RootElement);
            else
                Oversized.Add(key);
        }
        catch (JsonException)
        {
            Set(key, Encoding.UTF8.GetString(json.Span));
        }
    }

    private void Add(string key, JsonElement value)
    {
        int members = 0;
        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in value.EnumerateObject())
                Try(ConfigurationPath.Combine(key, $"(member {++members})"), () =>
                    Add(ConfigurationPath.Combine(key, member.Name), member.Value)
                );
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in value.EnumerateArray())
                Add(ConfigurationPath.Combine(key, $"{members++}"), item);
        }
        if (members > 0)
            return;
        Try(key, () => Set(
                key,
                value.ValueKind switch
                {
                    JsonValueKind.Null or JsonValueKind.Object => null,
                    JsonValueKind.Array => Environment.Version.Major >= 10 ? "" : null, // as the JSON provider of that version
                    _ => value.ToString(),
                }
            ));
    }

    /// <summary>The parser accepts strings and names that it cannot decode, and throws when they are read.</summary>
    private void Try(string key, Action read)
    {
        try
        {
            read();
        }
        catch (InvalidOperationException)
        {
            Unreadable.Add(key);
        }
    }
}
