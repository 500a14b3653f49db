using System.Collections.Concurrent;
using Quorate.Backups;
using Quorate.Hosting;
using Quorate.Transport.Sockets;

namespace Quorate.Recovery;

/// <summary>Finds the highest epoch and the position of a backup, for a recovery (joining.md §8). Thread-safe.</summary>
internal sealed class BackupInspector(QuorateOptions options)
{
    private readonly ConcurrentDictionary<string, Task<RecoveryReply>?> _reading = [];

    /// <summary>Starts reading a listed backup, which may take long, or returns the result.</summary>
    public RecoveryReply Inspect(string path)
    {
        var reading = _reading.GetOrAdd(path, file => WorkerThreads.Shared.TryRun(() => Read(file)));
        if (reading is { IsCompleted: false })
            return new(IsPending: true);
        _reading.TryRemove(path, out _);
        try
        {
            return reading?.GetAwaiter().GetResult() ?? new(IsPending: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return new(Warnings: [$"the tokens in {path} are unknown: {failure.Message}"]);
        }
    }

    /// <summary>The catalog in the root has an upper bound for every partition.</summary>
    private RecoveryReply Read(string path)
    {
        if (!Array.Exists(InstanceDiscovery.BackupsOf(options), backup => backup.Path == path))
            throw new FileNotFoundException("it is not in backupDirectory");
        using var file = File.OpenRead(path);
        var loader = new BackupLoader(file);
        uint epoch = loader
            .Groups.SelectMany(static g => g.Partitions.Select(g.LastEpochOf))
            .Append(loader.Root.Sessions.Table.Epoch)
            .Max();
        return new(Epoch: epoch, Position: loader.Root.Sessions.AppliedIndex);
    }
}
