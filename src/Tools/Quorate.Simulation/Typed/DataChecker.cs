using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Typed;

/// <summary>
/// Checks maps and counters. ExactlyOnce: an acknowledged write takes effect once, an unanswered one at most once, and a refused one never.
/// AnswersFit: a read returns the state at its reply's version and never goes back, and a write has the version reported for it.
/// NothingAcknowledgedLost: an entry disappears only if it is removed, its owner's session ends, or it expires. Fencing: after a mark is
/// acknowledged, no request under an older grant of that lock succeeds. Linearizable: one order explains all results.
/// </summary>
internal sealed class DataChecker
{
    private readonly List<SimDataOperation> _asked = [];
    private readonly SortedDictionary<long, SimDataOperation> _writes = [];
    private readonly long[] _removals = new long[DataRows.Entries];
    private readonly List<SimDataOperation>[] _removing =
    [
        .. Enumerable.Range(0, DataRows.Plain).Select(static _ => new List<SimDataOperation>()),
    ];
    private readonly long[] _marked = new long[DataRows.Guarded],
        _newestMark = new long[DataRows.Guarded];

    public RowHistory Rows { get; } = new();
    public DataStats Stats { get; } = new();
    public InterestObserver Interests { get; } = new();
    public int Operations => _asked.Count;
    public int KeptTtls { get; private set; }

    public void Asked(SimDataOperation asked)
    {
        _asked.Add(asked);
        if (asked is { IsRead: false, Value: 0 } && DataRows.IsPlain(asked.Row))
            _removing[asked.Row].Add(asked);
        if (!asked.IsRead && asked.Value != 0 && !DataRows.IsCounter(asked.Row))
            _writes.Add(asked.Value, asked);
    }

    /// <summary>Records a change that a member has applied. A value of 0 means that the row was removed.</summary>
    public void Applied(int row, long version, long value, long micros)
    {
        var before = Rows.Last(row);
        if (!Rows.Add(row, new RowState(version, value)) || DataRows.IsCounter(row))
            return;
        if (value == 0)
            Gone(row, before, micros);
        else
            Written(row, version, value, before);
    }

    /// <summary>Records that a client has sent a fence mark for this grant.</summary>
    public void Marking(int line, long token) => _newestMark[line] = Math.Max(_newestMark[line], token);

    public void Marked(int line, long token) => _marked[line] = Math.Max(_marked[line], token);

    /// <summary>Returns the highest acknowledged mark of a lock.</summary>
    public long MarkOf(int line) => _marked[line];

    /// <summary>Checks a request that was refused as fenced.</summary>
    public void OnFenced(int line, long token)
    {
        Stats.Fenced++;
        if (_newestMark[line] <= token)
            throw new BreachException("Fencing", $"token 0x{token:x} of lock {line} was fenced, but no later grant was marked");
    }

    /// <summary>Checks a successful fenced request against the mark that was acknowledged when it was sent.</summary>
    public void OnDone(int line, long token, long mark, bool writes)
    {
        if (writes)
            Stats.FencedWrites++;
        if (token < mark)
            throw new BreachException("Fencing", $"a request succeeded with token 0x{token:x} of lock {line} after 0x{mark:x} was marked");
    }

    /// <summary>Checks an acknowledged write. The version may be only an upper bound; see <c>Command.Version</c>.</summary>
    public void OnWritten(SimDataOperation asked, long version)
    {
        Stats.Writes++;
        if (DataRows.IsCounter(asked.Row))
            Stats.Additions++;
        else if (version > 0 && Rows.At(asked.Row, version) != new RowState(version, asked.Value))
            throw new BreachException(
                "AnswersFit",
                $"{asked} is done at 0x{version:x}, where row {asked.Row} is {Rows.At(asked.Row, version)}"
            );
        else if (asked is { Value: not 0, Version: 0 })
            throw new BreachException("NothingAcknowledgedLost", $"{asked} was acknowledged but had no effect");
        else
            CheckKeptTtl(asked);
    }

    /// <summary>Checks a report of a kept time to live. A report may be missing, because faults can delay its rules level.</summary>
    private void CheckKeptTtl(SimDataOperation asked)
    {
        if (asked.Seen == 0)
            return;
        if (asked is not { KeepsTtl: true, TtlMillis: > 0 })
            throw new BreachException("AnswersFit", $"{asked} reports a time to live that it has not kept");
        KeptTtls++;
    }

    /// <summary>Checks a read against the state at <paramref name="zxid"/>, the version that it must reflect.</summary>
    public void OnRead(SimDataOperation asked, long zxid, long version)
    {
        var stood = Rows.At(asked.Row, zxid);
        if (stood.Value != asked.Seen || (stood.Value != 0 && stood.Version != version))
            throw new BreachException(
                "AnswersFit",
                $"{asked} returned {asked.Seen} with version 0x{version:x}, but at 0x{zxid:x} the row was {stood}"
            );
    }

