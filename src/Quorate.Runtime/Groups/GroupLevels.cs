using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Where a member keeps its partitions of groups (storage.md §5). Most lie in its own store. Those of the levels mapped and memory have a
/// store each beside it, opened at first use: the same journal, whose writes are not synced, or which lies over files in memory.
/// <code>
/// 1. Such a store may have forgotten what it promised: after a reboot of the machine, or when the process restarts. So it has a directory
///    id that follows from the id of the member's own directory and from its run (DirectoryIds). Everybody knows it from the greeting.
/// 2. Who has forgotten has another id. It is then a member that lost its data, and takes its votes back as such (partitions.md §4.5).
///    Its seats are gone with the rest.
/// </code>
/// </summary>
internal sealed class GroupLevels(Member member, PeerRuns linked, PartitionDoors doors)
{
    private MemberStore? _memory; // null: no group of level memory was ever held here
    private bool _isClosed, _isRefused;

    public static bool Knows(string storage) => storage is GroupRow.Disk or GroupRow.Mapped or GroupRow.Memory;

    /// <summary>Grows with what is written down, at any level.</summary>
    public long SavedSeats => member.Store.Seats.Saved + (Mapped?.Seats.Saved ?? 0) + (_memory?.Seats.Saved ?? 0);

    public IEnumerable<Seat> Seats => member.Store.Seats.All.Concat(Mapped?.Seats.All ?? []).Concat(_memory?.Seats.All ?? []);

    /// <summary>Some partition lies where it may be forgotten.</summary>
    public bool HasForgetful => Mapped is not null || _memory is not null;

    public MemberStore? Memory => _memory;

    private MemberStore? Mapped => member.Store.Mapped;

    private IdentityFile Own => member.Store.Identity;

    /// <summary>Those that this member holds a partition with.</summary>
    public Seat? FindSeat(int partition) =>
        member.Store.Seats.Find(partition) ?? Mapped?.Seats.Find(partition) ?? _memory?.Seats.Find(partition);

    /// <summary>Where a partition lies that has a seat here.</summary>
    public MemberStore StoreOf(int partition) => Mapped?.Seats.Find(partition) is not null ? Mapped
        : _memory?.Seats.Find(partition) is not null ? _memory : member.Store;

    /// <summary>Opened if need be; null when that cannot be now: the log says why, and it may be asked for again.</summary>
    public MemberStore? FindStore(GroupRow group)
    {
        if (group.Storage == GroupRow.Memory) return _memory ??= OpenMemory();
        if (group.Storage != GroupRow.Mapped) return member.Store;
        try
        {
            return member.Store.OpenMapped();
        }
        catch (Exception no) when (no is DiskException or StorageRefusal)
        {
            if (!_isRefused) doors.Notes.Note(NoteKind.DiskFailed, 3, $"group {group.Name}: cannot open the store for storage level "
                + $"mapped: {no.Message}. Retrying");
            _isRefused = true;
            return null;
        }
    }

    /// <summary>What it holds is there when the process starts again.</summary>
    public bool Keeps(MemberStore store) => store != _memory;

    /// <summary>After some restart it holds nothing, and has another directory id.</summary>
    public bool IsForgetful(MemberStore store) => store != member.Store;

    /// <summary>With which directories the others are linked, as partitions in this store count them.</summary>
    public PeerRuns LinkedOf(MemberStore store) => store == member.Store ? linked : store == _memory ? linked.InMemory! : linked.Mapped!;

    public ulong DirectoryOf(GroupRow group) => LinkedAt(group).NameOf(Own.Directory, Own.Run);

    /// <summary>The root's members, with their directories at the group's level as far as they were linked: others are away.</summary>
    public ClusterConfiguration MembersFor(GroupRow group)
    {
        var (root, at) = (member.Sessions.Configuration, LinkedAt(group));
        if (at == linked) return root;
        return new ClusterConfiguration(root.Members.Select(m => m with
        {
            Directory = m.Id == Own.Self ? DirectoryOf(group) : at.DirectoryOf(m.Id) is not 0 and var known ? known : m.Directory,
        }));
    }

    public long NextWake => _isClosed ? Instant.Never : _memory?.NextWake ?? Instant.Never;

    /// <summary>The one of level mapped has its turn with the member's own.</summary>
    public void Pump(Instant now)
    {
        if (!_isClosed) _memory?.Pump(now);
    }

    /// <summary>The member stops. What it held can still be looked up.</summary>
    public void Close()
    {
        if (_isClosed) return;
        _isClosed = true;
        _memory?.Dispose();
    }

    private PeerRuns LinkedAt(GroupRow group) => group.Storage switch
    {
        GroupRow.Memory => linked.InMemory!,
        GroupRow.Mapped => linked.Mapped!,
        _ => linked,
    };

    private MemberStore OpenMemory() =>
        MemberStore.Open(member.Disk, member.Store.Journal.Options with
        {
            Level = StorageLevel.Memory, Beside = (DirectoryIds.InMemory(Own.Directory, Own.Run), Own.Run), Prepared = false,
            OwnRecords = false,
        }, doors.Seed, doors.Notes);
}
