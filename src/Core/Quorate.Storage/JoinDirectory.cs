namespace Quorate.Storage;

/// <summary>
/// The data directory of an instance that joins by itself (joining.md). Its file <c>join</c> holds what precedes and outlasts a member's
/// identity. Every change is durable on return, and throws <see cref="DiskException"/> if it fails.
/// </summary>
internal sealed class JoinDirectory : IDisposable
{
    private const ulong Magic = 0x314E_494F_4A52_5551; // "QURJOIN1"

    private readonly IDisk _disk;
    private readonly StorageOptions _options;
    private readonly IRandomSource _source;
    private readonly string _root;
    private IDisposable? _lock;
    private ulong _cluster;
    private ulong _setAside;
    private bool _isRemoved;

    private JoinDirectory(IDisk disk, StorageOptions options, IRandomSource source) =>
        (_disk, _options, _source, _root) = (disk, options, source, StorePaths.Root(options));

    /// <summary>Gets the member id, which is none until the instance has been admitted.</summary>
    public ReplicaId Id { get; private set; }

    /// <summary>Gets the directory id, which exists before the identity does.</summary>
    public ulong Directory { get; private set; }

    /// <summary>Gets the encoded proposal to which the instance has agreed, or no bytes.</summary>
    public byte[] Agreement { get; private set; } = [];

    public long LastProposal { get; private set; }

    /// <summary>Gets the index of a configuration that names this directory.</summary>
    public long AdmittedAt { get; private set; }

    public bool WasDeparting { get; private set; }

    /// <summary>Gets a value indicating whether the instance has not been ready since it got its directory id, or its member id.</summary>
    public bool IsNew { get; private set; }

    /// <summary>Gets the encoded clusters that the instance knows of, or no bytes. They outlast its directory id (joining.md §3.1).</summary>
    public byte[] KnownClusters { get; private set; } = [];

    private string Path => PathIn(_root);

    /// <summary>Determines whether an instance that joins by itself has used a data directory.</summary>
    public static bool Exists(IDisk disk, StorageOptions options) => disk.Exists(PathIn(StorePaths.Root(options)));

