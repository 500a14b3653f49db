using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// Who this directory is (storage.md §6.1): two checksummed 4 KiB slots. Every change is written and synced to one and then to the other and acted on only after both,
/// so that a bad slot never hides a run that was used; a full disk cannot stop it, because nothing grows.
/// </summary>
internal sealed class IdentityFile : IDisposable
{
    public const int MaxFormationBytes = 2048;
    private const int SlotBytes = Limits.BlockBytes;

    /// <summary>
    /// All formats have the same layout. Format 2 says that there may be <see cref="Seats"/>; each later format also says that logs and
    /// snapshots may follow one more <see cref="RulesLevel"/>.
    /// </summary>
    private const ushort FirstFormat = 1, GroupsFormat = 2, FormatNumber = GroupsFormat + (int)RulesLevel.Latest;

    private const ulong Magic = 0x3154_4E44_4952_5551; // "QURIDNT1"
    private readonly IDiskFile _file;
    private readonly byte[] _key = new byte[16];
    private readonly byte[] _slot = new byte[SlotBytes];
    private byte[] _formation = [];
    private ulong _sequence;
    private ushort _format = FirstFormat;

    private IdentityFile(IDiskFile file) => _file = file;

    /// <summary>The directory's random id, drawn once.</summary>
    public ulong Directory { get; private set; }
    public ulong ClusterId { get; private set; }
    public ReplicaId Self { get; private set; }

    /// <summary>
    /// Grows with each start, and by <see cref="DirectoryIds.OneLoss"/> more after each reboot of the machine. Random at level memory.
    /// </summary>
    public ulong Run { get; private set; }

    /// <summary>How many times it was started.</summary>
    public ulong Starts => Level == StorageLevel.Memory ? Run : Run % DirectoryIds.OneLoss;

    /// <summary>The directory id of what is kept beside it at level mapped.</summary>
    public ulong Mapped => DirectoryIds.Mapped(Directory, Run);
    public StorageLevel Level { get; private set; }
    public string BootId { get; private set; } = "";

    /// <summary>The journal of this directory id was begun: no header in it is then a loss, not a new journal.</summary>
    public bool Begun { get; private set; }

    /// <summary>The offer or the formed list; opaque here.</summary>
    public ReadOnlyMemory<byte> Formation => _formation;
    public bool Formed { get; private set; }

    /// <summary>The cluster has partition groups, or had: no release without them opens this directory.</summary>
    public bool KnowsGroups => _format >= GroupsFormat;

    /// <summary>Gets the level of rules that a release must implement to open this directory.</summary>
    public RulesLevel Rules => (RulesLevel)Math.Max(_format - GroupsFormat, 0);

    /// <summary>How far the others' directories had come.</summary>
    public SeenDirectories Seen { get; } = new();

    /// <summary>128 random bits that begin every header of the journal; in no message, page or log line (storage.md §1.3).</summary>
    internal ReadOnlySpan<byte> Key => _key;

    /// <summary>Replaces what formation knows; durable in both slots when it returns.</summary>
    public void Save(ulong clusterId, ReadOnlySpan<byte> formation, bool formed)
    {
        if (formation.Length > MaxFormationBytes) throw new StorageRefusal($"the list of members is longer than {MaxFormationBytes} bytes");
        ClusterId = clusterId;
        _formation = formation.ToArray();
        Formed = formed;
        SaveBoth();
    }

    public void Dispose() => _file.Dispose();

    /// <summary>What a data directory has, which is left as it is; null when it has none. Throws <see cref="StorageRefusal"/> when it
    /// cannot be read.</summary>
    public static IdentityFile? Look(IDisk disk, string dataDirectory, StorageLevel level)
    {
        string path = StorePaths.Identity(StorePaths.Root(new StorageOptions { DataDirectory = dataDirectory, Self = ReplicaId.None,
            Level = level }));
        if (!disk.Exists(path)) return null;
        using var identity = Open(disk, path);
        return identity ?? throw new StorageRefusal($"{path}: the identity is damaged, or written by a newer version; restore the file");
    }

    /// <summary>Read and left as it is; null when it cannot be read.</summary>
    internal static IdentityFile? Open(IDisk disk, string path)
    {
        var identity = new IdentityFile(disk.Open(path, create: false));
        if (identity.Newer() is { } newer && identity.Parse(newer) is null) return identity;
        identity.Dispose();
        return null;
    }

    /// <summary>Makes the file whole under another name, then gives it its own (§6.1).</summary>
    internal static IdentityFile Create(IDisk disk, string root, string path, StorageOptions options, ISeed seed)
    {
        string part = path + StorePaths.Part;
        if (disk.Exists(part)) disk.Delete(part);
        var file = disk.Open(part, create: true);
        var identity = new IdentityFile(file) { Self = options.Self, Level = options.Level, BootId = disk.BootId };
        try
        {
            identity.Draw(seed);
            identity.SaveBoth();
            disk.Rename(part, path);
            disk.SyncDirectory(root);
            return identity;
        }
        catch
        {
            identity.Dispose(); // no room: it may be tried again for hours
            throw;
        }
    }

