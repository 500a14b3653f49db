using System.Globalization;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Cli.Recover;

/// <summary>Formats the part of the <c>quorate recover</c> output that describes partition groups.</summary>
internal static class GroupsText
{
    /// <summary>Returns a line for each group that served, gossip groups included; empty if there is none.</summary>
    public static string Found(SurvivingGroups groups)
    {
        var partitioned = groups.All.GroupBy(static p => p.Group.Name).Select(g => $"{g.Key}: {StateOf(groups, [.. g])}");
        var gossip = groups
            .Catalog.Groups.Where(static g => g.Protocol == GroupRow.Gossip)
            .Select(static g => $"{g.Name}: gossip group, stored in memory, restarts empty");
        int held = groups.All.Count(static p => p.Copy is not null);
        string[] excess =
            held <= Placement.MaxReplicas
                ? []
                :
                [
                    $"this member will hold {held} replicas, and gets no others while it has {Placement.MaxReplicas} or more. "
                        + "Run \"quorate groups balance\" after the other members have joined",
                ];
        return string.Join(
            Environment.NewLine,
            partitioned
                .Concat(gossip)
                .Concat(excess)
                .Select(static (line, index) => (index == 0 ? "  groups      " : "              ") + line)
        );
    }

    private static string StateOf(SurvivingGroups groups, List<SurvivingPartition> group)
    {
        if (group[0].IsInMemory)
            return "stored in memory, restarts empty";
        var missing = group.Where(static p => p.Copy is null).ToList();
        var behind = group.Where(p => p.Copy is not null && groups.MayBeIncomplete(p)).ToList();
        long written = group.Max(static p => p.Copy?.Sessions.Table.LastWriteMillis ?? 0);
        string text =
            string.Create(CultureInfo.InvariantCulture, $"{group.Count - missing.Count} of {group.Count} partitions, last write ")
            + RecoverText.Time(written);
        if (missing.Count > 0)
            text += $"; no copy of {Numbers(missing)} was found";
        if (missing.Count > 0 && group[0].Group.Storage == GroupRow.Mapped)
            text += " (mapped data does not survive a reboot or a copy to another machine)";
        if (behind.Count > 0)
            text += $"; this copy of {Numbers(behind)} had not caught up and may lack many writes";
        return text;
    }

    /// <summary>Returns the error for partitions of which no copy survives, or an empty string if there are none.</summary>
    public static string Missing(SurvivingGroups groups)
    {
        var missing = groups.All.Where(static p => p is { IsInMemory: false, Copy: null }).ToList();
        if (missing.Count == 0)
            return "";
        var holders = missing.SelectMany(static p => p.Row.Present.Members).Select(static m => m.Id.Value).Distinct().Order();
        return $"no copy of {Numbers(missing)} was found, so nothing was changed. Add --also DIR with the data directory of a member that "
            + $"has a copy (member IDs: {string.Join(", ", holders)}). To continue without the missing data, pass --begin-empty";
    }

    private static string Numbers(List<SurvivingPartition> partitions) =>
        (partitions.Count == 1 ? "partition " : "partitions ") + string.Join(", ", partitions.Select(static p => p.Row.Number));
}
