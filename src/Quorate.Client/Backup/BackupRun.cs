using System.Diagnostics;

namespace Quorate.Client;

/// <summary>Takes one backup, and starts it again after failures for as long as that can help (backup.md §6).</summary>
internal sealed class BackupRun(QuorateClientOptions options, IEnumerable<string> servers, Stream destination)
{
    private const int MaxRewinds = 5;
    private const int RetryMillis = 500;

    /// <summary>How long a partition may be unavailable, in session timeouts.</summary>
    private const int OutageTimeouts = 3;

    private readonly HashSet<string> _servers = [.. servers];
    private readonly long? _start = destination.CanSeek && destination.Position == destination.Length ? destination.Position : null;
    private bool _hasConnected;
    private int _rewinds;

    /// <summary>Gets the step that makes the output final, after which the backup is reported. Without it, nothing is reported.</summary>
    public Action? Commit { get; init; }

    /// <summary>Gets the id of the only cluster that may be read, or null for any.</summary>
    public ulong? RequiredCluster { get; init; }

    /// <summary>Gets the partitions that are left out if no member serves them.</summary>
    public int[] OptionalPartitions { get; init; } = [];

    public async Task<QuorateBackupResult> RunAsync(IProgress<QuorateBackupProgress>? progress, CancellationToken cancellationToken)
    {
        var outage = Stopwatch.StartNew();
        while (true)
        {
            var writer = new BackupWriter(destination);
            try
            {
                return await AttemptAsync(writer, progress, cancellationToken).ConfigureAwait(false);
            }
            catch (QuorateUnavailableException failure) when (writer.BytesWritten == 0)
            {
                if (outage.Elapsed > options.SessionTimeout * (_hasConnected ? OutageTimeouts : 1))
                    throw Failed(failure, "Check the addresses and the status of the cluster.");
            }
            catch (QuorateUnavailableException failure)
            {
                if (_start is not { } start || ++_rewinds > MaxRewinds)
                    throw Failed(failure, "Discard the output, and try again.");
                destination.SetLength(start);
                destination.Position = start;
                outage.Restart();
            }
            await Task.Delay(RetryMillis, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<QuorateBackupResult> AttemptAsync(
        BackupWriter writer,
        IProgress<QuorateBackupProgress>? progress,
        CancellationToken cancellationToken
    )
    {
        var links = new BackupLinks(options);
        await using (links.ConfigureAwait(false))
        {
            await links.OpenAsync(_servers, cancellationToken).ConfigureAwait(false);
            if (RequiredCluster is { } required && links.All[0].ClusterId != required)
                throw new QuorateException($"{links.All[0].Address} no longer belongs to cluster {Wire.ClusterIds.Format(required)}.");
            _hasConnected = true;
            _servers.UnionWith(links.All.Select(static link => link.Address)); // the only configured member may be the one that fails
            var started = DateTimeOffset.UtcNow;
            var clock = Stopwatch.StartNew();
            var plan = await BackupPlan.FreezeAsync(links, OptionalPartitions, cancellationToken).ConfigureAwait(false);
            // An earlier download may have failed because the data changed faster than it was read.
            var download = new BackupDownload(links, plan, writer, progress) { IsPaced = _rewinds == 0 };
            var result = await download.RunAsync(started, cancellationToken).ConfigureAwait(false);
            if (Commit is null)
                return result;
            Commit();
            await links.ReportCompleteAsync(clock.Elapsed).ConfigureAwait(false);
            return result;
        }
    }

    private static QuorateUnavailableException Failed(Exception cause, string advice) =>
        new($"The backup failed: {cause.Message}. {advice}", cause);
}
