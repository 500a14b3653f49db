namespace Quorate.Storage;

/// <summary>
/// Validates a core's write before any of it is gathered. An invalid write closes only its own partition (partitions.md §5), and leaves the
/// shared batch untouched.
/// </summary>
internal static class WriteChecks
{
    /// <summary>Throws <see cref="InvariantException"/> if the write is invalid.</summary>
    /// <param name="map">The log that the write changes: the main log, or the record log.</param>
    public static void Validate(in OutboxAction persist, ReadOnlySpan<Entry> entries, LogMap map, bool baseLost, int maxEntryBytes)
    {
        long first = persist.First;
        switch (persist.Persist)
        {
            case PersistKind.Append:
                Invariant.That(first <= map.Last + 1 && first > map.BeginIndex, "AnAppendJoinsTheLog");
                break;
            case PersistKind.Put:
                Invariant.That(first <= map.Last + 1 && first > map.BeginIndex, "APutLeavesNoHole");
                break;
            case PersistKind.Stamp:
                Invariant.That(first > map.BeginIndex && persist.Last <= map.Last && first <= persist.Last, "AStampNamesEntriesOfTheLog");
                break;
            case PersistKind.Switch when !persist.Snapshot.IsNone:
                // If the state is lost, any intact snapshot is better, but the log must then be emptied.
                Invariant.That(persist.Snapshot.Index >= map.BeginIndex || (baseLost && !persist.KeepTail), "TheBeginOfALogNeverFalls");
                break;
            case PersistKind.LogBegin:
                Invariant.That(first >= map.BeginIndex, "TheBeginOfALogNeverFalls");
                break;
            case PersistKind.Record:
                Invariant.That(first == map.Last + 1, "RecordsHaveNoGap", $"{first} behind {map.Last}");
                break;
            case PersistKind.RecordsFrom:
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
            Invariant.That(entry.Payload.Length <= maxEntryBytes, "AnEntryIsWithinMaxEntryBytes");
    }
}
