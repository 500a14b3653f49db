using Quorate.Runtime.Joining;
using Quorate.Runtime.Membership;

namespace Quorate.Simulation.Joining;

/// <summary>
/// Checks the promises about two clusters of one name (joining.md §7). It judges by what has really served and who could reach whom, and
/// not by the evidence that a member has collected.
/// </summary>
internal sealed class RivalChecker(Fleet fleet, FleetFaults faults, FleetNotices notices)
{
    /// <summary>The time in which an instance has asked every address in turn, and its cluster has acted on the answer.</summary>
    private const long MeetingMicros = 15_000_000;

    private readonly SortedDictionary<ulong, Cluster> _clusters = [];
    private readonly OrderedDictionary<SimInstance, long> _servingSince = [];

    /// <summary>The restore drills through whose creation and notice a member has served.</summary>
    private readonly HashSet<(ulong Directory, ulong Drill)> _outlived = [];

    private sealed class Cluster(ClusterSighting sighting)
    {
        public ClusterSighting Sighting { get; set; } = sighting;

        public long RanAt { get; set; }

        public long ServedAt { get; set; } = long.MinValue / 2;

        /// <summary>Gets or sets the wall-clock time at which it last served.</summary>
        public long ServedMillis { get; set; }

        /// <summary>Gets the clusters to which all its members have yielded at once, and which it was not created to replace.</summary>
        public HashSet<ulong> StoppedBy { get; } = [];
    }

    /// <summary>Gets every cluster that has existed.</summary>
    public IEnumerable<ulong> Clusters => _clusters.Keys;

    private long Now => fleet.Schedule.NowMicros;

    public void OnRetired(ulong retired)
    {
        foreach (var cluster in _clusters.Values)
            cluster.StoppedBy.Remove(retired);
    }

    public void Check()
    {
        var members = Array.FindAll(fleet.Members, static m => m.Member.ClusterId != 0);
        foreach (var member in members)
            Observe(member);
        foreach (var stopped in _servingSince.Keys.Where(m => !m.Serves || m.MemberSince > _servingSince[m]).ToArray())
            OnStoppedServing(stopped);
        foreach (var member in members)
            if (member.Serves)
                CheckServing(member);
            else
                CheckYielding(member);
    }

    private Cluster Of(SimInstance member) => _clusters[member.Member.ClusterId];

    private void Observe(SimInstance member)
    {
        var sighting = member.Instance!.Clusters.Sighting!;
        if (!_clusters.TryAdd(sighting.Cluster, new(sighting)))
            Of(member).Sighting = Of(member).Sighting.MergedWith(sighting);
        Of(member).RanAt = Now;
    }

    private void CheckServing(SimInstance member)
    {
        var own = Of(member);
        bool wasDormant = own.ServedAt < Math.Max(member.MemberSince, Now - RivalRules.DormantMicros - MeetingMicros);
        _servingSince.TryAdd(member, Now);
        foreach (var (other, since) in _servingSince.Where(s => Of(s.Key) != own && faults.Sees(member, s.Key)))
        {
            long seenSince = Math.Max(since, faults.ChangedAt);
            fleet.Require(Now - Math.Max(seenSince, _servingSince[member]) < MeetingMicros || !faults.Sees(other, member), "OneCluster");
            fleet.Require(!wasDormant || seenSince > Math.Max(member.InstanceSince, Now - MeetingMicros), "NoServingBesideRival");
        }
        if (own.ServedAt < Now - RivalRules.DormantMicros)
            fleet.Require(!Array.Exists(fleet.MembersOf(own.Sighting.Cluster), peer => MustStop(peer, member)), "NoServingBesideRival");
        foreach (var notice in fleet.Notices?.Where(n => n.Cluster != own.Sighting.Cluster) ?? [])
        {
            long writtenAt = notices.WrittenAt(notice.Cluster);
            bool isReplaced = own.Sighting.Precedes(notice) && own.ServedMillis < notice.CreatedMillis && writtenAt < member.MemberSince;
            bool isGivenUp =
                notice.GivenUp.Contains(own.Sighting.Cluster) && Now - Math.Max(writtenAt, notices.RespondsSince) > MeetingMicros;
            fleet.Require(!(isReplaced && wasDormant) && !isGivenUp || member.Instance!.Clusters.IsRetired(notice.Cluster), "NoticeHeeded");
            bool isOlder = member.Now.WallMillis - (Now - _servingSince[member]) / Instant.MicrosPerMilli + 1_000 < notice.CreatedMillis;
            if (isOlder && !notice.GivenUp.Contains(own.Sighting.Cluster) && Now - Math.Max(writtenAt, notices.RespondsSince) > 3_000_000)
                _outlived.Add((member.Directory, notice.Cluster));
        }
        fleet.Require(own.StoppedBy.Count == 0, "OperatorChooses");
        (own.ServedAt, own.ServedMillis) = (Now, member.Now.WallMillis);
    }

