using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Collects the rows that a transaction reserves under one ticket, and chooses their modes (transactions.md §6).</summary>
internal sealed class ReservedRows
{
    private readonly Dictionary<RowName, (TransactedRow Row, ReservationMode Mode)> _rows = [];

    public IEnumerable<RowName> Names => _rows.Keys;

    /// <summary>Gets or sets whether written rows are no longer shared. The locks of other writers can keep blocking a shared row.</summary>
    public bool AreWritesExclusive { get; set; }

    /// <summary>Adds a row of a failed attempt. It becomes exclusive if an earlier attempt has used it differently.</summary>
    public void Add(RowName name, TransactedRow row)
    {
        if (row.UsedBy is null)
            return;
        var mode = ModeOf(row);
        if (_rows.TryGetValue(name, out var earlier))
            _rows[name] = (earlier.Row, mode == earlier.Mode ? mode : ReservationMode.Exclusive);
        else if (_rows.Count < TransactionLog.MaxReservedRows)
            _rows.Add(name, (row, mode));
    }

    public void Clear() => _rows.Clear();

    public List<TransactionShare> ToShares()
    {
        var shares = new List<TransactionShare>();
        foreach (var (row, mode) in _rows.Values)
            TransactionShare.Of(row.UsedBy!, shares).Add(row.UsedBy!, DataOperation.Change, into => row.WriteReservation(mode, into));
        return shares;
    }

    private ReservationMode ModeOf(TransactedRow row) =>
        row.WrittenBy is null ? ReservationMode.Read
        : row.ReadBy is null && !AreWritesExclusive ? ReservationMode.Write
        : ReservationMode.Exclusive;
}
