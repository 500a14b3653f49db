using Quorate.Primitives;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Hosting;

/// <summary>The size and availability of a whole group, including the partitions that this member does not hold.</summary>
/// <param name="Bytes">The size of one copy of the data, or null if that of a partition is unknown.</param>
/// <param name="Unavailable">The number of partitions without a serving leader.</param>
internal sealed record GroupUsage(string Name, long? Bytes, int Unavailable)
{
    public static MetricFamily<GroupUsage> Family { get; } =
        new(
            [new("group", "quorate.group", g => g.Name)],
            [
                new("quorate.group.size", "By", "size of one copy of the group's keys and values", false, g => g.Bytes ?? double.NaN),
                new(
                    "quorate.group.partitions.unavailable",
                    "{partition}",
                    "partitions of the group that have no serving leader",
                    false,
                    g => g.Unavailable
                ),
                new("quorate.gossip.entries", "{entry}", "entries in this member's copy of the gossip group", false, g =>
                    g.Gossip?.Entries ?? double.NaN
                ),
                new("quorate.gossip.caught_up", "", "1 once this member has fetched the gossip group from the other members", false, g =>
                    Flag(g.Gossip?.IsCaughtUp)
                ),
                new(
                    "quorate.gossip.unshared",
                    "",
                    "1 while this member has entries of the gossip group that no other member has confirmed",
                    false,
                    g => Flag(g.Gossip?.HoldsUnshared)
                ),
            ]
        );

    /// <summary>Gets the state of this member's copy, or null if the group does not use gossip.</summary>
    public (int Entries, bool IsCaughtUp, bool HoldsUnshared)? Gossip { get; init; }

    public static GroupUsage OfDefault(Member member)
    {
        var machine = (PartitionStateMachine)member.Sessions.Machine;
        return new GroupUsage(GroupRow.DefaultName, machine.Tree.DataBytes + machine.DataBytes, member.Serving ? 0 : 1);
    }

    public static GroupUsage Of(Member member, GroupHealth group)
    {
        if (group.Row.Protocol == GroupRow.Gossip)
            return OfGossip(member, group.Row.Name);
        long? bytes = 0;
        foreach (var partition in group.Partitions)
            bytes += SizeOf(member, partition.Number);
        return new GroupUsage(group.Row.Name, bytes, group.Partitions.Count(static p => !p.HasLeader));
    }

    /// <summary>Gets the size of a group's partition, or null if it is unknown.</summary>
    public static long? SizeOf(Member member, int partition)
    {
        var local = member.Groups!.Find(partition);
        return local is { Sessions.Serving: true } ? local.DataBytes : member.Loads.SizeOf(partition) ?? local?.DataBytes;
    }

    private static GroupUsage OfGossip(Member member, string name) =>
        (member.Groups!.Gossip as GossipGroups)?.Find(name) is { } core
            ? new GroupUsage(name, core.State.Bytes, 0) { Gossip = (core.State.Count, core.IsCaughtUp, core.HoldsUnsharedData) }
            : new GroupUsage(name, null, 0) { Gossip = (0, false, false) };

    private static double Flag(bool? value) =>
        value is null ? double.NaN
        : value.Value ? 1
        : 0;
}
