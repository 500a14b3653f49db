using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// The data of a stopped member whose cluster has permanently lost its quorum. The data directory is read but never modified.
/// <see cref="NewCluster"/> starts from this state.
/// </summary>
internal sealed class Survivor : IDisposable
{
    private readonly OverlayDisk _disk;
    private readonly MemberStore _store;

    private Survivor(OverlayDisk disk, MemberStore store, BootstrapRecord formed, IStateMachine machine, IEventLog eventLog)
    {
        _disk = disk;
        _store = store;
        Formed = formed;
        Root = new SurvivingReplica(store, 0, machine, formed.Configuration, formed.FirstEpoch, eventLog);
        DiscardedEntries = Root.DiscardedEntries;
    }

    /// <summary>Gets the member's id, storage level and data directory.</summary>
    public StorageOptions Storage { get; private init; } = null!;

    public ReplicaId Self => _store.Identity.Self;
    public ulong ClusterId => _store.Identity.ClusterId;
    public string Protocol => Formed.Protocol;
    public bool LargeRequests => Formed.LargeRequests;

    /// <summary>Gets the newest configuration in the directory.</summary>
    public ClusterConfiguration Configuration { get; private set; } = ClusterConfiguration.None;

    /// <summary>Gets the index of the last entry in the state.</summary>
    public long Position => Sessions.AppliedIndex;

    /// <summary>Gets the leader's wall-clock time of the last write in milliseconds, or 0 if there was none.</summary>
    public long LastWriteMillis => Sessions.Table.LastWriteMillis;

    public int SessionCount => Sessions.SessionCount;

    /// <summary>Whether the member needs no other member to serve. It is then recovered only to restore a backup.</summary>
    public bool IsOnlyVoter => Configuration.VoterCount == 1 && Configuration.IsVoter(Self, _store.Identity.Directory);

    /// <summary>Gets the number of entries in this directory that are discarded because of damage.</summary>
    public long DiscardedEntries { get; }

    public IReadOnlyList<StorageDamage> Damage => _store.Damage;

    internal BootstrapRecord Formed { get; }
    internal SurvivingReplica Root { get; private set; }
    internal SessionHost Sessions => Root.Sessions;

    /// <summary>Gets the surviving group partitions, or <see langword="null"/> if the caller did not read them.</summary>
    public SurvivingGroups? Groups { get; private init; }

    /// <summary>
    /// Reads the directory of a stopped member, which the caller has located with <see cref="Find"/> and locked with
    /// <see cref="MemberStore.Hold"/>. Throws <see cref="StorageRefusal"/> if no cluster can be recovered from it, and
    /// <see cref="DiskException"/> on an I/O error.
    /// </summary>
    public static Survivor Read(IDisk disk, StorageOptions options, IStateMachine machine, IEventLog eventLog, GroupReader? reader = null)
    {
        var untouched = new OverlayDisk(disk);
        MemberStore? store = null;
        try
        {
            store = MemberStore.OpenHeld(untouched, options with { MayResetDirectory = Refuse }, OfflineEnvironment.Instance, eventLog);
            var formed = BootstrapRecord.Decode(store.Identity.BootstrapState.Span)!;
            var configuration = store.LatestConfiguration(0) ?? formed.Configuration;
            return new Survivor(untouched, store, formed, machine, eventLog)
            {
                Storage = options,
                Configuration = configuration,
                Groups = reader is null ? null : new SurvivingGroups(store, machine, reader, eventLog),
            };
        }
        catch
        {
            store?.Dispose();
            untouched.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Takes the newer copies of another member of the cluster, including that of the root. Both must have been read with their groups.
    /// Returns false if the histories conflict. The other member then supplies only the partitions that have no copy yet.
    /// </summary>
    public bool Merge(Survivor other)
    {
        bool agrees = !Root.ConflictsWith(other.Root, mayRollBack: false) && !Groups!.ConflictsWith(other.Groups!);
        Mutants.Swap(Mutant.RecoveryMixesHistories, ref agrees, true);
        Groups!.Add(other.Groups!, prefersNewer: agrees);
        if (agrees && other.Root.IsNewerThan(Root))
            (Root, Configuration, Groups.Catalog) = (other.Root, other.Configuration, other.Groups!.Catalog);
        return agrees;
    }

    private static bool Refuse(LostJournal lost) =>
        throw new StorageRefusal(
            $"{lost.Damage[0]}: there is no way to tell what the damaged part contained, so a cluster cannot be "
                + "recovered from this directory. Restore that file from a backup, or try the directory of another member"
        );

    /// <summary>
    /// Identifies the member and storage level of a directory. Throws <see cref="StorageRefusal"/> if no cluster can be recovered from it.
    /// </summary>
    public static StorageOptions Find(IDisk disk, string dataDirectory, StorageLevel? level)
    {
        var disked = level == StorageLevel.Mapped ? null : IdentityFile.Inspect(disk, dataDirectory, StorageLevel.Disk);
        var mapped = level == StorageLevel.Disk ? null : IdentityFile.Inspect(disk, dataDirectory, StorageLevel.Mapped);
        if (disked is not null && mapped is not null)
            throw new StorageRefusal(
                $"{dataDirectory} holds data of both storage levels, disk and mapped: specify --storage disk or --storage mapped"
            );
        if ((disked ?? mapped) is not { } identity)
            throw new StorageRefusal($"{dataDirectory} contains no member data (storage level 'memory' does not write any)");
        if (BootstrapRecord.Decode(identity.BootstrapState.Span) is not { } list || !identity.Formed)
            throw new StorageRefusal(
                $"member {identity.Self.Value} in {dataDirectory} never belonged to a cluster: there is nothing to recover"
            );
        if (mapped is not null && !BootIds.AreSame(identity.BootId, disk.BootId))
            throw new StorageRefusal(
                $"{dataDirectory} uses storage level 'mapped', and the machine has restarted since the data was "
                    + "written: an unknown amount of unsynced data is lost"
            );
        if (ValidateProtocol(list.Protocol) is { } reason)
            throw new StorageRefusal($"member {identity.Self.Value} in {dataDirectory}: {reason}");
        return new StorageOptions
        {
            DataDirectory = dataDirectory,
            Self = identity.Self,
            Level = identity.Level,
            ExpectsSnapshot = OfflineSnapshots.WasWritten,
            AcceptsOlderJournal = true,
            EntriesAreVotes = GroupProtocol.Find(list.Protocol, new AgreementOptions())!.EntriesAreVotes,
        };
    }

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
    }

    /// <summary>Refuses the protocols in which a single member cannot know what was decided.</summary>
    private static string? ValidateProtocol(string protocol) =>
        protocol switch
        {
            "pbft" => "with the protocol pbft, the data of a single member is not trusted. Replace lost members with `quorate members "
                + "approve`. If fewer members than a quorum remain, create new keys for all members (`quorate keys new`). "
                + "Then restore the data from a backup",
            Registers.RegisterMember.Protocol => "with the protocol caspaxos, a member knows only its own votes, not which values were "
                + "decided. Restart the other members, or start with empty directories and write the registers again",
            _ => null,
        };
}
