using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Client;
using Quorate.Primitives.Groups;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate;

// Declared partition groups and member labels.
public sealed partial class QuorateOptions
{
    internal static string[] GroupOptions { get; } =
    ["partitions", "replicas", "protocol", "storage", "label", "partition-by", "memoryBudget"];
    private string _groups = "";
    private string _labels = "";

    /// <summary>Gets or sets this member's labels, such as <c>zone=a,rack=r3</c>.</summary>
    /// <remarks>
    /// The cluster spreads the replicas of a partition across zones first, then racks, then hosts. A group can also be restricted to the
    /// members that have certain labels.
    /// </remarks>
    public string Labels
    {
        get => _labels;
        set => _labels = ParseLabels(value) is { } labels ? Wire.Labels.Text(labels) : value;
    }

    /// <summary>Call after <see cref="Check"/>.</summary>
    internal IReadOnlyList<Label> ParsedLabels() => ParseLabels(Labels)!;

    private static Label[]? ParseLabels(string labels) => Wire.Labels.Parse(labels, isChoice: false, out _);

    private string? CheckLabels() =>
        Wire.Labels.Parse(Labels, isChoice: false, out string reason) is null ? "labels: " + reason
        : Labels.Length > 0 && (IsRingAlone || Protocol == "caspaxos")
            ? InvalidValue(
                "labels",
                Labels,
                $"empty when {(IsRingAlone ? "totem=" + Totem : "the protocol is " + Protocol)}, which does not use labels"
            )
        : null;

    /// <summary>
    /// Gets or sets the partition groups that must exist, such as <c>orders=8,cache=4:primary-backup</c>. The leader creates any of these
    /// groups that do not exist yet, and never changes an existing group. In code, use <see cref="AddGroups"/>.
    /// </summary>
    /// <remarks>
    /// The number after a group's name is its partition count. The count may be followed by colon-separated options: a protocol,
    /// <c>replicas=N</c>, <c>storage=mapped</c> or <c>storage=memory</c>, <c>partition-by=key</c>, <c>memoryBudget=SIZE</c>, and any
    /// number of labels. For example, <c>label=disk=ssd</c> requires members with the label <c>disk=ssd</c>.
    /// </remarks>
    public string Groups
    {
        get => _groups;
        set => _groups = string.Join(',', SettingValues.SplitList(AroundColon().Replace(BeforeSizeUnit().Replace(value, ""), ":")));
    }

    /// <summary>Call after <see cref="Check"/>.</summary>
    internal IReadOnlyList<ConfiguredGroup> WantedGroups() =>
        [.. SettingValues.SplitList(Groups).Select(part => Parse(part, out _)).OfType<ConfiguredGroup>()];

    internal string? CheckGroups()
    {
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        string before = "";
        foreach (string part in SettingValues.SplitList(Groups))
        {
            if (IsMeantAsLabel(part, before))
                return $"groups: '{part}' after '{before}' may be a label or a group: write '{before}:label=...' for a label, or "
                    + $"'{part}:' for a group";
            before = part;
            if (Parse(part, out string wrong) is not { } group)
                return $"groups: '{part}': {wrong}";
            if (
                GroupCatalog.ValidateGroup(
                    group.Name,
                    group.Protocol ?? GroupRow.DefaultProtocol,
                    group.Partitions ?? GroupRow.DefaultPartitions,
                    group.Replicas ?? 0
                ) is
                { } refusal
            )
                return $"groups: '{part}': {RefusalTexts.Reword(refusal)}";
            if (GroupCatalog.ValidateStorage(group.Storage ?? GroupRow.Disk) is { } level)
                return $"groups: '{part}': {RefusalTexts.Reword(level)}";
            if (group is { IsByKey: true, Protocol: GroupRow.Gossip })
                return $"groups: '{part}': a gossip group has no partitions";
            if (group is { MemoryBudget: not null, Protocol: GroupRow.Gossip })
                return $"groups: '{part}': a gossip group cannot have its own memoryBudget";
            if (!names.Add(group.Name))
                return $"groups: {group.Name} appears twice in {Groups}";
        }
        return names.Count == 0 || Protocol is "raft" or "multi-paxos" or "zab"
            ? null
            : InvalidValue("groups", Groups, $"empty when the protocol is {Protocol}: groups need raft, multi-paxos or zab");
    }