    /// <summary>Reads the newer whole slot and makes both equal to it.</summary>
    internal static IdentityFile Load(IDisk disk, string root, StorageOptions options)
    {
        string path = StorePaths.Identity(root);
        var identity = new IdentityFile(disk.Open(path, create: false));
        try
        {
            if (identity.Newer() is not { } newer) throw new StorageRefusal($"{path}: both copies of the identity are damaged; restore " +
                $"the file, or empty {options.DataDirectory} and let this member join anew");
            if ((identity.Parse(newer) ?? identity.RefusalOf(options)) is { } bad) throw new StorageRefusal($"{path}: {bad}");
            // 1. the newer one may stand in the page cache only (killed before its sync): make it durable while the other is still whole; 2. then the other may be overwritten.
            identity.WriteSlot(newer);
#if MUTANTS
            if (Mutants.On(Mutant.IdentityOneSlot)) return identity;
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

    internal void RaiseRun(string bootId)
    {
        if (Run > 0 && BootId != bootId) Run += DirectoryIds.OneLoss;
        Run++;
        BootId = bootId;
        SaveBoth();
    }

    /// <summary>What was not synced is lost though the machine was not down.</summary>
    internal void CountLoss()
    {
        Run += DirectoryIds.OneLoss;
        SaveBoth();
    }

    /// <summary>At level memory a run is random: nothing remembers the last one (DESIGN §3).</summary>
    internal void DrawRun(ISeed seed)
    {
        Span<byte> bytes = stackalloc byte[8];
        seed.Fill(bytes);
        Run = BitConverter.ToUInt64(bytes) >> 1;
        SaveBoth();
    }

    /// <summary>Of a store that stands beside another one, and ends with its process.</summary>
    internal void TakeFrom((ulong Directory, ulong Run) own)
    {
        (Directory, Run) = own;
        SaveBoth();
    }

    /// <summary>A new directory id and key: the old journal's votes and entries are this member's no more (§2.1, §5).</summary>
    internal void DrawAnew(ISeed seed)
    {
        Draw(seed);
        SaveBoth();
    }

    internal void MarkBegun()
    {
        if (Begun) return;
        Begun = true;
        SaveBoth();
    }

    internal void MarkGroups() => RaiseFormat(GroupsFormat);

    internal void MarkRules(RulesLevel level) => RaiseFormat((ushort)(GroupsFormat + (int)level));

    private void RaiseFormat(ushort format)
    {
        if (_format >= format) return;
        _format = format;
        SaveBoth();
    }

    private void Draw(ISeed seed)
    {
        Span<byte> bytes = stackalloc byte[8];
        do
        {
            seed.Fill(bytes);
            Directory = BitConverter.ToUInt64(bytes);
        }
        while (Directory == 0);
        seed.Fill(_key);
        Begun = false;
    }

    private void SaveBoth()
    {
        _sequence++;
        WriteSlot(0);
#if MUTANTS
        if (Mutants.On(Mutant.IdentityOneSlot)) return;
#endif
        WriteSlot(1);
    }

    /// <summary>All that is known now, to be written off the strand. Nothing else of the identity may change before that is done.</summary>
    internal SaveIdentity BeginSave(string path)
    {
        _sequence++;
        Render();
        return new SaveIdentity(path, [.. _slot], Seen.Version);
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
        w.Sized(_formation);
        Seen.Write(w);
        _slot.AsSpan().Clear();
        w.Written.CopyTo(_slot);
        System.Buffers.Binary.BinaryPrimitives.WriteUInt32LittleEndian(_slot.AsSpan(SlotBytes - 4), Crc32C.Of(_slot.AsSpan(0, SlotBytes - 4)));
    }

    /// <summary>The newer whole slot; null when neither is whole.</summary>
    private int? Newer()
    {
        ulong first = SequenceOf(0), second = SequenceOf(1);
        return first == 0 && second == 0 ? null : second > first ? 1 : 0;
    }

    /// <summary>0 when the slot is not whole.</summary>
    private ulong SequenceOf(int slot)
    {
        if (!ReadSlot(slot)) return 0;
        var r = new ByteReader(_slot);
        if (r.UInt64() != Magic) return 0;
        r.UInt16();
        return r.UInt64();
    }

    private bool ReadSlot(int slot)
    {
        _slot.AsSpan().Clear();
        try
        {
            if (_file.Read((long)slot * SlotBytes, _slot) != SlotBytes) return false;
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Broken)
        {
            return false; // an unreadable slot is a bad one
        }
        return System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(_slot.AsSpan(SlotBytes - 4)) == Crc32C.Of(_slot.AsSpan(0, SlotBytes - 4));
    }

    private string? Parse(int slot)
    {
        ReadSlot(slot);
        var r = new ByteReader(_slot.AsSpan(0, SlotBytes - 4));
        r.UInt64();
        ushort format = r.UInt16();
        if (format > FormatNumber) return string.Create(CultureInfo.InvariantCulture, $"written by a newer version (format {format}, this version reads up to {FormatNumber})");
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
        _formation = r.Sized().ToArray();
        Seen.Read(ref r); // zeros, where the first release wrote it
        return r.Failed ? "the identity does not parse" : null;
    }

    private string? RefusalOf(StorageOptions options)
    {
        if (Self != options.Self)
            return $"the directory belongs to member {Self.Value}, not to member {options.Self.Value}: "
                + $"start it with --id {Self.Value}, or name another one with --data";
        return Level == options.Level ? null : $"the directory is of storage level {Level}, not {options.Level}";
    }
}
