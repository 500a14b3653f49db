using Quorate.Storage;

namespace Quorate.Runtime.Groups;

/// <summary>A partition that is inactive at this member until the member restarts. Its stored data is kept.</summary>
/// <param name="Epoch">An epoch above every version that this replica can have issued.</param>
internal sealed record ClosedPartition(int Number, string Reason, uint Epoch)
{
    private const int BriefChars = 160;

    /// <summary>Gets the shortened reason that is sent to peers. This member's log has the full text.</summary>
    public string Brief => Reason.Length <= BriefChars ? Reason : Reason[..BriefChars] + "...";
}

/// <summary>
/// Closes a failed partition so that it cannot affect the others (partitions.md §5). Its <see cref="Bulkhead"/> catches the exception; this
/// part detaches it from shared resources and reports it.
/// </summary>
internal sealed partial class GroupHost
{
    private readonly SortedDictionary<int, ClosedPartition> _closed = [];

    public IReadOnlyCollection<ClosedPartition> Closed => _closed.Values;

    public ClosedPartition? FindClosed(int partition) => _closed.GetValueOrDefault(partition);

    /// <summary>Returns why a member's replica is closed, or <see langword="null"/> if it is open or the member is unreachable.</summary>
    public string? CloseReasonOf(ReplicaId at, int partition)
    {
        if (at == _member.Options.Self)
            return FindClosed(partition)?.Brief;
        if (!_member.Mesh.IsUp(at) || _member.Facts.Of(at) is not { Closed.Length: > 0 } fact)
            return null;
        return fact.Closed.Where(c => c.Partition == partition).Select(static c => c.Why).FirstOrDefault();
    }

    private void CloseBroken()
    {
        bool hasBroken = false;
        foreach (var active in _open.Active)
            hasBroken |= active.Failure is not null;
        for (int i = All.Count - 1; hasBroken && i >= 0; i--)
            if (All[i] is { Bulkhead: { Failure: not null } bulkhead } partition)
                Close(partition, bulkhead);
    }

    private void Close(Partition partition, Bulkhead bulkhead)
    {
        _open.Remove(partition);
        DisconnectClients(partition);
        _stores.StoreOf(partition.Number).Snapshots.Abandon(partition.Number);
        var assignment = FindAssignment(partition.Number)!;
        Close(assignment, bulkhead.Failure!, EpochAbove(partition, assignment.Epoch), bulkhead);
    }

    /// <summary>Records and reports a closed partition. There is no bulkhead if its stored data is unusable.</summary>
    private void Close(ReplicaAssignment assignment, string reason, uint epoch, Bulkhead? bulkhead)
    {
        _closed[assignment.Partition] = new ClosedPartition(assignment.Partition, reason, epoch);
        string next = bulkhead is null ? "" : ". Restart this member to reopen the partition from its stored data";
        _io.Notes.Log(
            LogEvent.PartitionClosed,
            Severity.Error,
            $"group {assignment.Group}, partition {assignment.Partition}: {reason}. The partition is closed at this member; other "
                + $"partitions keep serving{next}"
        );
        if (bulkhead is not null)
            _io.Notes.Log(LogEvent.PartitionClosed, Severity.Debug, bulkhead.FailureDetails);
        AnnounceClosed();
    }

    private void AnnounceClosed() => _member.Facts.Announce(_closed.Values.Select(static c => (c.Number, c.Brief)));

    /// <summary>Closes a partition whose records are unreadable. Each entry is assumed to have raised the epoch by one.</summary>
    private void CloseUnread(ReplicaAssignment assignment, string reason, Bulkhead? bulkhead)
    {
        string own = $"partition {assignment.Partition}: ";
        if (reason.StartsWith(own, StringComparison.Ordinal))
            reason = reason[own.Length..]; // the log line adds this prefix itself
        var log = _stores.StoreOf(assignment.Partition).Journal.Find(assignment.Partition);
        ulong above = assignment.Epoch + (log?.Promise.Term ?? 0) + (ulong)(log?.Map.Last ?? 0) + 1;
        Close(assignment, reason, (uint)Math.Min(above, uint.MaxValue / 2), bulkhead);
    }

    /// <summary>Disconnects the partition's clients without relying on its state, which may be corrupt.</summary>
    private void DisconnectClients(Partition partition)
    {
        try
        {
            partition.Sessions.Stop();
        }
        catch (Exception again) when (partition.Bulkhead!.TryContain(again))
        {
            // Remaining clients are no longer read, and disconnect when their pings time out.
            _io.Notes.Log(LogEvent.PartitionClosed, Severity.Debug, again.ToString());
        }
    }
}
