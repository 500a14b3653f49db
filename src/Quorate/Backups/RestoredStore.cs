using Quorate.Hosting;
using Quorate.Primitives;
using Quorate.Primitives.Convergent;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Groups;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using Quorate.Wire;
using Quorate.Wire.Platform;

namespace Quorate.Backups;

/// <summary>
/// Writes the states of a verified backup into a new store, with the same jumps as <see cref="NewCluster"/>. Each partition starts with
/// one replica, because only the running cluster knows the labels by which it places the others.
/// </summary>
internal sealed class RestoredStore : IEventLog, IDisposable
{
    private const int PollMillis = 2;

    private readonly ClusterRestore _restore;
    private readonly AutoResetEvent _wakeup = new(false);
    private readonly FileDisk _disk;
    private readonly OfflineSnapshots _snapshots = new();
    private MemberStore? _store;
    private string? _diskFailure;
    private int _seeds;

    public RestoredStore(ClusterRestore restore)
    {
        _restore = restore;
        _disk = new FileDisk(() => _wakeup.Set());
    }

    private MemberStore Store => _store!;

    private ReplicaId Self => new((byte)_restore.Settings.Id);

    private int RandomOffset => RecoveryEpochs.RandomOffset(Store.Identity.Directory);

    /// <summary>Writes everything and closes the store. Returns the id of the new cluster.</summary>
    public ulong Write(BackupLoader loader, BackupContents contents)
    {
        var formed = Open(_restore.ProtocolFor(contents), ClusterOrigin.Of(loader.Header.ClusterId, loader.Root.Sessions.Configuration));
        if (_restore.AsRaft)
            loader.Root.Sessions.Table.ForgetOrderedState();
        uint usedEpoch = RecoveryEpochs.EpochOf(_restore.Above);
        uint highestEpoch = Math.Max(loader.Root.Sessions.Table.Epoch, contents.HighestEpoch); // groups begin above a root's first epoch
        ulong term = Recover(loader.Root, formed.Configuration, RecoveryEpochs.OfRoot(usedEpoch, RandomOffset));
        var catalog = new OfflineCatalog(loader.Root.Sessions);
        var jump = catalog.SkipNumbers(Math.Max(usedEpoch, highestEpoch), RandomOffset);
        var kept = loader.Groups.ToDictionary(static g => g.Name, static _ => new List<(int, ClusterConfiguration, ulong)>());
        string address = formed.Configuration.Find(Self)!.Address;
        loader.ReadGroups((group, row, replica) => kept[group.Name].Add(WritePartition(group, row, replica, address, jump)), WriteGossip);
        foreach (var group in loader.Groups)
            catalog.RecoverGroup(group.Name, kept[group.Name]);
        foreach (byte member in loader.Groups.SelectMany(static g => g.Drained).Distinct())
            catalog.CancelDrain(member);
        if (formed.Members.Length > 1)
            catalog.Balance();
        Close(loader.Root, term);
        return formed.ClusterId;
    }

    /// <summary>Writes a cluster without data, and closes the store.</summary>
    public void WriteEmpty(ClusterOrigin? origin)
    {
        var formed = Open(_restore.Settings.Protocol, origin);
        var root = OfflineReplica.Create(0, new PartitionStateMachine(views: CatalogedViews.Instance), firstEpoch: 0);
        root.Sessions.Begin(formed.Configuration);
        root.Sessions.BeginBatch(1, 1); // a snapshot needs a position and a term
        uint usedEpoch = RecoveryEpochs.EpochOf(_restore.Above);
        ulong term = Recover(root, formed.Configuration, RecoveryEpochs.OfRoot(usedEpoch, RandomOffset));
        new OfflineCatalog(root.Sessions).SkipNumbers(usedEpoch, RandomOffset);
        Close(root, term);
    }

    private void Close(OfflineReplica root, ulong term)
    {
        _snapshots.Add(root, Store, term);
        PollUntil(() => _snapshots.Poll() && NewCluster.IsSaved(Store));
        Store.BeginClose();
        PollUntil(() => Store.IsClosed);
    }

