using Quorate.Runtime.Health;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Membership;

/// <summary>Words the conflict that <see cref="OtherClusters"/> has detected, with its remedy.</summary>
internal static class ClusterConflictText
{
    private const string Heading = "two clusters answer in one member list: ";

    private const string KeepData =
        ". Copy a data directory before you empty it, or stop a member with a disposable disk: it may have writes that the other cluster lacks";

    /// <summary>Describes the members of other clusters, or returns an empty string if there are none.</summary>
    /// <param name="own">This member's cluster.</param>
    /// <param name="origin">The cluster from which it was restored or recovered, or 0.</param>
    /// <param name="answers">The claims and addresses. Of several for one member, the first is used.</param>
    public static string Of(ulong own, ulong origin, IEnumerable<(ClusterClaim Claim, string Address)> answers)
    {
        string[] clusters =
        [
            .. answers
                .DistinctBy(static a => (a.Claim.Cluster, a.Claim.Member))
                .OrderBy(static a => a.Claim.Member)
                .GroupBy(static a => a.Claim.Cluster)
                .Select(same => Describe(own, origin, [.. same])),
        ];
        return clusters.Length == 0 ? "" : Heading + ListFormat.JoinTruncated(clusters, "; ") + KeepData;
    }

    public static string WrongDirectory(ulong own, ulong listed) =>
        $"{Heading}most of the listed members belong to cluster {ClusterIds.Format(listed)}, but this member's data directory belongs to "
        + $"cluster {ClusterIds.Format(own)} and was used at another address. Restart this member with the correct --data and --members";

    /// <summary>Describes a cluster that dials most members of this one. The caller is null if it does not dial this member.</summary>
    public static string Expected(HandshakeMessage? caller) =>
        Heading
        + (caller is { } c ? $"member {c.Id.Value} ({c.Address}) of cluster {ClusterIds.Format(c.Cluster)}" : "another cluster")
        + " expects its own members at the addresses of this cluster. To join that cluster, stop all members of this one, and start them "
        + "with empty data directories and the full --members list. To keep this cluster, list only its members, and stop the other one "
        + "or remove these members from it"
        + KeepData;

    public static string SeenBy(ReplicaId peer) => $"{Heading}the status of member {peer.Value} names the members of the other cluster";

    private static string Describe(ulong own, ulong origin, (ClusterClaim Claim, string Address)[] members)
    {
        var claim = members[0].Claim;
        string names = ListFormat.Members(members.Select(static m => m.Claim.Member));
        string addresses = ListFormat.JoinTruncated(Array.ConvertAll(members, static m => m.Address), ", ");
        string fact = $"{names} ({addresses}) {(members.Length == 1 ? "belongs" : "belong")} to cluster {ClusterIds.Format(claim.Cluster)}";
        if (claim.Cluster == origin)
            return $"{fact}, from which this cluster was restored or recovered. Stop all members of that old cluster, "
                + $"and then empty the data directory of {names}. To keep both clusters, give them separate member lists";
        if (claim.Origin == own)
            return $"{fact}, which was restored or recovered from this cluster. To use the new cluster, stop all members of this one, and "
                + $"then empty their data directories. Otherwise, stop {names}";
        return $"{fact}, but this member belongs to cluster {ClusterIds.Format(own)}. Check --members and --data. "
            + "If an address has passed to the other cluster, remove it from this one. "
            + "Otherwise, choose the cluster to keep, and start the members of the other one with empty data directories";
    }
}
