using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// The identity of a data directory, in two checksummed 4 KiB slots (storage.md §6.1). Each change is synced to one slot and then the other
/// before it takes effect, so a damaged slot never hides a run that was used. The file never grows, so a full disk cannot block it.
/// </summary>
internal sealed class IdentityFile : IDisposable
{
    public const int MaxBootstrapBytes = 2048;
    private const int SlotBytes = Limits.BlockBytes;

    /// <summary>The space for the fixed fields, the boot id, the checksum and the recent starts.</summary>
    private const int OtherFieldsBytes = 344 + RecentStarts.MaxCount * RecentStarts.BytesEach;

    /// <summary>
    /// All formats have the same layout. Format 2 says that there may be <see cref="ReplicaAssignments"/>; each later format also says that
    /// logs and snapshots may follow one more <see cref="RulesLevel"/>.
    /// </summary>
    private const ushort FirstFormat = 1,
        GroupsFormat = 2,
        FormatNumber = GroupsFormat + (int)RulesLevel.Latest;

    private const ulong Magic = 0x3154_4E44_4952_5551; // "QURIDNT1"
    private readonly IDiskFile _file;
    private readonly byte[] _key = new byte[16];
    private readonly byte[] _slot = new byte[SlotBytes];
    private byte[] _bootstrapState = [];
    private ulong _sequence;
    private ushort _format = FirstFormat;

    private IdentityFile(IDiskFile file) => _file = file;

    /// <summary>The place that a cluster has given to a directory before its identity exists (joining.md §4).</summary>
    internal sealed record Seat(ulong Directory, ulong Cluster, byte[] Bootstrap, ClusterWait Wait);

    /// <summary>Gets the directory's random id.</summary>
    public ulong Directory { get; private set; }
    public ulong ClusterId { get; private set; }
    public ReplicaId Self { get; private set; }

    /// <summary>
    /// Grows with each start, and by <see cref="DirectoryIds.OneLoss"/> more after each reboot of the machine. Random at level memory.
    /// </summary>
    public ulong Run { get; private set; }

    /// <summary>Gets the number of starts.</summary>
    public ulong Starts => Level == StorageLevel.Memory ? Run : Run % DirectoryIds.OneLoss;

    /// <summary>Gets the latest starts, the last of which is the current one.</summary>
    public DirectoryStart[] LatestStarts { get; private set; } = [];

    /// <summary>Gets the directory id of the companion store at level mapped.</summary>
    public ulong Mapped => DirectoryIds.Mapped(Directory, Run);
    public StorageLevel Level { get; private set; }
    public string BootId { get; private set; } = "";

    /// <summary>Gets whether the journal has been started. From then on, a journal without headers is lost, not new.</summary>
    public bool Begun { get; private set; }

    /// <summary>Gets the bootstrap offer or the initial member list, which this class does not interpret.</summary>
    public ReadOnlyMemory<byte> BootstrapState => _bootstrapState;
    public bool Formed { get; private set; }

    /// <summary>Gets why the member waits for another cluster, if it does.</summary>
    public ClusterWait Wait { get; private set; }

    /// <summary>Gets whether the cluster has ever had partition groups. Releases without groups then refuse this directory.</summary>
    public bool KnowsGroups => _format >= GroupsFormat;

    /// <summary>Gets the level of rules that a release must implement to open this directory.</summary>
    public RulesLevel Rules => (RulesLevel)Math.Max(_format - GroupsFormat, 0);

    /// <summary>Gets the last known progress of the other members' directories.</summary>
    public SeenDirectories Seen { get; } = new();

    /// <summary>Gets the number of entries of <see cref="Seen"/> that fit into a slot beside the bootstrap state.</summary>
    public int MaxSeen => (SlotBytes - OtherFieldsBytes - _bootstrapState.Length) / SeenDirectory.Bytes;

    /// <summary>Gets the 128 random bits that start every journal header. They must never be sent or logged (storage.md §1.3).</summary>
    internal ReadOnlySpan<byte> Key => _key;

