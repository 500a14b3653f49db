using Quorate.Protocols.Quorums;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Makes a new cluster of one voter out of what a <see cref="Survivor"/> holds, beside its old data, and puts it in their place when it
/// is whole. What the lost members may have given out since is not known, so everything that is counted
/// goes on far above it, and no client is let in until every lock that they may have granted has timed out (<see
/// cref="Sessions.SessionTable.HoldBack"/>).
/// Pumped; the disk works meanwhile.
/// </summary>
internal sealed class NewCluster : IDisposable
{
    /// <summary>Ids of sessions, numbers of sequential nodes and versions of znodes go on so far above.</summary>
    public const int Jump = 1 << 20;

    private readonly uint _usedEpoch;
    private readonly Survivor _survivor;
    private readonly IDisk _disk;
    private readonly MemberStore _store;
    private readonly OfflineSnapshots _snapshots = new();
    private bool _closing;

    /// <summary>Begins. Throws <see cref="StorageRefusal"/> or <see cref="DiskException"/>; then the old data are as they were.</summary>
    /// <param name="survivor">Its state is changed: it becomes the new cluster's.</param>
    /// <param name="disk">The real one.</param>
    /// <param name="seed">Draws the new directory's id and key.</param>
    /// <param name="notes">Hears what the new store has to say.</param>
    /// <param name="above">Every token and version of the new cluster, in every partition of every group, is greater than this.</param>
    public NewCluster(Survivor survivor, IDisk disk, ISeed seed, INotes notes, long above = 0)
    {
        _usedEpoch = RecoveryEpochs.EpochOf(above);
        _survivor = survivor;
        _disk = disk;
        _store = MemberStore.BeginSuccessor(disk, survivor.Storage, seed, notes);
        Configuration = WithOnlyVoter(survivor.Configuration, survivor.Self, _store.Identity.Directory);
        Take(survivor.Root, _store, Configuration, new EpochJump(_usedEpoch, RecoveryEpochs.RootJump + (uint)Drawn));
        // An empty catalogue needs the new epochs too: the first group may have been created after this copy was taken.
        if (survivor.Groups is { } groups) TakeGroups(groups);
        var formed = new FormedList(1, Configuration, survivor.Protocol);
        _store.Identity.Save(formed.ClusterId, formed.Encode(), formed: true);
        ClusterId = formed.ClusterId;
    }

    /// <summary>
    /// So much more, by the new directory's random id: two clusters that begin with one state give out other versions, tokens and ids. A
    /// multiple of 256, so that the low byte of a ballot stays its owner's.
    /// </summary>
    private int Drawn
    {
        get
        {
            int drawn = (int)(_store.Identity.Directory % 256) * 256;
            Mutants.Swap(Mutant.NewClustersAlike, ref drawn, 0);
            return drawn;
        }
    }

    public ulong ClusterId { get; }

    /// <summary>The survivor votes alone; the others come back by themselves, each with an empty directory (storage.md §6.3).</summary>
    public ClusterConfiguration Configuration { get; }

    /// <summary>The file that keeps what the directory was before; empty until it is done.</summary>
    public string Former { get; private set; } = "";

    /// <summary>True when the new cluster has the data directory. Throws <see cref="DiskException"/> when it cannot be written; then the
    /// old data are as they were.</summary>
    public bool Pump(Instant now)
    {
        _store.Pump(now);
        if (_store.Failed is { } failed) throw failed;
        if (!_snapshots.Pump() || !IsSaved(_store) || _store.Mapped is { } mapped && !IsSaved(mapped)) return false;
        if (!_closing) _store.BeginClose();
        _closing = true;
        if (!_store.IsClosed) return false;
        _store.Dispose();
        Former = MemberStore.Succeed(_disk, _survivor.Storage);
        return true;
    }

    public void Dispose() => _store.Dispose();

    private static bool IsSaved(MemberStore store) => store.Seats.Saved == store.Seats.Version;

    /// <summary>Its state is the new cluster's from now on. Returns the term that nobody may vote below.</summary>
    private ulong Take(SurvivingReplica replica, MemberStore into, ClusterConfiguration configuration, EpochJump jump)
    {
        ulong term = replica.BeginAnew(configuration, jump, Drawn);
        _snapshots.Add(replica, into, term);
        return term;
    }

    /// <summary>
    /// Partitions go on under their numbers (partitions.md §4.7). The catalogue is changed before the root's state is written.
    /// </summary>
    private void TakeGroups(SurvivingGroups groups)
    {
        _store.UsesGroups = true;
        var catalogue = new OfflineCatalogue(_survivor.Sessions);
        var all = groups.All.ToArray(); // as they were
        uint highest = _usedEpoch;
        foreach (var p in all) highest = Math.Max(highest, p.Copy?.Sessions.Table.Epoch ?? 0);
        // Every partition continues above the epochs of all groups: its own may have been deleted and created again up there.
        uint skipped = RecoveryEpochs.GroupJump + (uint)Drawn;
        var jump = new EpochJump(catalogue.BeginNumbers(1_000 + Drawn / 256, highest, skipped), skipped);
        foreach (var group in groups.Catalogue.Groups.ToArray())
        {
            var kept = new List<(int, ClusterConfiguration, ulong)>();
            foreach (var (_, row, copy) in all.Where(p => p.Group.Name == group.Name && p.Copy is not null))
            {
                var into = group.Storage == GroupRow.Mapped ? _store.OpenMapped() : _store;
                var formed = WithOnlyVoter(Among(row.Present), _survivor.Self, into.Identity.Directory);
                kept.Add((row.Number, formed, Take(copy!, into, formed, jump)));
                into.Seats.Set(new Seat(row.Number, SeatState.Begun, group.Name, group.Protocol, group.EpochOf(row), formed)
                {
                    EntriesAreVotes = GroupProtocol.Find(group.Protocol, new AgreementOptions()) is { EntriesAreVotes: true },
                });
            }
            catalogue.BeginAnew(group.Name, kept);
        }
    }

    /// <summary>The survivor holds each partition that goes on, in the place of another member where it held none.</summary>
    private ClusterConfiguration Among(ClusterConfiguration present) =>
        present.Find(_survivor.Self) is not null || present.Members.Length == 0 ? present
        : present.Without(present.Members[^1].Id).With(new ConfiguredMember(_survivor.Self, 0, true,
            _survivor.Configuration.Find(_survivor.Self)?.Address ?? ""));

    /// <summary>Whoever else belonged to it is listed as one that comes back. Weights and zones stay; a rule that one voter alone cannot
    /// meet gives way to majorities.</summary>
    internal static ClusterConfiguration WithOnlyVoter(ClusterConfiguration former, ReplicaId self, ulong directory)
    {
        var own = former.Find(self) ?? new ConfiguredMember(self, 0, true, "");
        var members = former.Members.Where(m => m.Id != self).Select(m =>
            m with { Directory = 0, Voter = false, Returning = m.Voter || m.Returning })
            .Append(own with { Directory = directory, Voter = true, Returning = false }).ToList();
        var next = new ClusterConfiguration(members, rule: former.Rule);
        return QuorumSystem.Refusal(next) is null ? next : new ClusterConfiguration(members.Select(m => m with { Weight = 1, Zone = 0 }));
    }
}