    /// <summary>Checks the histories of all rows at the end of the run.</summary>
    public void Check()
    {
        for (int row = 0; row < DataRows.All; row++)
        {
            var history = _asked.FindAll(a => a.Row == row && a.Outcome != DataOutcome.Never);
            if (DataRows.IsCounter(row))
                CheckCounter(row, history);
            else if (!DataRows.IsExpiring(row))
                CheckEntry(row, history);
        }
    }

    /// <summary>Checks that no owned or expiring entry remains after all sessions and times to live have ended.</summary>
    public void CheckOver()
    {
        for (int row = 0; row < DataRows.Entries; row++)
            if (Rows.Last(row).Value is not 0 and var value && _writes[value] is { IsOwned: true } or { TtlMillis: > 0 })
                throw new BreachException("SessionsEnd", $"{_writes[value]} outlived its owner or its time to live");
    }

    private void Written(int row, long version, long value, RowState before)
    {
        if (!_writes.TryGetValue(value, out var write) || write.Row != row)
            throw new BreachException("ExactlyOnce", $"row {row} is {value} at 0x{version:x}, but no client wrote that value to it");
        if (write.Version != 0)
            throw new BreachException("ExactlyOnce", $"{write} took effect at 0x{write.Version:x} and at 0x{version:x}");
        if (write.Outcome is DataOutcome.Never or DataOutcome.No)
            throw new BreachException("ExactlyOnce", $"{write} was refused but took effect");
        write.Version = version;
        if (write.KeepsTtl)
            write.TtlMillis = before.Value == 0 ? 0 : _writes[before.Value].TtlMillis;
        int line = DataRows.LockOf(row);
        if (line >= 0 && write.Token < _marked[line])
            throw new BreachException("Fencing", $"{write} took effect after 0x{_marked[line]:x} was marked");
    }

    private void Gone(int row, RowState before, long micros)
    {
        var write = _writes[before.Value];
        if (DataRows.IsPlain(row))
        {
            long asked = _removing[row].Count(static a => a.Outcome is DataOutcome.Open or DataOutcome.Done);
            if (++_removals[row] > asked)
                throw new BreachException("NothingAcknowledgedLost", $"{write} disappeared, but no client removed it");
            return;
        }
        Stats.Ends++;
        // Allows for clock drift and rounding to milliseconds.
        bool hasLived = write.TtlMillis > 0 && micros - write.Micros >= (write.TtlMillis - 1) * 999;
        if (!hasLived && !(write.IsOwned && !write.IsSessionAlive()))
            throw new BreachException(
                "NothingAcknowledgedLost",
                $"{write} is gone at {micros}: "
                    + $"its time to live is {write.TtlMillis} ms, and its session is {(write.IsOwned ? "alive" : "not its owner")}"
            );
    }

    private void CheckCounter(int row, List<SimDataOperation> history)
    {
        long done = history.Count(static a => a is { IsRead: false, Outcome: DataOutcome.Done }),
            end = Rows.Last(row).Value;
        long open = history.Count(static a => a is { IsRead: false, Outcome: DataOutcome.Open });
        if (end < done || end > done + open)
            throw new BreachException(
                "ExactlyOnce",
                $"counter {row} is {end}, but {done} additions were acknowledged and {open} are unknown"
            );
        var operations = history
            .FindAll(static a => !a.IsRead || a.Outcome == DataOutcome.Done)
            .ConvertAll(static a => new Operation
            {
                Client = a.Client,
                Key = a.Row,
                Kind = a.IsRead ? VersionedModel.Read : VersionedModel.Write,
                Input2 = -1,
                Called = a.Called,
                Returned = a.Returned,
                Output = a.IsRead ? 0 : 1,
                Output2 = a.Seen,
            });
        if (!VersionedRegisters.IsLinearizableCounter(operations))
            Break(row, operations);
    }

    private void CheckEntry(int row, List<SimDataOperation> history)
    {
        // Each unanswered write doubles the search, so those that no member applied are left out.
        var relevant = history.FindAll(static a => a is not { IsRead: false, Outcome: DataOutcome.Open, Value: not 0, Version: 0 });
        var operations = relevant.ConvertAll(static a => a.ToOperation());
        var result = Linearizability.Check(new OrderedEntryModel(Rows.ValuesOf(row)), operations, out _);
        if (result != LinearizabilityResult.Linearizable)
            result = Linearizability.Check(new EntryModel(), operations, out _);
        if (result == LinearizabilityResult.Undecided)
            Stats.Undecided++;
        if (result == LinearizabilityResult.Broken)
            Break(row, operations);
        long removed = history.Count(static a => a is { IsRead: false, Value: 0, Outcome: DataOutcome.Done });
        if (_removals[row] < removed)
            throw new BreachException(
                "ExactlyOnce",
                $"row {row} was removed {_removals[row]} times, but {removed} removals were acknowledged"
            );
    }

    private static void Break(int row, List<Operation> operations) =>
        throw new BreachException("Linearizable", string.Join("\n  ", operations.Prepend((object)$"no order explains row {row}:")));
}