    /// <summary>Determines whether a member has long seen an earlier cluster serve, and could tell a peer.</summary>
    private bool MustStop(SimInstance witness, SimInstance peer)
    {
        var own = Of(witness).Sighting;
        bool IsSeen(SimInstance other, long since) =>
            faults.Sees(witness, other) && Now - new[] { since, witness.MemberSince, faults.ChangedAt }.Max() > MeetingMicros;
        bool IsEarlier(ClusterSighting other) => other.Precedes(own) && !own.GivenUp.Contains(other.Cluster);
        return IsSeen(peer, peer.MemberSince) && _servingSince.Any(s => IsEarlier(Of(s.Key).Sighting) && IsSeen(s.Key, s.Value));
    }

    /// <summary>A cluster that serves may stop only for one that it was given up for, or for an earlier one that serves.</summary>
    private void OnStoppedServing(SimInstance member)
    {
        bool hasYielded =
            member.IsMember && member.MemberSince <= _servingSince[member] && member.Member.ConflictWait == OtherClusters.Shutdown;
        _servingSince.Remove(member);
        if (!hasYielded)
            return;
        var own = Of(member).Sighting;
        bool IsStronger(Cluster other) =>
            other.Sighting.GivenUp.Contains(own.Cluster)
            || (other.Sighting.Precedes(own) && !own.GivenUp.Contains(other.Sighting.Cluster) && Now - other.ServedAt < MeetingMicros);
        fleet.Require(_clusters.Values.Any(IsStronger), "HealthyClusterServes");
    }

    private void CheckYielding(SimInstance member)
    {
        if (member.Instance!.Clusters.Rival is not { } rival)
            return;
        var own = Of(member);
        bool AlsoYields(ConfiguredMember m) =>
            Array.Exists(fleet.Members, i =>
                i.Directory == m.Directory && !i.Serves && i.Instance!.Clusters.Rival?.Cluster == rival.Cluster
            );
        bool isReplacement = own.Sighting.Origin != 0 && rival.Precedes(own.Sighting);
        if (
            rival.HasServed
            && !isReplacement
            && Now - own.ServedAt > MeetingMicros
            && own.Sighting.Members.Configuration.Members.All(AlsoYields)
        )
            own.StoppedBy.Add(rival.Cluster);
        if (_outlived.Remove((member.Directory, rival.Cluster)))
            fleet.Require(MayHaveMet(member, rival.Cluster), "HealthyClusterServes");
    }

    private bool MayHaveMet(SimInstance member, ulong cluster) =>
        _clusters[cluster].RanAt >= member.InstanceSince
        && (
            faults.ChangedAt >= member.InstanceSince
            || fleet.All.Any(other => other.Instance?.Clusters.Sighting?.Cluster != member.Member.ClusterId && CanDial(member, other))
        );

    private bool CanDial(SimInstance a, SimInstance b) =>
        fleet.Fabric.IsOpen(a.Network.Number, b.Network.Number) || fleet.Fabric.IsOpen(b.Network.Number, a.Network.Number);
}
