using System.Text;
using System.Text.RegularExpressions;

namespace Quorate;

/// <summary>Reads groups that are declared with one key for each option.</summary>
internal static partial class GroupKeys
{
    /// <summary>
    /// Combines dotted keys into one groups setting. In files and .NET configuration, groups may be an object of NAME: PARTITIONS or NAME:
    /// { partitions, protocol, replicas }, or a list of strings. A group's labels may be a string, a list or an object.
    /// </summary>
    public static IEnumerable<GivenSetting> Join(IEnumerable<GivenSetting> layer)
    {
        GivenSetting first = default;
        var parts = new OrderedDictionary<string, StringBuilder>(); // by group, as they were written
        foreach (var given in layer)
        {
            if (!IsPartOfGroups(given.Name))
            {
                yield return given;
                continue;
            }
            if (first.Name is null)
                first = given;
            string name = given.Name[7..];
            string value = SettingValues.Unquote(given.Value);
            int dot = name.LastIndexOfAny(['.', ':']);
            string last = name[(dot + 1)..];
            if (LabelsOfGroup().Match(name) is { Success: true } labels)
                (name, value) = (labels.Groups["group"].Value, LabelOptions(labels.Groups["key"].Value, value));
            else if (dot > 0 && IsGroupOption(last))
                (name, value) = (name[..dot], $"{last}={value}");
            if (!parts.TryGetValue(name, out var written))
                parts[name] = written = new(name);
            bool isOfList = name.All(char.IsAsciiDigit) && !char.IsAsciiDigit(value.FirstOrDefault('0'));
            (isOfList ? written.Clear() : written.Append(':')).Append(value);
        }
        if (parts.Count > 0)
            yield return first with
            {
                Name = "groups",
                Written = "",
                Value = string.Join(',', parts.Values),
            };
    }

    /// <summary>Converts zone=a,b to label=zone=a:label=zone=b, because a comma would start the next group.</summary>
    private static string LabelOptions(string key, string value)
    {
        var words = new List<string>();
        foreach (string part in SettingValues.SplitList(value))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals >= 0)
                key = part[..equals];
            words.Add("label=" + (equals >= 0 || key.Length == 0 ? part : $"{key}={part}"));
            if (key.Length > Wire.Labels.MaxChars)
                break; // this label is refused, and each further value would repeat its key
        }
        return string.Join(':', words);
    }

    /// <summary>Also matches misspelled options. Otherwise <c>cache.partition</c> would silently become a separate group.</summary>
    private static bool IsGroupOption(string word) =>
        QuorateOptions.GroupOptions.Contains(SettingValues.MatchChoice(word, QuorateOptions.GroupOptions))
        || Settings.Nearest(word, QuorateOptions.GroupOptions) is not null;

    private static bool IsPartOfGroups(string name) =>
        name.Length > 7 && name.StartsWith("groups", StringComparison.OrdinalIgnoreCase) && name[6] is ('.' or ':');

    /// <summary>cache.labels, cache.labels.0, cache.labels.zone, cache.labels.zone.0.</summary>
    [GeneratedRegex(@"^(?<group>.+?)[.:]labels?(?:[.:](?<key>\D.*?)?(?:(?<=[.:])\d+|[.:]\d+)?)?$", RegexOptions.IgnoreCase)]
    private static partial Regex LabelsOfGroup();
}
