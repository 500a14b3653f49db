using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>
/// Converts map entries to settings, as the JSON provider converts appsettings.json: a string or number is one setting, and an object or
/// array has one for each of its members. Bytes that are not JSON are taken as UTF-8 text.
/// </summary>
internal sealed class StoredSettings(ISet<string> unreadable)
{
    private readonly Dictionary<string, string?> _settings = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Converts entries. Of keys that differ only in case, the later one wins. The keys of settings that are not valid Unicode are added to
    /// <paramref name="unreadable"/>.
    /// </summary>
    public static Dictionary<string, string?> Of(IEnumerable<KeyValuePair<string, byte[]>> entries, ISet<string> unreadable)
    {
        var values = new StoredSettings(unreadable);
        foreach (var (key, value) in entries)
            values.Add(key, value);
        return values._settings;
    }

    private void Add(string key, byte[] value)
    {
        var json = value.AsMemory(value is [0xEF, 0xBB, 0xBF, ..] ? 3 : 0);
        try
        {
            using var read = JsonDocument.Parse(json);
            Add(key, read.RootElement);
        }
        catch (JsonException)
        {
            _settings[key] = Encoding.UTF8.GetString(json.Span);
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
        Try(key, () => _settings[key] = value.ValueKind switch
            {
                JsonValueKind.Null or JsonValueKind.Object => null,
                JsonValueKind.Array => Environment.Version.Major >= 10 ? "" : null, // as the JSON provider of that version
                _ => value.ToString(),
            });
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
            unreadable.Add(key);
        }
    }
}