    /// <summary>Opens the directory, and sets the data of a removed member aside. It stays locked until there is an <see cref="Id"/>.</summary>
    /// <exception cref="StorageRefusal">The directory is in use, or its identity cannot be read.</exception>
    public static JoinDirectory Open(IDisk disk, StorageOptions options, IRandomSource source)
    {
        var directory = new JoinDirectory(disk, options, source);
        StoreRoot.Create(disk, options, directory._root);
        directory._lock = MemberStore.Hold(disk, options);
        try
        {
            directory.Load();
            directory.FollowIdentity();
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>Reads <see cref="KnownClusters"/> without locking or creating the directory.</summary>
    public static byte[] ReadKnownClusters(IDisk disk, StorageOptions options, IRandomSource source)
    {
        using var directory = new JoinDirectory(disk, options, source);
        directory.Load();
        return directory.KnownClusters;
    }

    public void SaveAgreement(byte[] agreement, long lastProposal)
    {
        (Agreement, LastProposal) = (agreement, lastProposal);
        Save();
    }

    public void SaveKnownClusters(byte[] clusters)
    {
        KnownClusters = clusters;
        Save();
    }

    public void MarkReady()
    {
        if (!IsNew)
            return;
        IsNew = false;
        Save();
    }

    /// <summary>Makes the instance a candidate. The data of its stopped member is set aside until an operator deletes it.</summary>
    /// <exception cref="StorageRefusal">The member is running.</exception>
    public void Retire()
    {
        _lock ??= MemberStore.Hold(_disk, _options);
        if (!Id.IsNone)
            RenameIdentity(Directory);
        Id = ReplicaId.None;
        Renew();
    }

    /// <summary>Takes a new directory id, which ends every agreement and admission of the former one.</summary>
    public void Renew()
    {
        Directory = IdentityFile.NewDirectoryId(_source);
        (Agreement, AdmittedAt, WasDeparting, _cluster, _isRemoved, IsNew) = ([], 0, false, 0, false, true);
        Save();
    }

    /// <summary>Creates the identity of a member of a cluster, and unlocks the directory for that member.</summary>
    public void Admit(ReplicaId id, ulong cluster, byte[] bootstrap, long admittedAt, ClusterWait wait)
    {
        (_cluster, AdmittedAt, IsNew) = (cluster, admittedAt, true);
        Save();
        var seat = new IdentityFile.Seat(Directory, cluster, bootstrap, wait);
        IdentityFile.Create(_disk, _root, StorePaths.Identity(_root), _options with { Self = id }, _source, seat).Dispose();
        Id = id;
        Dispose();
    }

    public void SaveDeparture(bool isDeparting)
    {
        if (isDeparting == WasDeparting)
            return;
        WasDeparting = isDeparting;
        Save();
    }

    /// <summary>Makes the next start set the data aside.</summary>
    public void MarkRemoved()
    {
        _isRemoved = true;
        Save();
    }

    public void Dispose()
    {
        _lock?.Dispose();
        _lock = null;
    }

    /// <summary>An identity that this file does not know was created with --members, by a restore or by a recovery, and is adopted.</summary>
    private void FollowIdentity()
    {
        var identity = IdentityFile.Inspect(_disk, _options.DataDirectory, _options.Level);
        if (identity is null)
        {
            if (Directory == 0) // the instance knows of no cluster, and would form an empty one beside the data
                StoreRoot.RefuseOrphanedJournal(_disk, _options, allowsFormer: true);
            if (Directory == 0 || _isRemoved || _disk.List(StorePaths.Folder(_root, Directory)).Length > 0)
                Renew(); // a directory id whose identity is gone may have voted
            return;
        }
        bool isKnown = identity.ClusterId == _cluster;
        if (!identity.Formed || (isKnown && (_isRemoved || identity.Directory != Directory)))
        {
            SetAside(identity.Directory);
            return;
        }
        if (!isKnown)
        {
            (Directory, _cluster, AdmittedAt, WasDeparting, _isRemoved) = (identity.Directory, identity.ClusterId, 0, false, false);
            IsNew = false;
            Save();
        }
        Id = identity.Self;
        Dispose();
    }

    /// <summary>Keeps only the newest former identity. The member deletes the journal of an older one (storage.md §2.1).</summary>
    private void SetAside(ulong directory)
    {
        if (_setAside != directory && _disk.Exists(FormerIdentity(_setAside)))
            _disk.Delete(FormerIdentity(_setAside));
        (_setAside, _isRemoved) = (directory, true);
        Save();
        RenameIdentity(directory);
        Renew();
    }

    private void RenameIdentity(ulong directory)
    {
        _disk.Rename(StorePaths.Identity(_root), FormerIdentity(directory));
        _disk.SyncDirectory(_root);
    }

    private static string PathIn(string root) => StorePaths.Join(root, "join");

    private string FormerIdentity(ulong directory) =>
        StorePaths.FormerIdentity(_root, System.IO.Path.GetFileName(StorePaths.Folder(_root, directory)));

    private void Save()
    {
        var w = new ByteWriter(256);
        w.UInt32(0);
        w.UInt64(Magic);
        w.UInt64(Directory);
        w.Sized(Agreement);
        w.Int64(LastProposal);
        w.UInt64(_cluster);
        w.Int64(AdmittedAt);
        w.Bool(WasDeparting);
        w.Bool(_isRemoved);
        w.UInt64(_setAside);
        w.Bool(IsNew);
        w.Sized(KnownClusters);
        w.PatchUInt32(0, Crc32C.Of(w.Written[sizeof(uint)..]));
        new ReplaceFileWork(_root, Path, w.Written.ToArray()).Run(_disk);
    }

    /// <summary>A damaged file counts as missing: a candidate takes a new directory id, and a member keeps its identity.</summary>
    private void Load()
    {
        if (!_disk.Exists(Path))
            return;
        using var file = _disk.Open(Path, create: false);
        byte[] bytes = new byte[file.Length];
        var r = new ByteReader(bytes.AsSpan(0, file.Read(0, bytes)));
        uint checksum = r.UInt32();
        if (r.UInt64() != Magic || checksum != Crc32C.Of(bytes.AsSpan(sizeof(uint))))
            return;
        (Directory, Agreement, LastProposal) = (r.UInt64(), r.Sized().ToArray(), r.Int64());
        (_cluster, AdmittedAt, WasDeparting, _isRemoved, _setAside) = (r.UInt64(), r.Int64(), r.Bool(), r.Bool(), r.UInt64());
        if (!r.AtEnd) // the file of release 0.3.0 ends here
            (IsNew, KnownClusters) = (r.Bool(), r.Sized().ToArray());
    }
}
