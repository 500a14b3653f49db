using Quorate.Protocols.Quorums;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Builds a new cluster with a single voter from the data of a <see cref="Survivor"/>. It writes next to the old data, and replaces that
/// only when it is complete. The lost members may have issued unknown tokens and ids, so all counters jump ahead, and clients are refused
/// until every earlier lock has expired (<see cref="Sessions.SessionTable.HoldBack"/>).
/// </summary>
internal sealed class NewCluster : IDisposable
{
    /// <summary>The amount by which session ids, sequential node numbers and znode versions jump ahead.</summary>
    public const int Jump = 1 << 20;

    private readonly uint _usedEpoch;
    private readonly int _maxLeaseMillis;
    private readonly Survivor _survivor;
    private readonly IDisk _disk;
    private readonly MemberStore _store;
    private readonly OfflineSnapshots _snapshots = new();
    private bool _closing;

    /// <summary>
    /// Starts the recovery. If it throws <see cref="StorageRefusal"/> or <see cref="DiskException"/>, the old data is unchanged.
    /// </summary>
    /// <param name="survivor">The surviving member. Its state is modified to become that of the new cluster.</param>
    /// <param name="above">Every token and version of the new cluster, in every partition of every group, is greater than this.</param>
    /// <param name="maxLeaseMillis">The minimum time for which the new cluster refuses clients.</param>
    public NewCluster(Survivor survivor, IDisk disk, IRandomSource source, IEventLog eventLog, long above = 0, int maxLeaseMillis = 0)
    {
        _maxLeaseMillis = maxLeaseMillis;
        _usedEpoch = Math.Max(RecoveryEpochs.EpochOf(above), survivor.Formed.FirstEpoch);
        _survivor = survivor;
        _disk = disk;
        _store = MemberStore.BeginSuccessor(disk, survivor.Storage, source, eventLog);
        Configuration = WithOnlyVoter(survivor.Configuration, survivor.Self, _store.Identity.Directory);
        Recover(survivor.Root, _store, Configuration, RecoveryEpochs.OfRoot(_usedEpoch, RandomOffset));
        // An empty catalog needs the new epochs too: the first group may have been created after this copy was taken.
        if (survivor.Groups is { } groups)
            RecoverGroups(groups);
        var formed = new BootstrapRecord(1, Configuration, survivor.Protocol)
        {
            LargeRequests = survivor.LargeRequests,
            Origin = ClusterOrigin.Of(survivor.ClusterId, survivor.Configuration),
        };
        _store.Identity.Save(formed.ClusterId, formed.Encode(), formed: true);
        ClusterId = formed.ClusterId;
    }

    private int RandomOffset => RecoveryEpochs.RandomOffset(_store.Identity.Directory);

    public ulong ClusterId { get; }

    /// <summary>
    /// Gets the new configuration. Only the survivor votes; the other members rejoin with empty directories (storage.md §6.3).
    /// </summary>
    public ClusterConfiguration Configuration { get; }

    /// <summary>Gets the path of the file that preserves the old data, or an empty string until the recovery is complete.</summary>
    public string Former { get; private set; } = "";

    /// <summary>
    /// Continues the recovery, and returns true once the new cluster owns the data directory. If it throws <see cref="DiskException"/>, the
    /// old data is unchanged.
    /// </summary>
    public bool Poll(Instant now)
    {
        _store.Poll(now);
        if (_store.Failed is { } failed)
            throw failed;
        if (!_snapshots.Poll() || !IsSaved(_store))
            return false;
        if (!_closing)
            _store.BeginClose();
        _closing = true;
        if (!_store.IsClosed)
            return false;
        _store.Dispose();
        Former = MemberStore.ActivateSuccessor(_disk, _survivor.Storage);
        return true;
    }

    public void Dispose() => _store.Dispose();

    /// <summary>Determines whether the replica assignments of a store and of its companion are written.</summary>
    internal static bool IsSaved(MemberStore store) =>
        store.Assignments.Saved == store.Assignments.Version && (store.Mapped is not { } mapped || IsSaved(mapped));

    /// <summary>Moves a replica into the new cluster. Returns the lowest term in which votes are allowed.</summary>
    private ulong Recover(SurvivingReplica replica, MemberStore into, ClusterConfiguration configuration, EpochJump jump)
    {
        ulong term = replica.Recover(configuration, jump, RandomOffset, _maxLeaseMillis);
        _snapshots.Add(replica, into, term);
        return term;
    }

    /// <summary>
    /// Recovers the partitions of groups under their old numbers (partitions.md §4.7). The catalog is updated before the root's state is
    /// written.
    /// </summary>
    private void RecoverGroups(SurvivingGroups groups)
    {
        _store.UsesGroups = true;
        var catalog = new OfflineCatalog(_survivor.Sessions);
        var all = groups.All.ToArray(); // before the catalog changes
        uint highest = _usedEpoch;
        foreach (var p in all)
            highest = Math.Max(highest, p.Copy?.Sessions.Table.Epoch ?? 0);
        var jump = catalog.SkipNumbers(highest, RandomOffset);
        foreach (var group in groups.Catalog.Groups.ToArray())
        {
            var kept = new List<(int, ClusterConfiguration, ulong)>();
            foreach (var (_, row, copy) in all.Where(p => p.Group.Name == group.Name && p.Copy is not null))
            {
                var into = group.Storage == GroupRow.Mapped ? _store.OpenMapped() : _store;
                var formed = WithOnlyVoter(IncludeSurvivor(row.Present), _survivor.Self, into.Identity.Directory);
                kept.Add((row.Number, formed, Recover(copy!, into, formed, jump)));
                into.Assignments.Set(Groups.CatalogAssignments.Of(group, row, AssignmentState.Begun, formed));
            }
            catalog.RecoverGroup(group.Name, kept);
        }
    }

    /// <summary>Puts the survivor into a partition's configuration, replacing another member if it held no replica.</summary>
    private ClusterConfiguration IncludeSurvivor(ClusterConfiguration present) =>
        present.Find(_survivor.Self) is not null || present.Members.Length == 0
            ? present
            : present
                .Without(present.Members[^1].Id)
                .With(new ConfiguredMember(_survivor.Self, 0, true, _survivor.Configuration.Find(_survivor.Self)?.Address ?? ""));

    /// <summary>
    /// Makes this member the only voter and marks the other voters as returning. Weights and zones are kept, unless one voter cannot
    /// satisfy the rule; it then becomes a simple majority.
    /// </summary>
    internal static ClusterConfiguration WithOnlyVoter(ClusterConfiguration former, ReplicaId self, ulong directory)
    {
        var own = former.Find(self) ?? new ConfiguredMember(self, 0, true, "");
        var members = former
            .Members.Where(m => m.Id != self)
            .Select(m => m with { Directory = 0, Voter = false, Returning = m.Voter || m.Returning })
            .Append(own with { Directory = directory, Voter = true, Returning = false })
            .ToList();
        var next = new ClusterConfiguration(members, rule: former.Rule) { Version = former.NextVersion };
        return QuorumSystem.Validate(next) is null
            ? next
            : new ClusterConfiguration(members.Select(m => m with { Weight = 1, Zone = 0 })) { Version = next.Version };
    }
}
