namespace Quorate.Client;

/// <summary>
/// Remembers the rows for which a client has just had to queue at the members. Its next transaction on such a row reserves it before the
/// first read, because an attempt without a reservation would be refused (transactions.md §6).
/// </summary>
internal sealed class HotRows(TimeProvider time)
{
    private const int MaxRows = 1_024;

    private readonly Lock _gate = new();
    private readonly Dictionary<RowName, (long Until, bool IsHot, KeptReservation? Kept)> _rows = [];
    private long _lastUntil;

    public bool IsEmpty => Volatile.Read(ref _lastUntil) is var until && (until == 0 || until <= time.GetTimestamp());

    /// <summary>Marks a row for one second, unless it is excluded.</summary>
    public void Add(RowName row, KeptReservation? kept) => Set(row, isHot: true, kept);

    /// <summary>Keeps a row unmarked for one second, because a transaction has reserved it and then not written it.</summary>
    public void Exclude(RowName row) => Set(row, isHot: false, kept: null);

    /// <summary>Removes the mark of a row, and returns whether it had one.</summary>
    /// <param name="isPrompt">Whether the transaction that marked the row has only just committed.</param>
    public bool TryTake(RowName row, out bool isPrompt, out KeptReservation? kept)
    {
        lock (_gate)
        {
            bool isHot = _rows.TryGetValue(row, out var mark) && mark.IsHot && _rows.Remove(row) && mark.Until > time.GetTimestamp();
            isPrompt = isHot && time.GetElapsedTime(mark.Until - time.TimestampFrequency) <= KeptReservation.MaxPause;
            kept = mark.Kept;
            return isHot;
        }
    }

    private void Set(RowName row, bool isHot, KeptReservation? kept)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            if (_rows.Count == MaxRows || _lastUntil <= now)
                _rows.Clear();
            if (_rows.TryGetValue(row, out var mark) && !mark.IsHot && mark.Until > now)
                return;
            Volatile.Write(ref _lastUntil, now + time.TimestampFrequency);
            _rows[row] = (_lastUntil, isHot, kept);
        }
    }
}
