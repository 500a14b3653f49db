namespace Quorate.Storage;

/// <summary>
/// Validates a core's write before any of it is gathered. An invalid write closes only its own partition (partitions.md §5), and leaves the
/// shared batch untouched.
/// </summary>
internal sealed partial class PartitionLog
{
    private void Check(in OutboxAction persist, ReadOnlySpan<Entry> entries)
    {
        long first = persist.First;
        switch (persist.Persist)
        {
            case PersistKind.Append:
                Invariant.That(first <= Map.Last + 1 && first > Map.BeginIndex, "AnAppendJoinsTheLog");
                break;
            case PersistKind.Put:
                Invariant.That(first <= Map.Last + 1 && first > Map.BeginIndex, "APutLeavesNoHole");
                break;
            case PersistKind.Stamp:
                Invariant.That(first > Map.BeginIndex && persist.Last <= Map.Last && first <= persist.Last, "AStampNamesEntriesOfTheLog");
                break;
            case PersistKind.Switch when !persist.Snapshot.IsNone:
                // If the state is lost, any intact snapshot is better, but the log must then be emptied.
                Invariant.That(persist.Snapshot.Index >= Map.BeginIndex || (BaseLost && !persist.KeepTail), "TheBeginOfALogNeverFalls");
                break;
            case PersistKind.LogBegin:
                Invariant.That(first >= Map.BeginIndex, "TheBeginOfALogNeverFalls");
                break;
            case PersistKind.Record:
                long last = _journal.Partition(Number | RecordsBit).Map.Last;
                Invariant.That(first == last + 1, "RecordsHaveNoGap", $"{first} behind {last}");
                break;
            case PersistKind.RecordsFrom:
                var map = _journal.Partition(Number | RecordsBit).Map;
                Invariant.That(
                    first > map.BeginIndex && first <= map.Last + 1,
                    "RecordsGoInOrder",
                    $"from {first}, of {map.First} to {map.Last}"
                );
                break;
            default:
                Invariant.That(
                    persist.Persist is PersistKind.Promise or PersistKind.Stage or PersistKind.Cut or PersistKind.Switch,
                    "ACorePersistsWhatJournalsKnow",
                    $"kind {persist.Persist}"
                );
                break;
        }
        foreach (ref readonly var entry in entries)
            Invariant.That(entry.Payload.Length <= _journal.Options.MaxEntryBytes, "AnEntryIsWithinMaxEntryBytes");
    }
}
