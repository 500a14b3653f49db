using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Typed;

/// <summary>
/// Checks maps and counters. ExactlyOnce: an acknowledged write takes effect once, an unanswered one at most once, and a refused one never.
/// AnswersFit: a read returns the state at the version that its client has then seen, and a write has the version reported for it.
/// NothingAcknowledgedLost: an entry disappears only if it is removed, its owner's session ends, or it expires. Fencing: after a mark is
/// acknowledged, no request under an older grant of that lock succeeds. Linearizable: one order explains all results.
/// </summary>
internal sealed class DataChecker
{
    private readonly List<SimDataOperation> _asked = [];
    private readonly SortedDictionary<long, SimDataOperation> _writes = [];
    private readonly long[] _removals = new long[DataRows.Entries];
    private readonly List<SimDataOperation>[] _removing =
        [.. Enumerable.Range(0, DataRows.Plain).Select(static _ => new List<SimDataOperation>())];
    private readonly long[] _marked = new long[DataRows.Guarded], _newestMark = new long[DataRows.Guarded];

    public RowHistory Rows { get; } = new();
    public DataStats Stats { get; } = new();
    public int Operations => _asked.Count;

    public void Asked(SimDataOperation asked)
    {
        _asked.Add(asked);
        if (asked is { IsRead: false, Value: 0 } && DataRows.IsPlain(asked.Row)) _removing[asked.Row].Add(asked);
        if (!asked.IsRead && asked.Value != 0 && !DataRows.IsCounter(asked.Row)) _writes.Add(asked.Value, asked);
    }

    /// <summary>A member has applied this change; value 0: the row is gone.</summary>
    public void Applied(int row, long version, long value, long micros)
    {
        var before = Rows.Last(row);
        if (!Rows.Add(row, new RowState(version, value)) || DataRows.IsCounter(row)) return;
        if (value == 0) Gone(row, before, micros);
        else Written(row, version, value);
    }

    /// <summary>A client marks this grant of a lock, and was told that it stands.</summary>
    public void Marking(int line, long token) => _newestMark[line] = Math.Max(_newestMark[line], token);

    public void Marked(int line, long token) => _marked[line] = Math.Max(_marked[line], token);

    /// <summary>The highest mark that stood for certain when something was asked.</summary>
    public long MarkOf(int line) => _marked[line];

    /// <summary>A client was told that a later holder was there.</summary>
    public void OnFenced(int line, long token)
    {
        Stats.Fenced++;
        if (_newestMark[line] <= token)
            throw new BreachException("Fencing", $"0x{token:x} is refused for lock {line}, and nobody has marked a later grant");
    }

    /// <summary>Something was done under a grant, and a mark stood when it was asked.</summary>
    public void OnDone(int line, long token, long mark, bool writes)
    {
        if (writes) Stats.FencedWrites++;
        if (token < mark)
            throw new BreachException("Fencing", $"something is done under 0x{token:x} of lock {line}, and 0x{mark:x} was marked before");
    }

    /// <summary>A write was answered; its client may know the version only roughly, as <c>Command.Version</c> says.</summary>
    public void OnWritten(SimDataOperation asked, long version)
    {
        Stats.Writes++;
        if (DataRows.IsCounter(asked.Row)) Stats.Additions++;
        else if (version > 0 && Rows.At(asked.Row, version) != new RowState(version, asked.Value))
            throw new BreachException("AnswersFit",
                $"{asked} is done at 0x{version:x}, where row {asked.Row} is {Rows.At(asked.Row, version)}");
        else if (asked is { Value: not 0, Version: 0 })
            throw new BreachException("NothingAcknowledgedLost", $"{asked} is answered, and took no effect");
    }

    /// <summary>A client that has now seen this version was shown a row.</summary>
    public void OnRead(SimDataOperation asked, long zxid, long version)
    {
        var stood = Rows.At(asked.Row, zxid);
        if (stood.Value != asked.Seen || (stood.Value != 0 && stood.Version != version))
            throw new BreachException("AnswersFit", $"{asked} shows {asked.Seen} of 0x{version:x}; at 0x{zxid:x} that row is {stood}");
    }

