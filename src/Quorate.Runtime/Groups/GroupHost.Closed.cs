using Quorate.Storage;

namespace Quorate.Runtime.Groups;

/// <summary>A partition that does nothing at this member until the member starts again. Its records stay where they are.</summary>
/// <param name="Number">Its number.</param>
/// <param name="Why">What an operator reads: the broken rule, or what is damaged.</param>
/// <param name="Epoch">Above every version that this replica can have given out.</param>
internal sealed record ClosedPartition(int Number, string Why, uint Epoch)
{
    private const int BriefChars = 160;

    /// <summary>For others to show; this member's log has all of it.</summary>
    public string Brief => Why.Length <= BriefChars ? Why : Why[..BriefChars] + "...";
}

/// <summary>
/// One bad partition hurts no other one (partitions.md §5). What is thrown in it stays in its <see cref="Bulkhead"/>; here it is taken out
/// of all that the partitions share, and named.
/// </summary>
internal sealed partial class GroupHost
{
    private readonly SortedDictionary<int, ClosedPartition> _closed = [];

    /// <summary>Those that this member holds and does not serve, by number.</summary>
    public IReadOnlyCollection<ClosedPartition> Closed => _closed.Values;

    public ClosedPartition? FindClosed(int partition) => _closed.GetValueOrDefault(partition);

    /// <summary>Why a replica of another member, or of this one, is closed; null: it is not, or the member is away.</summary>
    public string? WhyClosed(ReplicaId at, int partition)
    {
        if (at == _member.Options.Self) return FindClosed(partition)?.Brief;
        if (!_member.Mesh.IsUp(at) || _member.Facts.Of(at) is not { Closed.Length: > 0 } fact) return null;
        return fact.Closed.Where(c => c.Partition == partition).Select(static c => c.Why).FirstOrDefault();
    }

    private void CloseBroken()
    {
        for (int i = _all.Count - 1; i >= 0; i--)
            if (_all[i] is { Bulkhead: { Broken: not null } bulkhead } partition) Close(partition, bulkhead);
    }

    private void Close(Partition partition, Bulkhead bulkhead)
    {
        _partitions.Remove(partition.Number);
        _all.Remove(partition);
        HangUp(partition);
        _levels.StoreOf(partition.Number).Snapshots.Abandon(partition.Number);
        var seat = FindSeat(partition.Number)!;
        Close(seat, bulkhead.Broken!, EpochAbove(partition, seat.Epoch), bulkhead);
    }

    /// <param name="seat">Which.</param>
    /// <param name="why">For the operator.</param>
    /// <param name="epoch">Above all that it can have given out.</param>
    /// <param name="bulkhead">What broke in it; null where its records cannot be used.</param>
    private void Close(Seat seat, string why, uint epoch, Bulkhead? bulkhead)
    {
        _closed[seat.Partition] = new ClosedPartition(seat.Partition, why, epoch);
        string next = bulkhead is null ? "" : ". Restart this member to reopen the partition from its stored data";
        _doors.Notes.Note(NoteKind.PartitionClosed, 3,
            $"group {seat.Group}, partition {seat.Partition}: {why}. The partition is closed at this member; other partitions keep "
                + $"serving{next}");
        if (bulkhead is not null) _doors.Notes.Note(NoteKind.PartitionClosed, 0, bulkhead.Whole);
        TellClosed();
    }

    private void TellClosed() => _member.Facts.Say(_closed.Values.Select(static c => (c.Number, c.Brief)));

    /// <summary>Of records that cannot be used nobody knows what they say: each entry may have raised the epoch by one.</summary>
    private void CloseUnread(Seat seat, string why, Bulkhead? bulkhead)
    {
        string own = $"partition {seat.Partition}: ";
        if (why.StartsWith(own, StringComparison.Ordinal)) why = why[own.Length..]; // it is said in front of it
        var log = _levels.StoreOf(seat.Partition).Journal.Find(seat.Partition);
        ulong above = seat.Epoch + (log?.Promise.Term ?? 0) + (ulong)(log?.Map.Last ?? 0) + 1;
        Close(seat, why, (uint)Math.Min(above, uint.MaxValue / 2), bulkhead);
    }

    /// <summary>Its state may be anything by now, and to hang up must not need it.</summary>
    private void HangUp(Partition partition)
    {
        try
        {
            partition.Sessions.Stop();
        }
        catch (Exception again) when (partition.Bulkhead!.Holds(again))
        {
            // Whoever is still connected is not read any more, and leaves when its pings are not answered.
            _doors.Notes.Note(NoteKind.PartitionClosed, 0, again.ToString());
        }
    }
}
