using Quorate.Protocols.MultiPaxos;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Protocols.Quorums;
using Quorate.Protocols.Zab;
using Quorate.Runtime.Membership;
using Quorate.Storage;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Detects volatile partitions that cannot continue because too many members lost their data in restarts or reboots (partitions.md §4.6). A
/// new leader of the root starts its timers from zero.
/// <code>
/// 1. A replica that is not serving checks its newest configuration. Voters that have since linked with another directory are lost. If
///    the rest is not a quorum, it reports this to the root's leader repeatedly, because a newer configuration may exist elsewhere and any
///    report may become wrong. An ongoing election proves nothing. A member that is named but has no data, because it restarted during a
///    move, also reports.
/// 2. When all members of the partition have reported for a while, the leader marks it lost in the catalog. An unreachable member may
///    still have the data, so it is awaited.
/// 3. A primary-backup view already shows when no complete replica is left, but not who is permanently gone. If the only complete
///    replica is gone, the partition restarts if the others are empty. Otherwise an operator may promote one.
/// </code>
/// </summary>
internal sealed class PartitionLossDetector(
    Partition root,
    PeerView peers,
    Mesh mesh,
    ICatalog catalog,
    InternalClient client,
    GroupStores stores
)
{
    private const long CheckIntervalMicros = 250_000;

    private const long ReportTimeoutMicros = 1_000_000;

    /// <summary>How long all members must report a loss. It is longer than an election.</summary>
    private const long ConfirmMicros = 2_000_000;

    private readonly SortedDictionary<(int Partition, byte Member), long> _reportedAt = [];
    private readonly Dictionary<int, long> _lostSince = [];
    private long _next;
    private bool _skipsPause; // a pause for each partition of a large group would add up to a minute

    /// <summary>Gets, for each partition, what prevents its recreation. It is reset when leadership is lost.</summary>
    public Dictionary<int, string> Lacks { get; } = [];

    /// <summary>Determines whether a member is drained or removed and not running, so that its volatile data is gone.</summary>
    public bool IsGivenUp(GroupRow group, ReplicaId id)
    {
        bool isRemoved = group.Drained.Contains(id.Value) || root.Sessions.Configuration.Find(id) is null;
        Mutants.Swap(Mutant.RemovedMemberAwaited, ref isRemoved, false);
        return isRemoved && !peers.IsLinked(id);
    }

    private static bool IsWatched(GroupRow group) => group is { State: GroupState.Listed, IsVolatile: true };

    public void OnLinkDown(ReplicaId peer)
    {
        if (_reportedAt.Count == 0)
            return; // compiling the query would delay a member's first failover
        foreach (var known in _reportedAt.Keys.Where(k => k.Member == peer.Value).ToArray())
            _reportedAt.Remove(known);
    }

    public void Poll(Instant now, IReadOnlyList<Partition> here)
    {
        if (_skipsPause && !client.IsBusy)
        {
            _skipsPause = false;
            _next = now.Micros;
        }
        if (now.Micros >= _next)
            Check(now, here); // a separate method, so that its closures are not allocated in every turn
    }

    private void Check(Instant now, IReadOnlyList<Partition> here)
    {
        _next = now.Micros + CheckIntervalMicros;
        if (stores.HasVolatile)
            Report(now, here);
        if (!root.Sessions.Leading)
        {
            _reportedAt.Clear();
            _lostSince.Clear();
            Lacks.Clear();
            return;
        }
        foreach (var old in _reportedAt.Where(h => now.Micros - h.Value >= ReportTimeoutMicros).ToArray())
            _reportedAt.Remove(old.Key);
        foreach (var group in catalog.Groups)
            if (IsWatched(group))
                foreach (var p in group.Partitions)
                    CheckForLoss(now, group, p);
    }

    /// <summary>Handles a report. Returns false if it is malformed.</summary>
    public bool OnFrame(Instant now, ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        for (int left = r.Count(4); left > 0; left--)
            _reportedAt[(r.Int32(), from.Value)] = now.Micros;
        return r.Ok;
    }

    /// <summary>
    /// Describes why a partition of the group is not serving, or returns an empty string. The text is replicated in the catalog.
    /// </summary>
    public string TroubleOf(GroupRow group)
    {
        if (group.State != GroupState.Listed)
            return "";
        foreach (var p in group.Partitions)
        {
            string reason = group.Storage switch
            {
                GroupRow.Memory => "was lost from memory, since too many members restarted",
                GroupRow.Mapped => "was lost, since the machines of too many members restarted",
                _ => "was lost with its members",
            };
            string head = $"partition {p.Number} {reason}. It begins again, empty, ";
            if (p.State == GroupState.Offered || (p.State == GroupState.Leaving && Lacks.GetValueOrDefault(p.Number) is { Length: > 0 }))
                return head + (Lacks.GetValueOrDefault(p.Number) is { Length: > 0 } lacks ? $"later: {lacks}" : "now");
            if (p.State == GroupState.Leaving)
                return head + "when no client can believe any more in what it held there";
            if (!group.IsVolatile || !MembersOf(p).Any(id => HasReported(p, id)))
                continue;
            if (group.Protocol == GroupRow.PrimaryBackup && MembersOf(p).Any(id => !HasReported(p, id) && peers.IsLinked(id)))
                continue;
            var missing = MembersOf(p).Where(id => !peers.IsLinked(id) && !IsGivenUp(group, id)).ToList();
            string away = string.Join(" or ", missing.Select(static id => $"member {id.Value}"));
            if (away.Length > 0)
                return head
                    + $"unless {away} still has it: start {(missing.Count == 1 ? "it" : "them")}, or remove from "
                    + "the cluster who is gone for good";
        }
        return "";
    }

    private void Report(Instant now, IReadOnlyList<Partition> here)
    {
        var lost = new List<int>();
        foreach (var partition in here)
        {
            var store = stores.StoreOf(partition.Number);
            if (stores.IsVolatile(store) && HasLostQuorum(partition, store))
                lost.Add(partition.Number);
        }
        foreach (var group in catalog.Groups)
            if (IsWatched(group))
                lost.AddRange(group.Partitions.Where(HasNothing).Select(static p => p.Number));
        var leader = root.Status.Leader;
        if (lost.Count == 0 || leader.IsNone)
            return;
        if (leader == peers.Self)
            foreach (int partition in lost)
                _reportedAt[(partition, leader.Value)] = now.Micros;
        else if (mesh.Begin(leader, FrameKind.Losses) is { } w)
        {
            w.Int32(lost.Count);
            foreach (int partition in lost)
                w.Int32(partition);
            mesh.End(leader);
        }
    }

    private bool HasNothing(GroupPartition p) => p.Names(peers.Self) && stores.FindAssignment(p.Number) is null;

    private bool HasLostQuorum(Partition partition, MemberStore store)
    {
        if (partition.Host is not { Begun: true } host || partition.Sessions.Serving)
            return false;
        if (host.Core is PrimaryBackupCore)
            return partition.Sessions.AppliedIndex == 0 && host.Unapplied == 0;
        var newest = store.LatestConfiguration(partition.Number) ?? partition.Sessions.Configuration;
        var group = catalog.Groups.FirstOrDefault(g => g.Partitions.Any(p => p.Number == partition.Number));
        var notGone = new NotGone(this, group, partition.Linked, partition.Sessions);
        return !Membership.Membership.HasQuorum(newest, notGone)
            || (DecidingConfigurationOf(host.Core) is { } deciding && !Membership.Membership.HasQuorum(deciding, notGone));
    }

    /// <summary>Returns the configuration that must decide a pending change. Raft has none, because it uses a change at once.</summary>
    private static ClusterConfiguration? DecidingConfigurationOf(IProtocolCore core) =>
        core switch
        {
            MultiPaxosCore { State.Configurations.Count: > 0 } paxos => paxos.State.Configuration,
            ZabCore zab => zab.State.Outgoing,
            _ => null,
        };

    private void CheckForLoss(Instant now, GroupRow group, GroupPartition p)
    {
        bool isBacked = group.Protocol == GroupRow.PrimaryBackup;
        bool allReport = MembersOf(p).Any(id => HasReported(p, id)) && MembersOf(p).All(id => HasReported(p, id) || IsGivenUp(group, id));
        if (isBacked)
            allReport &= MembersOf(p).Any(id => IsGivenUp(group, id)); // a new partition is empty too
        bool isLost = p.State == GroupState.Listed && (allReport || (isBacked && IsEmpty(p)));
        if (!isLost)
            _lostSince.Remove(p.Number);
        else if (!_lostSince.TryGetValue(p.Number, out long since))
            _lostSince[p.Number] = now.Micros;
        else if (now.Micros - since >= ConfirmMicros && !client.IsBusy)
        {
            long version = catalog.Version;
            client.Enqueue(
                GroupOperation.Lost,
                w =>
                {
                    w.Int32(p.Number);
                    w.Int64(group.Version);
                },
                _ => _skipsPause = catalog.Version != version
            );
        }
    }

    private bool IsEmpty(GroupPartition p) =>
        catalog.ViewOf(p.Number) is { } row && CatalogedViews.Instance.HasEnded(row, static _ => false);

    private bool HasReported(GroupPartition p, ReplicaId id) => _reportedAt.ContainsKey((p.Number, id.Value));

    public static IEnumerable<ReplicaId> MembersOf(GroupPartition p) =>
        p.Present.Members.Append(p.Incoming).Append(p.Outgoing).OfType<ConfiguredMember>().Select(static m => m.Id).Distinct();

    /// <summary>Selects the voters that may still have their data.</summary>
    private readonly struct NotGone(PartitionLossDetector watch, GroupRow? group, PeerRuns linked, Sessions.SessionHost sessions)
        : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            if (group is not null && watch.IsGivenUp(group, voter.Id))
                return 0;
            ulong known = voter.Id == sessions.Self ? sessions.Directory : linked.DirectoryOf(voter.Id);
            return known == 0 || known == voter.Directory ? 1 : 0;
        }
    }
}