    /// <summary>At the end, when nobody asks any more.</summary>
    public void Check()
    {
        for (int row = 0; row < DataRows.All; row++)
        {
            var history = _asked.FindAll(a => a.Row == row && a.Outcome != DataOutcome.Never);
            if (DataRows.IsCounter(row)) CheckCounter(row, history);
            else if (!DataRows.IsExpiring(row)) CheckEntry(row, history);
        }
    }

    /// <summary>When no session lives any more, and every time to live is over.</summary>
    public void CheckOver()
    {
        for (int row = 0; row < DataRows.Entries; row++)
            if (Rows.Last(row).Value is not 0 and var value && _writes[value] is { IsOwned: true } or { TtlMillis: > 0 })
                throw new BreachException("SessionsEnd", $"{_writes[value]} is there, and its owner or its time is over");
    }

    private void Written(int row, long version, long value)
    {
        if (!_writes.TryGetValue(value, out var write) || write.Row != row)
            throw new BreachException("ExactlyOnce", $"row {row} is {value} at 0x{version:x}, which nobody wrote there");
        if (write.Version != 0)
            throw new BreachException("ExactlyOnce", $"{write} took effect at 0x{write.Version:x} and at 0x{version:x}");
        if (write.Outcome is DataOutcome.Never or DataOutcome.No)
            throw new BreachException("ExactlyOnce", $"{write} was refused, and took effect");
        write.Version = version;
        int line = DataRows.LockOf(row);
        if (line >= 0 && write.Token < _marked[line])
            throw new BreachException("Fencing", $"{write} takes effect, and 0x{_marked[line]:x} was marked before");
    }

    private void Gone(int row, RowState before, long micros)
    {
        var write = _writes[before.Value];
        if (DataRows.IsPlain(row))
        {
            long asked = _removing[row].Count(static a => a.Outcome is DataOutcome.Open or DataOutcome.Done);
            if (++_removals[row] > asked) throw new BreachException("NothingAcknowledgedLost", $"{write} is gone, and nobody removed it");
            return;
        }
        Stats.Ends++;
        bool hasLived = write.TtlMillis > 0 && micros - write.Micros >= (write.TtlMillis - 1) * 999; // clocks drift, and count whole ones
        if (!hasLived && !(write.IsOwned && !write.IsSessionAlive()))
            throw new BreachException("NothingAcknowledgedLost", $"{write} is gone at {micros}: " +
                $"its time to live is {write.TtlMillis} ms, and its session is {(write.IsOwned ? "alive" : "not its owner")}");
    }

    private void CheckCounter(int row, List<SimDataOperation> history)
    {
        long done = history.Count(static a => a is { IsRead: false, Outcome: DataOutcome.Done }), end = Rows.Last(row).Value;
        long open = history.Count(static a => a is { IsRead: false, Outcome: DataOutcome.Open });
        if (end < done || end > done + open)
            throw new BreachException("ExactlyOnce", $"counter {row} is {end}: {done} additions were acknowledged, of {open} nobody knows");
        var operations = history.FindAll(static a => !a.IsRead || a.Outcome == DataOutcome.Done).ConvertAll(static a => new Operation
        {
            Client = a.Client, Key = a.Row, Kind = a.IsRead ? VersionedModel.Read : VersionedModel.Write, Input2 = -1,
            Called = a.Called, Returned = a.Returned, Output = a.IsRead ? 0 : 1, Output2 = a.Seen,
        });
        if (!VersionedRegisters.IsLinearizableCounter(operations)) Break(row, operations);
    }

    private void CheckEntry(int row, List<SimDataOperation> history)
    {
        var operations = history.ConvertAll(static a => a.ToOperation());
        var result = Linearizability.Check(new EntryModel(), operations, out _);
        if (result == LinearizabilityResult.Undecided) Stats.Undecided++;
        if (result == LinearizabilityResult.Broken) Break(row, operations);
        long removed = history.Count(static a => a is { IsRead: false, Value: 0, Outcome: DataOutcome.Done });
        if (_removals[row] < removed)
            throw new BreachException("ExactlyOnce", $"row {row} was removed {_removals[row]} times, and {removed} were acknowledged");
    }

    private static void Break(int row, List<Operation> operations) =>
        throw new BreachException("Linearizable", string.Join("\n  ", operations.Prepend((object)$"no order explains row {row}:")));
}
