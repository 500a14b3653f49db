using System.Diagnostics;
using Quorate.Doors;
using Quorate.Hosting;
using Quorate.Migration.Files;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Memory;
using Quorate.Storage;

namespace Quorate.Migration.Import;

/// <summary>Converts the files of a stopped ZooKeeper server for an unformed member, and logs progress (import.md §2).</summary>
internal sealed class DirectoryImport(IDisk disk, QuorateOptions options, IEventLog eventLog, CancellationToken cancellation)
{
    private const int ProgressMillis = 1000;

    /// <summary>The size of the data from which the image's memory is released at once, before the tree is loaded.</summary>
    private const long LargeBytes = 32 * MemoryLimits.Mebibyte;

    private readonly string _data = Path.GetFullPath(options.Data);
    private readonly CompatibilityOptions _settings = options.Compatibility;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private long _loggedAt;
    private long _memoryBytes;

    private ServerLine? OwnLine => _settings.Servers.FirstOrDefault(line => line.Id == _settings.ServerId);

    public ImportedState Run()
    {
        EnsureStopped();
        var marker = UnfinishedMarker.OfImport(_data);
        marker.Set(disk);
        try
        {
            var state = Import();
            marker.Clear(disk);
            return state;
        }
        catch
        {
            marker.Undo(disk);
            throw;
        }
    }

    private ImportedState Import()
    {
        var dataDir = _settings.DataDir;
        var dataLogDir = _settings.DataLogDir;
        using var held = LockAndClean();
        ulong signature = ImportReceipt.SignatureOf(dataDir, dataLogDir);
        var state =
            !ZooKeeperPosition.Exists(dataDir, dataLogDir) ? WithoutData()
            : OwnLine is { IsObserver: true } ? ImageImport.StateOf(ZooKeeperPosition.Read(dataDir, dataLogDir, cancellation), options)
            : ConvertWithinMemory();
        if (ImportReceipt.SignatureOf(dataDir, dataLogDir) != signature)
            throw new StorageRefusal($"import: the files in {dataDir} changed during the import. Stop ZooKeeper, and start again");
        new ImportReceipt(dataDir, dataLogDir, signature, state).Save(disk, _data);
        if (_memoryBytes > LargeBytes)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return state;
    }

    /// <summary>
    /// Checks the election port. The member checks its own ports, but they may be overridden, and only a leader listens on the quorum port.
    /// </summary>
    private void EnsureStopped()
    {
        if (OwnLine is not { ElectionPort: > 0 } line)
            return;
        string host = options.Peer.Length > 0 ? Address.Parse(options.Peer, out _)!.Value.Host : line.Host;
        if (Listening.Validate("import", new Address(host, line.ElectionPort)) is { } reason)
            throw new StorageRefusal($"{reason}. This is ZooKeeper's election port: stop all ZooKeeper servers before the import");
    }

    /// <summary>Takes the store's lock, and deletes earlier seeds. That of an accepted offer stays: the cluster may have formed.</summary>
    private IDisposable LockAndClean()
    {
        var level = Enum.Parse<StorageLevel>(options.Storage, ignoreCase: true);
        string root = StorePaths.Root(
            new StorageOptions
            {
                DataDirectory = _data,
                Self = ReplicaId.None,
                Level = level,
            }
        );
        disk.CreateDirectory(root);
        var held = disk.Lock(root);
        try
        {
            var identity = IdentityFile.Inspect(disk, _data, level);
            var offer = identity is null ? null : BootstrapRecord.Decode(identity.BootstrapState.Span);
            ImportSeed.DeleteAll(disk, _data, except: offer?.Import);
            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    private ImportedState WithoutData()
    {
        int voters = options.ParseMembers().Count - _settings.Servers.Count(static line => line.IsObserver);
        if (voters == 1 && OwnLine is not { IsObserver: true })
            throw new StorageRefusal(
                $"import: {_settings.DataDir} contains no ZooKeeper data. Check dataDir and dataLogDir, or remove "
                    + "--import to start empty"
            );
        Log(Severity.Info, $"{_settings.DataDir} contains no ZooKeeper data, so this member will receive the data of the others");
        return ImportedState.Empty;
    }

    private ImportedState ConvertWithinMemory()
    {
        try
        {
            return Convert();
        }
        catch (OutOfMemoryException)
        {
            throw new StorageRefusal("import: " + Hosting.HeapLimit.ExceededBy($"the data in {_settings.DataDir}"));
        }
    }

    private ImportedState Convert()
    {
        Log(Severity.Info, $"importing ZooKeeper's data from {_settings.DataDir}");
        var image = ZooKeeperImage.Read(
            _settings.DataDir,
            _settings.DataLogDir,
            read => Report($"reading {read.File}: {MemoryLimits.Text(read.Bytes)} of {MemoryLimits.Text(read.TotalBytes)}"),
            cancellation
        );
        foreach (string warning in image.Warnings.Concat(ImageProblems.UnsatisfiableAcls(image, options)))
            Log(Severity.Warning, warning);
        var import = new ImageImport(image, options);
        if (import.Refusals() is { Count: > 0 } refusals)
            throw new StorageRefusal($"import: the data in {_settings.DataDir} cannot be imported. {string.Join(' ', refusals)}");
        var state = import.Write(disk, _data, nodes => Report($"converted {nodes} of {image.NodeCount} nodes"));
        _memoryBytes = import.MemoryBytes;
        Log(
            Severity.Info,
            $"converted {image.NodeCount} nodes and {image.Sessions.Count} sessions ({state}) in {_clock.ElapsedMilliseconds} ms"
        );
        return state;
    }

    private void Report(string progress)
    {
        cancellation.ThrowIfCancellationRequested();
        if (_clock.ElapsedMilliseconds - _loggedAt >= ProgressMillis)
            Log(Severity.Info, progress);
    }

    private void Log(Severity level, string text)
    {
        _loggedAt = _clock.ElapsedMilliseconds;
        eventLog.Log(LogEvent.Import, level, text);
    }
}
