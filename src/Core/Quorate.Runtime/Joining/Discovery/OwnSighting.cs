using Quorate.Runtime.Bootstrap;

namespace Quorate.Runtime.Joining;

/// <summary>Keeps a member's sighting of its own cluster up to date (joining.md §3.1).</summary>
internal sealed class OwnSighting(Instance instance, Member member, BootstrapRecord record)
{
    /// <summary>The starts of a directory when its first member runs. The restore or the recovery counts as one.</summary>
    private const ulong StartsOfNewCluster = 2;

    private readonly ClusterSighting _formed = ClusterSighting.Of(record);
    private long _catalogVersion = -1;
    private uint _groupEpoch;

    public bool HasLog => member.Store.Journal.Partition(0).Map.Last > 0;

    public void Update(ConfigurationAt members, InstanceCard[] peers)
    {
        var own = _formed with
        {
            Members = members,
            Stage =
                member.Serving ? ClusterStage.HasServed
                : HasLog ? ClusterStage.HasLog
                : ClusterStage.Proposed,
            Epoch = Math.Max(member.Sessions.Table.Epoch, HighestGroupEpoch()),
            DataBytes = member.Memory?.Used ?? 0,
        };
        if (instance.Clusters.Sighting?.Cluster != own.Cluster && HasLog)
            own = Adopt(own);
        instance.Clusters.Remember(peers.Aggregate(own, static (merged, peer) => merged.MergedWith(peer.Sighting)));
    }

    /// <summary>
    /// Describes a directory without a sighting. Either a restore or a recovery has just created it, or it has run with release 0.3.0
    /// or with a list of members.
    /// </summary>
    private ClusterSighting Adopt(ClusterSighting own) =>
        own.Origin != 0
        && record.Contains(member.Options.Self, member.Store.Identity.Directory)
        && (member.Store.Identity.Starts <= StartsOfNewCluster || member.Sessions.Table.HoldBack is not null)
            ? own with
            {
                CreatedMillis = member.Now.WallMillis,
            }
            : own with
            {
                Stage = ClusterStage.HasServed,
            };

    private uint HighestGroupEpoch()
    {
        if (member.Groups?.Catalog is not { } catalog || catalog.Version == _catalogVersion)
            return _groupEpoch;
        _catalogVersion = catalog.Version;
        return _groupEpoch = catalog.Groups.SelectMany(static g => g.Partitions.Select(g.LastEpochOf)).Append(_groupEpoch).Max();
    }
}
