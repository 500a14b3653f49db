using Quorate.Runtime;
using Quorate.Runtime.Fencing;
using Quorate.Wire;

namespace Quorate.Typed.Backup;

/// <summary>
/// This member's part in one attempt of a backup (backup.md §2): the hold, the frozen replicas, and the request that waits for their
/// read indexes.
/// </summary>
internal sealed class BackupCut(Member member, PartitionReads reads)
{
    private readonly List<PartitionCopy> _copies = [];
    private readonly Queue<Target> _targets = new();
    private long _hold;
    private long _drainUntil;
    private long _deadline;
    private bool _hasMoreWork;

    private sealed class Target(int number, Partition? partition)
    {
        public int Number => number;
        public Partition? Partition => partition;
        public bool IsRequested { get; set; }
        public bool IsCurrent { get; set; }
    }

    /// <summary>Gets the request in progress, or null if there is none.</summary>
    public BackupFrame? Pending { get; private set; }

    /// <summary>Gets the fields of the response to that request.</summary>
    public ByteWriter Response { get; } = new();

    /// <summary>Gets the copy whose response to a read is incomplete, or null if there is none.</summary>
    public PartitionCopy? Responding => _copies.Find(static copy => copy.LackingBytes > 0);

    public long NextWake =>
        Pending is null ? Instant.Never
        : _hasMoreWork ? 0
        : _drainUntil != 0 ? _drainUntil
        : _deadline;

    public long Bytes
    {
        get
        {
            long bytes = 0;
            foreach (var copy in _copies)
                bytes += copy.BytesAt(member);
            return bytes;
        }
    }

    private IEnumerable<GroupRow> Groups => (member.Groups?.Catalog.Groups ?? []).Where(static g => g.State == GroupState.Listed);

    public void FreezeRoot(int holdMillis)
    {
        Clear();
        if (Groups.Any(static group => group.Partitions.Count > 0))
        {
            _hold = member.Hold.Begin(holdMillis);
            _drainUntil = member.Now.Micros + holdMillis * Instant.MicrosPerMilli / 2; // a stalled member never acknowledges
        }
        Begin(BackupFrame.FreezeRoot, [0]);
    }

    /// <summary>Starts a request that needs a read index in each of the partitions.</summary>
    public void Begin(BackupFrame request, ReadOnlySpan<int> partitions)
    {
        Pending = request;
        _deadline = member.Now.Micros + BackupWire.SyncMillis * Instant.MicrosPerMilli;
        Response.Clear();
        foreach (int number in partitions)
            _targets.Enqueue(new Target(number, member.FindPartition(number)));
        if (_drainUntil == 0)
            RequestReadIndexes();
    }

    /// <summary>Continues the pending request, which is complete when <see cref="Pending"/> becomes null.</summary>
    /// <returns>The reason why the request has failed, or <see langword="null"/>.</returns>
    public string? Poll(Instant now)
    {
        _hasMoreWork = false;
        if (_drainUntil != 0)
        {
            if (now.Micros < _drainUntil && !member.Hold.IsDrained(_hold))
                return null;
            _drainUntil = 0;
            RequestReadIndexes();
        }
        for (long bytes = 0; _targets.TryPeek(out var next); _targets.Dequeue())
        {
            if (next is not { IsRequested: true, Partition: { Failure: null, Sessions.Serving: true } partition })
                return $"it does not serve partition {next.Number}";
            if (now.Micros >= _deadline)
                return $"the leader of partition {next.Number} did not respond in time";
            _hasMoreWork = bytes >= PartitionCopy.ResponseBytes;
            if (!next.IsCurrent || partition.Sessions.IsApplying || _hasMoreWork)
                return null;
            if (Pending != BackupFrame.Confirm)
                bytes += Freeze(partition).BytesAt(member);
        }
        if (Pending == BackupFrame.FreezeRoot)
            WriteCatalog();
        if (Pending == BackupFrame.Confirm)
            Confirm();
        Pending = null;
        return null;
    }

    /// <summary>Appends the next slices of a frozen partition. Returns false if the partition is not frozen any longer.</summary>
    public bool TryRead(int partition, ByteWriter response)
    {
        if (Find(partition) is not { IsLost: false } copy)
            return false;
        if (copy.Read(response))
            _copies.Remove(copy);
        return true;
    }

    /// <summary>Releases the hold and all frozen replicas.</summary>
    public void Clear()
    {
        member.Hold.Release(_hold);
        foreach (var copy in _copies)
            copy.Abandon();
        _copies.Clear();
        _targets.Clear();
        Pending = null;
        _drainUntil = 0;
    }

    private PartitionCopy? Find(int partition) => _copies.Find(copy => copy.Number == partition);

    private void RequestReadIndexes()
    {
        foreach (var target in _targets)
        {
            target.IsRequested = reads.TryBegin(member.Now, target.Partition, _ => target.IsCurrent = true);
            Mutants.Run(Mutant.BackupFreezesStaleReplica, () => target.IsCurrent = true);
        }
    }

    private PartitionCopy Freeze(Partition partition)
    {
        if (Find(partition.Number) is { } earlier)
        {
            earlier.Abandon();
            _copies.Remove(earlier);
        }
        _copies.Add(new PartitionCopy(partition, member.Rules.InUse, Response));
        return _copies[^1];
    }

    private void Confirm()
    {
        bool isConsistent = Find(0) is { HasAllDecisions: true };
        Mutants.Swap(Mutant.BackupTrustsHold, ref isConsistent, true);
        Response.Bool(isConsistent);
        member.Hold.Release(_hold);
    }

    /// <summary>Lists what the backup must contain. It runs in the turn that froze the root, so the catalog is the frozen one.</summary>
    private void WriteCatalog()
    {
        var partitions = Groups
            .SelectMany(static g => g.Partitions.Where(static p => p.State == GroupState.Listed).Select(p => (p.Number, g.Name)))
            .ToList();
        Response.Int32(partitions.Count);
        foreach (var (number, group) in partitions)
        {
            Response.Int32(number);
            Response.Text(group);
        }
        var gossip = Groups.Where(static group => group.Protocol == GroupRow.Gossip).ToList();
        Response.Int32(gossip.Count);
        foreach (var group in gossip)
        {
            Response.Text(group.Name);
            Response.UInt32(group.Epoch);
        }
        if (partitions.Count == 0)
            member.Hold.Release(_hold);
    }
}
