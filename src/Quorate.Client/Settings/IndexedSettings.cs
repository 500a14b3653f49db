using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>Finds the children of a section in sorted keys. The base class visits all settings for each section that is read.</summary>
internal abstract class IndexedSettings : ConfigurationProvider
{
    /// <summary>Many trials share a dictionary, so its keys are sorted once.</summary>
    private static readonly ConditionalWeakTable<IDictionary<string, string?>, string[]> s_sortedKeys = [];

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        string prefix = parentPath is null ? "" : parentPath + ConfigurationPath.KeyDelimiter;
        var children = KeysWithPrefix(prefix)
            .Select(key => key.IndexOf(':', prefix.Length) is >= 0 and var end ? key[prefix.Length..end] : key[prefix.Length..]);
        return [.. children.Concat(earlierKeys).Order(ConfigurationKeyComparer.Instance)];
    }

    protected IEnumerable<string> KeysWithPrefix(string prefix)
    {
        string[] keys = SortedKeysOf(Data);
        int found = Array.BinarySearch(keys, prefix, StringComparer.OrdinalIgnoreCase);
        for (int i = found < 0 ? ~found : found; i < keys.Length && keys[i].StartsWith(prefix, StringComparison.OrdinalIgnoreCase); i++)
            yield return keys[i];
    }

    /// <summary>An application can add keys, but cannot remove any, so the count shows whether they have changed.</summary>
    private static string[] SortedKeysOf(IDictionary<string, string?> values)
    {
        if (!s_sortedKeys.TryGetValue(values, out string[]? keys) || keys.Length != values.Count)
            s_sortedKeys.AddOrUpdate(values, keys = [.. values.Select(static pair => pair.Key).Order(StringComparer.OrdinalIgnoreCase)]);
        return keys;
    }
}