    public void Dispose()
    {
        _disk.Dispose(); // first, so that no work is using the files
        _store?.Dispose();
        _wakeup.Dispose();
    }

    /// <summary>Records the failures that a running member would retry forever.</summary>
    void IEventLog.Log(LogEvent kind, Severity level, string text)
    {
        if (level >= Severity.Warning && kind is LogEvent.DiskFailed or LogEvent.NoRoom)
            _diskFailure ??= text;
    }

    private BootstrapRecord Open(string protocol, ClusterOrigin? origin)
    {
        var settings = _restore.Settings;
        _store = MemberStore.Open(
            _disk,
            new StorageOptions
            {
                DataDirectory = _restore.Target.Data,
                Self = Self,
                Level = Enum.Parse<StorageLevel>(settings.Storage, ignoreCase: true),
                SegmentBytes = settings.SegmentBytes,
                EntriesAreVotes = GroupProtocol.Find(protocol, new AgreementOptions())!.EntriesAreVotes,
            },
            new SystemSeed(),
            this
        );
        if (!Store.Fresh)
            throw new StorageRefusal($"a member was started in {_restore.Target.Data} during the restore");
        Store.UsesGroups = true;
        Store.UseRules(Since.Backups); // older releases would ignore the seeds
        var members = settings.ParseMembers();
        var listed = QuorumChoice
            .Parse(settings.Quorums, EnsembleSettings.VotersOf(settings), out _)!
            .ApplyTo([.. members.Select(static m => new ConfiguredMember(new ReplicaId(m.Id), 0, true, m.Address))]);
        listed = ServerAgreement.Describe(listed, EnsembleSettings.Of(settings), settings.Compatibility.ConfigVersion);
        var formed = new BootstrapRecord(1, NewCluster.WithOnlyVoter(listed, Self, Store.Identity.Directory), protocol) { Origin = origin };
        Store.Identity.Save(formed.ClusterId, formed.Encode(), formed: true);
        return formed;
    }

    private (int, ClusterConfiguration, ulong) WritePartition(
        GroupRow group,
        GroupPartition row,
        OfflineReplica replica,
        string address,
        EpochJump jump
    )
    {
        var into = group.Storage switch
        {
            GroupRow.Memory => null,
            GroupRow.Mapped => Store.OpenMapped(),
            _ => Store,
        };
        ulong directory = into?.Identity.Directory ?? DirectoryIds.InMemory(Store.Identity.Directory, RestoreDirectory.RestoreRun + 1);
        var formed = new ClusterConfiguration([new ConfiguredMember(Self, directory, true, address)]);
        ulong term = Recover(replica, formed, jump);
        if (into is null)
        {
            using var file = CreateSeed(RestoreDirectory.MemorySeedPrefix);
            MemorySeeds.Save(file, group, replica, term);
        }
        else
        {
            _snapshots.Add(replica, into, term);
            into.Assignments.Set(CatalogAssignments.Of(group, row, AssignmentState.Begun, formed));
            PollUntil(_snapshots.Poll);
        }
        return (row.Number, formed, term);
    }

    private void WriteGossip(GroupRow group, ConvergentState state)
    {
        using var file = CreateSeed(RestoreDirectory.GossipSeedPrefix);
        GossipSeeds.Save(file, group, state);
    }

    private SeedFile CreateSeed(string prefix) => new(_disk, Path.Join(_restore.Target.Seeds, $"{prefix}{++_seeds}"), create: true);

    private ulong Recover(OfflineReplica replica, ClusterConfiguration configuration, EpochJump jump)
    {
        ulong term = replica.Recover(configuration, jump, RandomOffset, _restore.MaxLeaseMillis);
        var rows = BackupLoader.MachineOf(replica).Store;
        OfflineRows.RestartLeases(rows);
        Store.UseRules(rows.Level);
        return term;
    }

    private void PollUntil(Func<bool> isDone)
    {
        while (true)
        {
            Store.Poll(BootClock.Now());
            if (Store.Failed is { } failed)
                throw failed;
            if (_diskFailure is not null)
                throw new DiskException(DiskFailure.Broken, _diskFailure);
            if (isDone())
                return;
            _wakeup.WaitOne(PollMillis);
        }
    }
}
