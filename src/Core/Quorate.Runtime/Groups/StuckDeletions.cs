using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Detects partitions whose deletion cannot finish, because the members that must confirm it are permanently lost (partitions.md §4.8).
/// </summary>
internal sealed class StuckDeletions(PeerView peers, ICatalog catalog, GroupStores stores, PrimaryCoordinator primaries)
{
    /// <summary>
    /// Refuses a forced deletion that the reachable members can finish without force, and otherwise returns null.
    /// </summary>
    public string? ValidateForcedDelete(string name)
    {
        if (catalog.Groups.FirstOrDefault(g => g.Name == name) is not { } group)
            return null;
        if (group.Partitions.Any(p => !CanEnd(group, p)))
            return null;
        return group.State == GroupState.Leaving
            ? $"the group \"{name}\" is deleted, and its members are there to end it: its name gets free without force"
            : $"each partition of \"{name}\" has its members: delete the group without force";
    }

    /// <summary>Determines whether the members that have ended the partition, plus the reachable ones, are enough.</summary>
    public bool CanEnd(GroupRow group, GroupPartition p)
    {
        bool ends = p.StateIn(group) == GroupState.Leaving; // otherwise the confirmations refer to its creation
        List<byte> reported = ends ? [.. p.Reported] : [];
        List<byte> emptied = ends ? [.. p.Emptied] : [];
        foreach (var m in stores.MembersFor(group).Members)
        {
            if (!peers.IsLinked(m.Id))
                continue;
            if (p.Names(m.Id, p.DirectoryOf(m.Id, m.Directory)))
                reported.Add(m.Id.Value);
            else if (group.IsVolatile && p.Names(m.Id))
                emptied.Add(m.Id.Value);
        }
        var then = p with { Reported = [.. reported.Distinct()], Emptied = emptied };
        return group.Protocol == GroupRow.PrimaryBackup ? primaries.HasEnded(group, then) : then.HasEnded;
    }
}
