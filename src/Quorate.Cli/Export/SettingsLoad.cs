using System.Text.Json;
using Quorate.Cli.Data;
using Quorate.Commands;

namespace Quorate.Cli.Export;

/// <summary>Loads an appsettings.json into a map, with one entry for each setting. One transaction writes all of them.</summary>
internal sealed class SettingsLoad(QuorateMap<string, byte[]> map, QuorateClient client, Stream file, ExistingData existing) : ILoad
{
    /// <summary>The JSON provider substitutes this character for bytes that are not valid UTF-8.</summary>
    private const char Undecodable = '\uFFFD';

    /// <summary>An application needs these sections before it can read the map, and they contain credentials.</summary>
    private static readonly string[] s_localSections = ["Quorate", "ConnectionStrings"];

    private readonly Dictionary<string, string> _settings = new(StringComparer.OrdinalIgnoreCase);
    private string[] _obsolete = [];

    public List<string> Warnings { get; } = [];

    public int Count => _settings.Count;

    public async Task CheckAsync()
    {
        var loaded = new SettingsFile(file);
        var local = new SortedSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in loaded.All)
        {
            string section = key.Split(':', 2)[0];
            if (s_localSections.Contains(section, StringComparer.OrdinalIgnoreCase))
                local.Add(section);
            else if (value is not null)
                _settings[key] = value;
        }
        Warnings.AddRange(
            local.Select(static section => $"the section {section} is not loaded: keep it in each instance's own configuration")
        );
        if (_settings.FirstOrDefault(static setting => (setting.Key + setting.Value).Contains(Undecodable)).Key is { } garbled)
            throw new CommandException($"the setting {garbled} has an invalid character. Save the file as UTF-8");
        string[] stored = await map.ReadAllAsync().Select(static entry => entry.Key).ToArrayAsync();
        if (stored.Length > 0 && existing is not (ExistingData.Merge or ExistingData.Replace))
            throw new CommandException($"the map \"{map.Name}\" is not empty. {LoadCommand.ExistingDataAdvice}", 1);
        // A key that differs only in case could override the loaded one.
        _obsolete = [.. stored.Except(_settings.Keys).Where(key => existing == ExistingData.Replace || _settings.ContainsKey(key))];
        foreach (string key in stored.Except(_obsolete).Where(loaded.IsSurplusItem))
            Warnings.Add($"{DataOutput.Sanitize(key)} stays, although the file's array is shorter: remove that key, or use --replace");
    }

    public Task WriteAsync() =>
        client.TransactAsync(
            (transaction, _) =>
            {
                foreach (string key in _obsolete)
                    transaction.Remove(map, key);
                foreach (var (key, value) in _settings)
                    transaction.Set(map, key, [(byte)'"', .. JsonEncodedText.Encode(value).EncodedUtf8Bytes, (byte)'"']);
                return Task.CompletedTask;
            }
        );
}