    /// <summary>Parses NAME or NAME=PARTITIONS, followed by colon-separated options.</summary>
    private static ConfiguredGroup? Parse(string part, out string wrong)
    {
        string[] words = part.Split(':');
        int equals = words[0].IndexOf('=', StringComparison.Ordinal);
        if (equals >= 0)
            words = [words[0][..equals], words[0][(equals + 1)..], .. words[1..]];
        var group = new ConfiguredGroup(words[0]);
        wrong = words is [var alone] && alone.All(char.IsAsciiDigit) ? "a group needs a name: write NAME=PARTITIONS, as in orders=8" : "";
        foreach (string word in words[1..])
            if (wrong.Length == 0 && word.Length > 0)
                (group, wrong) = With(group, word);
        return wrong.Length == 0 ? group : null;
    }

    /// <summary>Detects label=zone=a,b, which is valid on the command line. Here a comma starts the next group.</summary>
    private static bool IsMeantAsLabel(string part, string before)
    {
        if (part.Contains(':', StringComparison.Ordinal) || !before.Contains(":label", StringComparison.OrdinalIgnoreCase))
            return false;
        int equals = part.IndexOf('=', StringComparison.Ordinal);
        return equals < 0 || part[..equals].ToLowerInvariant() is Wire.Labels.Zone or Wire.Labels.Rack;
    }

    private static (ConfiguredGroup Group, string Wrong) With(ConfiguredGroup group, string word)
    {
        int equals = word.IndexOf('=', StringComparison.Ordinal);
        string value = SettingValues.Unquote(word[(equals + 1)..]);
        string name = equals < 0 ? "" : SettingValues.MatchChoice(word[..equals], [.. GroupOptions, "labels"]);
        bool isNumber = int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number);
        return name switch
        {
            "" or "partitions" when isNumber => (group with { Partitions = number }, ""),
            "replicas" when isNumber => (group with { Replicas = number }, ""),
            "storage" => (group with { Storage = value.ToLowerInvariant() }, ""),
            "memoryBudget" => SettingValues.Number(value, SettingUnit.Bytes, MemoryLimits.MinData, MemoryLimits.Max, out long bytes)
                is { } wrong
                ? (group, $"memoryBudget is a size of at least 1MiB, and '{value}' {wrong}")
                : (group with { MemoryBudget = bytes }, ""),
            "partition-by" => SettingValues.MatchChoice(value, ["name", "key"]) is ("name" or "key") and var by
                ? (group with { IsByKey = by == "key" }, "")
                : (group, $"partition-by is name or key, not '{value}'"),
            "" or "protocol" => (group with { Protocol = SettingValues.MatchChoice(value, GroupCatalog.Protocols) }, ""),
            "partitions" or "replicas" => (group, $"'{value}' is not a valid number of {name}"),
            "label" or "labels" => Wire.Labels.Parse($"{Wire.Labels.Text(group.Labels)},{value}", isChoice: true, out string reason)
                is { } labels
                ? (group with { Labels = labels }, "")
                : (group, reason),
            _ => (group, $"unknown group option '{name}': use {Or(GroupOptions)}"),
        };
    }

    /// <summary>The space in memoryBudget=64 MiB, which would otherwise start the next group.</summary>
    [GeneratedRegex(@"(?<=budget\s*=\s*[\d.]+)\s+(?=[kmgt]i?b\b)", RegexOptions.IgnoreCase)]
    private static partial Regex BeforeSizeUnit();

    [GeneratedRegex(@"\s*:\s*")]
    private static partial Regex AroundColon();
}
