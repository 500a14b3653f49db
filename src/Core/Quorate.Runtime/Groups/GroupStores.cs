using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Manages the store of each storage level (storage.md §5). Level disk uses the member's own store. The levels mapped and memory each have
/// a separate store that is opened on first use: the same journal, without syncs or over in-memory files.
/// <code>
/// 1. Such a store can lose its promises in a reboot or restart. Its directory id is therefore derived from the member's directory id
///    and run (DirectoryIds), which peers know from the link handshake.
/// 2. A store that lost its data has a new id and no assignments. Its replicas regain their votes like those of any member that lost its
///    data (partitions.md §4.5).
/// </code>
/// </summary>
internal sealed class GroupStores(MemberStore own, SessionHost sessions, PeerRuns linked, PartitionIO io)
{
    private MemberStore? _memory; // opened on first use
    private bool _hasSeeds;
    private bool _isClosed;
    private bool _isRefused;

    public static bool Knows(string storage) => storage is GroupRow.Disk or GroupRow.Mapped or GroupRow.Memory;

    /// <summary>Gets a counter that grows whenever an assignment is persisted at any level.</summary>
    public long SavedAssignments => own.Assignments.Saved + (Mapped?.Assignments.Saved ?? 0) + (_memory?.Assignments.Saved ?? 0);

    public IEnumerable<ReplicaAssignment> Assignments =>
        own.Assignments.All.Concat(Mapped?.Assignments.All ?? []).Concat(_memory?.Assignments.All ?? []);

    /// <summary>Gets a value indicating whether a mapped or in-memory store is open.</summary>
    public bool HasVolatile => Mapped is not null || _memory is not null;

    public MemberStore? Memory => _memory;

    private MemberStore? Mapped => own.Mapped;

    private IdentityFile Identity => own.Identity;

    public ReplicaAssignment? FindAssignment(int partition) =>
        own.Assignments.Find(partition) ?? Mapped?.Assignments.Find(partition) ?? _memory?.Assignments.Find(partition);

    /// <summary>Gets the store that holds an assigned partition.</summary>
    public MemberStore StoreOf(int partition) =>
        Mapped?.Assignments.Find(partition) is not null ? Mapped
        : _memory?.Assignments.Find(partition) is not null ? _memory
        : own;

    /// <summary>
    /// Gets or opens the store of a group. If that fails, logs the error and returns <see langword="null"/>; the caller may retry.
    /// </summary>
    public MemberStore? FindStore(GroupRow group)
    {
        if (group.Storage == GroupRow.Memory)
            return _memory ??= OpenMemory();
        if (group.Storage != GroupRow.Mapped)
            return own;
        try
        {
            return own.OpenMapped();
        }
        catch (Exception no) when (no is DiskException or StorageRefusal)
        {
            if (!_isRefused)
                io.Notes.Log(
                    LogEvent.DiskFailed,
                    Severity.Error,
                    $"group {group.Name}: cannot open the store for storage level 'mapped': {no.Message}. Retrying"
                );
            _isRefused = true;
            return null;
        }
    }

    /// <summary>Determines whether a store survives a restart of the process.</summary>
    public bool SurvivesRestart(MemberStore store) => store != _memory;

    /// <summary>
    /// Determines whether a starting replica has all that it ever acknowledged. In memory, only a restored one starts with a snapshot.
    /// </summary>
    public bool IsComplete(MemberStore store, int partition) =>
        SurvivesRestart(store) || (_hasSeeds && !store.Snapshots.Newest(partition).Snapshot.IsNone);

    /// <summary>Determines whether a store can lose its data, and so change its directory id, in a restart or reboot.</summary>
    public bool IsVolatile(MemberStore store) => store != own;

    /// <summary>Gets the directory ids of the peers at a store's level.</summary>
    public PeerRuns LinkedOf(MemberStore store) =>
        store == own ? linked
        : store == _memory ? linked.InMemory!
        : linked.Mapped!;

    public ulong DirectoryOf(GroupRow group) => linked.AtLevelOf(group).NameOf(Identity.Directory, Identity.Run);

    /// <summary>Gets the root's members, with their directory ids at the group's storage level where these are known.</summary>
    public ClusterConfiguration MembersFor(GroupRow group)
    {
        var root = sessions.Configuration;
        var at = linked.AtLevelOf(group);
        if (at == linked)
            return root;
        return new ClusterConfiguration(
            root.Members.Select(m =>
                m with
                {
                    Directory =
                        m.Id == Identity.Self ? DirectoryOf(group)
                        : at.DirectoryOf(m.Id) is not 0 and var known ? known
                        : m.Directory,
                }
            )
        );
    }

    public long NextWake => _isClosed ? Instant.Never : _memory?.NextWake ?? Instant.Never;

    /// <summary>Polls the in-memory store. The mapped store is polled with the member's own store.</summary>
    public void Poll(Instant now)
    {
        if (!_isClosed)
            _memory?.Poll(now);
    }

    /// <summary>Closes the in-memory store. Its assignments can still be looked up.</summary>
    public void Close()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        _memory?.Dispose();
    }

    /// <summary>Loads the restored partitions of storage level memory, if there are any.</summary>
    public void LoadSeeds(string[] paths, Instant now)
    {
        _hasSeeds = paths.Length > 0;
        if (_hasSeeds)
            Bootstrap.MemorySeeds.Load(io.Disk, paths, now, _memory ??= OpenMemory());
    }

    private MemberStore OpenMemory()
    {
        var options = own.Journal.Options with
        {
            Level = StorageLevel.Memory,
            DerivedIdentity = (DirectoryIds.InMemory(Identity.Directory, Identity.Run), Identity.Run),
            Prepared = false,
            HasUnreplicatedRecords = false,
        };
        return MemberStore.Open(io.Disk, options, io.Seed, io.Notes);
    }
}
