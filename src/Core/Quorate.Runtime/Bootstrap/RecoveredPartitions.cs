using Quorate.Storage;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Makes a stopped member the only voter of partitions that have lost their quorum, in its own store (partitions.md §4.7). The rest of
/// the cluster keeps running. Each partition gets a promise above every term, and then a snapshot far beyond every log, which
/// becomes the beginning of its log. If this is interrupted, each partition is either recovered or still waits for it.
/// </summary>
internal sealed class RecoveredPartitions : IDisposable
{
    /// <summary>Other replicas may have applied entries that this copy lacks. The gap makes them install its state instead.</summary>
    private const long IndexJump = 1L << 30;

    private readonly MemberStore _store;
    private readonly OfflineSnapshots _snapshots = new();
    private readonly List<(int Partition, Ticket Ticket)> _promises = [];
    private bool _closing;

    /// <summary>Starts the recovery. Throws <see cref="StorageRefusal"/> or <see cref="DiskException"/> if it cannot.</summary>
    /// <param name="survivor">The member. The caller holds its directory.</param>
    /// <param name="partitions">Partitions that <see cref="LostQuorum"/> allows.</param>
    /// <param name="above">Every new token of these partitions is greater than this.</param>
    /// <param name="maxLeaseMillis">The minimum time for which these partitions refuse clients.</param>
    public RecoveredPartitions(
        Survivor survivor,
        IEnumerable<SurvivingPartition> partitions,
        long above,
        IDisk disk,
        IRandomSource source,
        IEventLog eventLog,
        int maxLeaseMillis = 0
    )
    {
        _store = MemberStore.OpenHeld(disk, survivor.Storage, source, eventLog);
        foreach (var (group, row, copy) in partitions)
        {
            var configuration = NewCluster.WithOnlyVoter(copy!.Latest, survivor.Self, copy.Owner.Directory);
            ulong term = copy.Recover(configuration, RecoveryEpochs.OfPartition(group, row, above), randomOffset: 0, maxLeaseMillis);
            long index = copy.Sessions.AppliedIndex + IndexJump;
            copy.Sessions.EndInstall(new SnapshotIdentity(index, copy.Sessions.AppliedTerm, 0), new ConfigurationAt(index, configuration));
            _promises.Add((row.Number, _snapshots.Add(copy, _store, term)));
        }
    }

    /// <summary>Returns true when everything is durable. Throws <see cref="DiskException"/> if it cannot be written.</summary>
    public bool Poll(Instant now)
    {
        _store.Poll(now);
        if (_store.Failed is { } failed)
            throw failed;
        // Without its promise a recovered partition could elect a leader in a term that a lost member has used.
        if (_promises.Exists(p => _store.Journal.Partition(p.Partition).Durable < p.Ticket) || !_snapshots.Poll())
            return false;
        if (!_closing)
            _store.BeginClose();
        _closing = true;
        return _store.IsClosed;
    }

    public void Dispose() => _store.Dispose();
}
