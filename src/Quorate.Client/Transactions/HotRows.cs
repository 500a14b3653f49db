namespace Quorate.Client;

/// <summary>
/// Remembers the rows for which a client has just had to queue at the members. Its next transaction on such a row reserves it before the
/// first read, because an attempt without a reservation would be refused (transactions.md §6).
/// </summary>
internal sealed class HotRows(TimeProvider time)
{
    private const int MaxRows = 1_024;

    private readonly Lock _gate = new();
    private readonly Dictionary<RowName, (long Until, HotMark? Mark)> _rows = [];
    private long _lastUntil;

    public bool IsEmpty => Volatile.Read(ref _lastUntil) is var until && (until == 0 || until <= time.GetTimestamp());

    /// <summary>Marks a row for one second, unless it is excluded.</summary>
    public void Add(RowName row, HotMark mark) => Set(row, mark);

    /// <summary>Keeps a row unmarked for one second, because a transaction has reserved it and then not written it.</summary>
    public void Exclude(RowName row) => Set(row, mark: null);

    /// <summary>Removes the mark of a row, and begins a turn on it. Returns null if the row is not hot.</summary>
    public HotTurn? TryTake(RowName row)
    {
        lock (_gate)
        {
            if (_rows.GetValueOrDefault(row) is not (var until, { } mark))
                return null;
            _rows.Remove(row);
            bool isPrompt = time.GetElapsedTime(until - time.TimestampFrequency) <= KeptReservation.MaxPause;
            return until > time.GetTimestamp() ? new(row, mark, isPrompt) : null;
        }
    }

    private void Set(RowName row, HotMark? mark)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            if (_rows.Count == MaxRows || _lastUntil <= now)
                _rows.Clear();
            if (_rows.TryGetValue(row, out var earlier) && earlier.Mark is null && earlier.Until > now)
                return;
            Volatile.Write(ref _lastUntil, now + time.TimestampFrequency);
            _rows[row] = (_lastUntil, mark);
        }
    }
}