    /// <summary>Replaces the bootstrap state. It is durable in both slots on return.</summary>
    public void Save(ulong clusterId, ReadOnlySpan<byte> bootstrap, bool formed)
    {
        if (bootstrap.Length > MaxBootstrapBytes)
            throw new StorageRefusal($"the member list exceeds {MaxBootstrapBytes} bytes; use fewer members or shorter addresses");
        ClusterId = clusterId;
        _bootstrapState = bootstrap.ToArray();
        Formed = formed;
        SaveBoth();
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Reads the identity of a data directory without changing it, or returns null if there is none.</summary>
    /// <exception cref="StorageRefusal">The identity cannot be read.</exception>
    public static IdentityFile? Inspect(IDisk disk, string dataDirectory, StorageLevel level)
    {
        string path = StorePaths.Identity(
            StorePaths.Root(
                new StorageOptions
                {
                    DataDirectory = dataDirectory,
                    Self = ReplicaId.None,
                    Level = level,
                }
            )
        );
        if (!disk.Exists(path))
            return null;
        using var identity = Open(disk, path);
        return identity ?? throw new StorageRefusal($"{path}: the identity file is damaged or from a newer version; restore the file");
    }

    /// <summary>Opens the file without changing it, or returns null if it is unreadable.</summary>
    internal static IdentityFile? Open(IDisk disk, string path)
    {
        var identity = new IdentityFile(disk.Open(path, create: false));
        if (identity.Newer() is { } newer && identity.Parse(newer) is null)
            return identity;
        identity.Dispose();
        return null;
    }

    /// <summary>Writes a new identity under a temporary name, and then renames it (§6.1).</summary>
    internal static IdentityFile Create(
        IDisk disk,
        string root,
        string path,
        StorageOptions options,
        IRandomSource source,
        Seat? seat = null
    )
    {
        string part = path + StorePaths.Part;
        if (disk.Exists(part))
            disk.Delete(part);
        var file = disk.Open(part, create: true);
        var identity = new IdentityFile(file)
        {
            Self = options.Self,
            Level = options.Level,
            BootId = disk.BootId,
        };
        try
        {
            identity.GenerateIds(source);
            if (seat is null)
                identity.SaveBoth();
            else
            {
                (identity.Directory, identity.Wait) = (seat.Directory, seat.Wait);
                identity.Save(seat.Cluster, seat.Bootstrap, formed: true);
            }
            disk.Rename(part, path);
            disk.SyncDirectory(root);
            return identity;
        }
        catch
        {
            identity.Dispose(); // on a full disk, this may be retried for hours
            throw;
        }
    }

    /// <summary>Reads the newer valid slot, and makes both slots equal to it.</summary>
    internal static IdentityFile Load(IDisk disk, string root, StorageOptions options)
    {
        string path = StorePaths.Identity(root);
        var identity = new IdentityFile(disk.Open(path, create: false));
        try
        {
            if (identity.Newer() is not { } newer)
                throw new StorageRefusal($"{path}: both copies of the identity are damaged. {StorageRefusal.RestoreOrMoveAway}");
            if ((identity.Parse(newer) ?? identity.RefusalOf(options)) is { } bad)
                throw new StorageRefusal($"{path}: {bad}");
            // The newer slot may exist only in the page cache, after a kill before its sync. Make it durable before overwriting the other.
            identity.WriteSlot(newer);
#if MUTANTS
            if (Mutants.On(Mutant.IdentityOneSlot))
                return identity;
#endif
            identity.WriteSlot(1 - newer);
            return identity;
        }
        catch
        {
            identity.Dispose();
            throw;
        }
    }

    internal void IncrementRun(string bootId, ulong processNonce)
    {
        if (Run > 0 && !BootIds.AreSame(BootId, bootId))
            Run += DirectoryIds.OneLoss;
        Run++;
        BootId = bootId;
        if (processNonce != 0)
            LatestStarts = RecentStarts.Append(LatestStarts, new DirectoryStart(Starts, processNonce));
        SaveBoth();
    }

    /// <summary>
    /// Forgets the starts and reboots after a run. It is safe only if all files are synced, and no peer or client has seen a later run
    /// (backup-format.md §4).
    /// </summary>
    internal void RewindRun(ulong run, string bootId)
    {
        Run = run;
        BootId = bootId;
        LatestStarts = [];
        SaveBoth();
    }

    /// <summary>Records that unsynced data was lost although the machine did not reboot.</summary>
    internal void CountLoss()
    {
        Run += DirectoryIds.OneLoss;
        SaveBoth();
    }

    /// <summary>Chooses a random run, because at level memory the previous one is unknown (DESIGN §3).</summary>
    internal void RandomizeRun(IRandomSource source)
    {
        Span<byte> bytes = stackalloc byte[8];
        source.Fill(bytes);
        Run = BitConverter.ToUInt64(bytes) >> 1;
        SaveBoth();
    }

    /// <summary>Sets the derived directory id and run of a companion store.</summary>
    internal void TakeFrom((ulong Directory, ulong Run) own)
    {
        (Directory, Run) = own;
        SaveBoth();
    }

    /// <summary>Generates a new directory id and key, which disowns the votes and entries of the old journal (§2.1, §5).</summary>
    internal void Regenerate(IRandomSource source)
    {
        GenerateIds(source);
        SaveBoth();
    }

    internal void MarkBegun()
    {
        if (Begun)
            return;
        Begun = true;
        SaveBoth();
    }

    internal void MarkWait(ClusterWait wait)
    {
        Wait = wait;
        SaveBoth();
    }

    internal void MarkGroups() => RaiseFormat(GroupsFormat);

    internal void MarkRules(RulesLevel level) => RaiseFormat((ushort)(GroupsFormat + (int)level));

    private void RaiseFormat(ushort format)
    {
        if (_format >= format)
            return;
        _format = format;
        SaveBoth();
    }

    internal static ulong NewDirectoryId(IRandomSource source)
    {
        Span<byte> bytes = stackalloc byte[8];
        do
        {
            source.Fill(bytes);
        } while (BitConverter.ToUInt64(bytes) == 0);
        return BitConverter.ToUInt64(bytes);
    }

    private void GenerateIds(IRandomSource source)
    {
        Directory = NewDirectoryId(source);
        source.Fill(_key);
        Begun = false;
    }

    private void SaveBoth()
    {
        _sequence++;
        WriteSlot(0);
#if MUTANTS
        if (Mutants.On(Mutant.IdentityOneSlot))
            return;
#endif
        WriteSlot(1);
    }

    /// <summary>Captures the identity for a background write. No other field may change until that completes.</summary>
    internal SaveIdentityWork BeginSave(string path)
    {
        _sequence++;
        Render();
        return new SaveIdentityWork(path, [.. _slot], Seen.Version);
    }

    private void WriteSlot(int slot)
    {
        Render();
        _file.Write((long)slot * SlotBytes, _slot);
        _file.Sync();
    }

    private void Render()
    {
        var w = new ByteWriter(SlotBytes);
        w.UInt64(Magic);
        w.UInt16(_format);
        w.UInt64(_sequence);
        w.UInt64(Directory);
        w.Bytes(_key);
        w.UInt64(ClusterId);
        w.Byte(Self.Value);
        w.UInt64(Run);
        w.Byte((byte)Level);
        w.Bool(Formed);
        w.Bool(Begun);
        w.Text(BootId);
        w.Sized(_bootstrapState);
        Seen.Write(w, MaxSeen);
        RecentStarts.Write(w, LatestStarts);
        w.Byte((byte)Wait);
        _slot.AsSpan().Clear();
        w.Written.CopyTo(_slot);
        System.Buffers.Binary.BinaryPrimitives.WriteUInt32LittleEndian(
            _slot.AsSpan(SlotBytes - 4),
            Crc32C.Of(_slot.AsSpan(0, SlotBytes - 4))
        );
    }

    /// <summary>Returns the newer valid slot, or null if both are damaged.</summary>
    private int? Newer()
    {
        ulong first = SequenceOf(0),
            second = SequenceOf(1);
        return first == 0 && second == 0 ? null
            : second > first ? 1
            : 0;
    }

    /// <summary>Returns the sequence number of a slot, or 0 if it is damaged.</summary>
    private ulong SequenceOf(int slot)
    {
        if (!ReadSlot(slot))
            return 0;
        var r = new ByteReader(_slot);
        if (r.UInt64() != Magic)
            return 0;
        r.UInt16();
        return r.UInt64();
    }

    private bool ReadSlot(int slot)
    {
        _slot.AsSpan().Clear();
        try
        {
            if (_file.Read((long)slot * SlotBytes, _slot) != SlotBytes)
                return false;
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Broken)
        {
            return false; // an unreadable slot counts as damaged
        }
        return System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(_slot.AsSpan(SlotBytes - 4))
            == Crc32C.Of(_slot.AsSpan(0, SlotBytes - 4));
    }

    private string? Parse(int slot)
    {
        ReadSlot(slot);
        var r = new ByteReader(_slot.AsSpan(0, SlotBytes - 4));
        r.UInt64();
        ushort format = r.UInt16();
        if (format > FormatNumber)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"written by a newer version (format {format}, this version reads up to {FormatNumber})"
            );
        _format = format;
        _sequence = r.UInt64();
        Directory = r.UInt64();
        r.Bytes(16).CopyTo(_key);
        ClusterId = r.UInt64();
        Self = new ReplicaId(r.Byte());
        Run = r.UInt64();
        Level = (StorageLevel)r.Byte();
        Formed = r.Bool();
        Begun = r.Bool();
        BootId = r.Text();
        _bootstrapState = r.Sized().ToArray();
        Seen.Read(ref r); // all zeros if the first release wrote the slot
        LatestStarts = RecentStarts.Read(ref r);
        Wait = (ClusterWait)r.Byte();
        return r.Failed ? "the identity cannot be parsed; restore the file from a backup" : null;
    }

    private string? RefusalOf(StorageOptions options)
    {
        if (Self != options.Self)
            return $"the directory belongs to member {Self.Value}, not to member {options.Self.Value}: "
                + $"start it with --id {Self.Value}, or choose another directory with --data";
        return Level == options.Level ? null : $"the directory uses storage level {Level}, not {options.Level}";
    }
}
