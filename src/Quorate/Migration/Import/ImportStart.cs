using Quorate.Migration.Files;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;

namespace Quorate.Migration.Import;

/// <summary>
/// Decides at every start whether a member imports ZooKeeper's files, ignores them, or refuses to start (import.md §5). Failures are
/// <see cref="StorageRefusal"/> or <see cref="DiskException"/>.
/// </summary>
internal sealed class ImportStart(IDisk disk, QuorateOptions options, IEventLog eventLog)
{
    private const string Versioned = "version-2";

    private readonly string _data = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.Data));
    private readonly CompatibilityOptions _settings = options.Compatibility;

    /// <summary>Returns why <c>--import</c> cannot be combined with the other settings, or null.</summary>
    public static string? ValidateSettings(QuorateOptions options) =>
        !options.Compatibility.Import ? null
        : options.Compatibility.DataDir.Length == 0 ? "import: ZooKeeper's data directory is unknown. Add --zoo-cfg FILE"
        : Unsupported(options) is { } reason ? "import: ZooKeeper's data " + reason
        : null;

    /// <summary>Completes a sentence about ZooKeeper's data if these options rule out an import; otherwise returns null.</summary>
    public static string? Unsupported(QuorateOptions options) =>
        GroupProtocol.Find(options.Protocol, new AgreementOptions()) is not { Keyed: false } || options.IsRingAlone
            ? $"cannot be imported with the protocol {options.Protocol}. Use raft, zab, multi-paxos, or totem with totem=log"
        : options.Storage == "memory" ? "cannot be imported with storage=memory, where every restart would import it again. Use disk"
        : null;

    /// <summary>Runs before the store is opened. Returns what the member offers to a new cluster, or null if it does not import.</summary>
    public ImportedState? Run(CancellationToken cancellation)
    {
        try
        {
            return IsDue(cancellation) ? new DirectoryImport(disk, options, eventLog, cancellation).Run() : null;
        }
        catch (ZooKeeperFileException failure)
        {
            throw new StorageRefusal("import: " + failure.Message);
        }
    }

    /// <summary>Returns whether a start would import. Writes nothing.</summary>
    public bool IsDue(CancellationToken cancellation)
    {
        var receipt = ImportReceipt.Load(disk, _data);
        bool isVersioned = Path.GetFileName(_data) == Versioned;
        bool hasZooCfg = _settings.DataDir.Length > 0;
        if (receipt is null && !hasZooCfg && !isVersioned && !Directory.Exists(Path.Join(_data, Versioned)))
            return false;
        var (dataDir, dataLogDir) = hasZooCfg ? (_settings.DataDir, _settings.DataLogDir) : (receipt?.DataDir, receipt?.DataLogDir);
        if (FormedIdentity(receipt) is { } identity)
        {
            var chosen = BootstrapRecord.Decode(identity.BootstrapState.Span)?.Import;
            if ((receipt?.State ?? chosen) is { } imported)
            {
                if (dataDir is not null)
                    EnsureUnchanged(dataDir, dataLogDir!, imported, receipt, cancellation);
            }
            else if (_settings.Import && Backups.RestoreDirectory.MemberIn(_data) is null)
                throw new StorageRefusal(
                    $"import: {_data} belongs to a cluster that did not import ZooKeeper's data. To continue with "
                        + "that cluster, remove --import. To import, stop all members, and move their Quorate data directories away"
                );
            return false;
        }
        var level = Enum.Parse<StorageLevel>(options.Storage, ignoreCase: true);
        if (options.Join.Length == 0) // a member that has lost its identity must not be advised to import again
            StoreRoot.RefuseOrphanedJournal(
                disk,
                new()
                {
                    DataDirectory = _data,
                    Self = ReplicaId.None,
                    Level = level,
                }
            );
        if (_settings.Import && !isVersioned)
            return true;
        string? found =
            isVersioned || dataDir is null ? _data
            : ZooKeeperPosition.Exists(dataDir, dataLogDir!) ? dataDir
            : ZooKeeperPosition.Exists(_data, _data) ? _data
            : null;
        if (found is null)
            return false;
        throw new StorageRefusal(
            $"{found} is a ZooKeeper data directory. To continue with its data, stop all ZooKeeper servers, and run "
                + $"`quorate serve --zoo-cfg FILE --import`{(found == _data ? " without --data" : "")} on each. To start empty, "
                + (found == _data ? "choose another directory" : $"move ZooKeeper's {Versioned} directories away")
        );
    }

    /// <summary>Returns the identity of a directory that belongs to a cluster, or null.</summary>
    private IdentityFile? FormedIdentity(ImportReceipt? receipt)
    {
        IdentityFile? other = null;
        foreach (var level in (StorageLevel[])[StorageLevel.Disk, StorageLevel.Mapped])
        {
            if (IdentityFile.Inspect(disk, _data, level) is not { Formed: true } identity)
                continue;
            if (level == Enum.Parse<StorageLevel>(options.Storage, ignoreCase: true))
                return identity;
            other = identity;
        }
        if (other is null || receipt is null)
            return other;
        string name = other.Level.ToString().ToLowerInvariant();
        throw new StorageRefusal(
            $"{_data} was imported with storage={name}, so this member would start without that data. "
                + $"Set storage={name}, or empty the directory and let this member rejoin"
        );
    }

    /// <summary>Refuses ZooKeeper files that have moved past the import. Without a receipt, only their epoch can be compared.</summary>
    private void EnsureUnchanged(
        string dataDir,
        string dataLogDir,
        ImportedState imported,
        ImportReceipt? receipt,
        CancellationToken cancellation
    )
    {
        try
        {
            if (!ZooKeeperPosition.Exists(dataDir, dataLogDir) || ImportReceipt.SignatureOf(dataDir, dataLogDir) == receipt?.Signature)
                return;
            var now = ImageImport.StateOf(ZooKeeperPosition.Read(dataDir, dataLogDir, cancellation), options);
            if (receipt is null ? now.Epoch > imported.HighestEpoch : now.Epoch > imported.Epoch || now.Zxid > imported.Zxid)
                throw new StorageRefusal($"{dataDir}: {imported.DescribeDivergence(now.Epoch, now.Zxid)}");
        }
        catch (ZooKeeperFileException failure)
        {
            throw new StorageRefusal(
                $"ZooKeeper's files may have changed since the import, and cannot be read. If ZooKeeper has not run "
                    + $"since then, move its {Versioned} directories away. {failure.Message}"
            );
        }
    }
}
