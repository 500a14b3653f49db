using Quorate.Protocols.PrimaryBackup;
using Quorate.Protocols.Quorums;
using Quorate.Protocols.Zab;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Replica;
using Quorate.Storage;

namespace Quorate.Runtime.History;

/// <summary>
/// Compares a replica's configuration with the committed ones of its peers and of the catalog, and detects that the log has continued
/// without a whole quorum of it (history.md §7). Such a <i>superseded</i> quorum would otherwise elect a second leader.
/// </summary>
internal sealed class SuccessionCheck(Partition root, Partition partition, ICatalog? catalog, bool isKeyed)
{
    private readonly ReplicaHost _host = partition.Host!;
    private ConfigurationAt? _newest;
    private bool _wasReplaced;
    private bool _hasReadCatalog;

    /// <summary>Gets or sets the index of a configuration that has superseded this replica's, or 0.</summary>
    public long SupersededBy { get; set; }

    /// <summary>Gets the newest reported configuration, if it is newer than any in this replica's log.</summary>
    public ClusterConfiguration? Newer => _newest?.Index > OwnIndex ? _newest.Configuration : null;

    /// <summary>Gets a value indicating whether a partition waits for the catalog, because its member's directory was replaced.</summary>
    public bool AwaitsCatalog { get; private set; }

    /// <summary>Gets a value indicating whether the replica is superseded, and no leader may bring it up to date.</summary>
    public bool IsShutOut => SupersededBy > 0 && (IsAlone || !IsReadmitted);

    /// <summary>Gets the newest configuration that this replica knows to be committed.</summary>
    public ConfigurationAt Committed =>
        _host.Recorded is { } logged && logged.Index > partition.Sessions.AppliedIndex && _host.History.Remembers(logged.Index)
            ? logged
            : new(partition.Sessions.ConfigurationIndex, partition.Sessions.Configuration);

    /// <summary>Gets a value indicating whether reports count. PBFT trusts no single one, and the catalog orders primary-backup.</summary>
    public bool UsesReports => !isKeyed && _host.Core is not PrimaryBackupCore;

    /// <summary>Gets a value indicating whether the replica can be superseded. Volatile data does not return once it is lost.</summary>
    private bool IsChecked => UsesReports && _host.Store.Identity.Level == StorageLevel.Disk;

    private ReplicaId Self => root.Sessions.Self;

    private ulong Directory => partition.Sessions.Directory;

    private long OwnIndex => Math.Max(_host.Recorded!.Index, _host.Status.ConfigurationIndex);

    private ClusterConfiguration Own => OwnIndex > _host.Recorded!.Index ? _host.Core.Configuration : _host.Recorded.Configuration;

    /// <summary>Gets whether the replica is a quorum by itself. ZAB may log such a configuration, and then continue without it.</summary>
    private bool IsAlone => IsQuorum(Own, IsSelf) && (_host.Core is not ZabCore || IsQuorum(Committed.Configuration, IsSelf));

    /// <summary>Gets a value indicating whether the newest configuration names this directory, or expects any of this member.</summary>
    private bool IsReadmitted =>
        _newest?.Configuration.Find(Self) is { } listed && (listed.Directory == Directory || listed.Directory == 0);

    /// <summary>Takes a committed configuration. Returns true if it must be acted on at once.</summary>
    public bool Take(ConfigurationAt newer)
    {
        if (!UsesReports || newer.Index <= Math.Max(OwnIndex, _newest?.Index ?? 0))
            return false;
        _newest = newer;
        if (!IsChecked || !Own.Names(Self, Directory))
            return false;
        bool isReplaced = newer.Configuration.Find(Self) is { Directory: not 0 } listed && listed.Directory != Directory;
        _wasReplaced |= isReplaced;
        bool supersedes = SupersededBy == 0 && Supersedes(newer);
        Mutants.Swap(Mutant.SupersededReplicaContinues, ref supersedes, false);
        if (supersedes)
            SupersededBy = newer.Index;
        return supersedes || isReplaced;
    }

    /// <summary>Forgets all reported configurations, because an accepted loss may have removed them.</summary>
    public void Forget() => (_newest, SupersededBy) = (null, 0);

    /// <summary>Follows the replica's own log and the catalog. Returns true if <see cref="SupersededBy"/> has changed.</summary>
    public bool Poll()
    {
        long before = SupersededBy;
        if (OwnIndex >= SupersededBy)
            SupersededBy = 0;
        if (partition.Number == 0)
            _wasReplaced = _wasReplaced && !(root.Sessions.Serving && Newer is null);
        else if (IsChecked)
            FollowCatalog();
        return SupersededBy != before;
    }

    /// <summary>
    /// A sole voter has written every later configuration itself. Other voters that are all replaced cannot have agreed to that while they
    /// had their present logs.
    /// </summary>
    private bool Supersedes(ConfigurationAt newer)
    {
        bool isNamed = newer.Configuration.Names(Self, Directory);
        if (IsAlone)
            return !isNamed || newer.Index > _host.Store.Journal.Partition(partition.Number).Map.Last;
        return !isNamed && IsQuorum(Own, voter => voter.Directory != 0 && !newer.Configuration.Names(voter.Id, voter.Directory));
    }

    /// <summary>Reads the catalog once it is current. A sole voter is exempt, because a recovery may have overtaken the catalog.</summary>
    private void FollowCatalog()
    {
        bool isPending = root.History!.Succession._wasReplaced;
        Mutants.Swap(Mutant.ReplacedDirectorySkipsCatalog, ref isPending, false);
        AwaitsCatalog = isPending && !IsAlone;
        _hasReadCatalog &= !isPending;
        if (_hasReadCatalog || isPending || !root.Sessions.Serving)
            return;
        _hasReadCatalog = true;
        var row = catalog!.Groups.SelectMany(static g => g.Partitions).FirstOrDefault(p => p.Number == partition.Number);
        if (row is not null && !IsAlone)
            Take(new ConfigurationAt(row.PresentAt, row.Present));
    }

    private bool IsSelf(ConfiguredMember voter) => voter.Id == Self && voter.Directory == Directory;

    private static bool IsQuorum(ClusterConfiguration configuration, Func<ConfiguredMember, bool> counts) =>
        Membership.Membership.HasQuorum(configuration, new Counted(counts));

    private readonly struct Counted(Func<ConfiguredMember, bool> counts) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => counts(voter) ? 1 : 0;
    }
}
