namespace Quorate.Kernel;

/// <summary>A run of entries of one term in a <see cref="LogMap"/>: indexes <paramref name="First"/> up to the next run's first.</summary>
internal readonly record struct TermRun(long First, ulong Term);

/// <summary>
/// A core's index of its log, without the payloads (DESIGN §3): its bounds, and the term and cumulative size at each index.
/// <see cref="BeginIndex"/> is the snapshot boundary, whose term is known but whose entry is gone. Terms need not increase with the index
/// (storage.md §1.4). It is plain data, so it can be copied and fingerprinted.
/// </summary>
internal sealed class LogMap
{
    private TermRun[] _runs = new TermRun[4];
    private int _runCount;
    private LogBytes _upTo = new(); // payload bytes of the entries up to and including BeginIndex + 1 + i, from an arbitrary base
    private long _base;
    private long _total; // the same of BeginIndex and of Last

    public long BeginIndex { get; private set; }
    public ulong BeginTerm { get; private set; }
    public long First => BeginIndex + 1;
    public long Last { get; private set; }
    public ulong LastTerm => _runCount == 0 ? BeginTerm : _runs[_runCount - 1].Term;

    /// <summary>Gets a counter that increases with every change, so that callers can skip repeated checks.</summary>
    public long Changes { get; private set; }

    public bool IsEmpty => Last == BeginIndex;
    public ReadOnlySpan<TermRun> Runs => _runs.AsSpan(0, _runCount);

    /// <summary>Empties the map and starts it after the specified position, for a new log or an installed snapshot.</summary>
    public void Reset(long beginIndex, ulong beginTerm)
    {
        Changes++;
        BeginIndex = Last = beginIndex;
        BeginTerm = beginTerm;
        _runCount = 0;
        _upTo.Clear();
        _base = _total = 0;
    }

    /// <summary>Gets the term of an index in [BeginIndex, Last]. Others fail, so that none is taken for 0 (raft.md, bug 9).</summary>
    public bool TryTermOf(long index, out ulong term)
    {
        term = 0;
        if (index < BeginIndex || index > Last)
            return false;
        term = index == BeginIndex ? BeginTerm : _runs[RunOf(index)].Term;
        return true;
    }

    public bool Matches(long index, ulong term) => TryTermOf(index, out ulong own) && own == term;

    /// <summary>Gets the first index of the run of equal terms that contains an index, but at least <see cref="First"/>.</summary>
    public long FirstOfTermAt(long index) => index <= BeginIndex ? First : _runs[RunOf(index)].First;

    /// <summary>Gets the largest index up to <paramref name="from"/> whose term is at most the given one, or else BeginIndex.</summary>
    public long LastAtMost(long from, ulong term)
    {
        long index = Math.Min(from, Last);
        while (index > BeginIndex)
        {
            var run = _runs[RunOf(index)];
            if (run.Term <= term)
                return index;
            index = run.First - 1;
        }
        return BeginIndex;
    }

    /// <summary>Gets the last index of the run of equal terms that contains <paramref name="index"/>, which must be in the log.</summary>
    public long LastOfTermAt(long index)
    {
        int run = RunOf(index);
        return run + 1 < _runCount ? _runs[run + 1].First - 1 : Last;
    }

    /// <summary>Assigns a new term to existing entries: the same values under a new ballot (paxos.md §4.3.5).</summary>
    public void Stamp(long first, long last, ulong term)
    {
        if (last < first)
            return;
        if (first <= BeginIndex || last > Last)
            throw new ArgumentOutOfRangeException(nameof(first), first, "The index is not in the log.");
        Changes++;
        var old = _runs;
        int count = _runCount;
        _runs = new TermRun[count + 4];
        _runCount = 0;
        for (int i = 0; i < count; i++)
        {
            long end = i + 1 < count ? old[i + 1].First - 1 : Last;
            if (old[i].First < first)
                AddRun(old[i].First, old[i].Term);
            if (old[i].First <= first && end >= first)
                AddRun(first, term);
            if (end > last)
                AddRun(Math.Max(old[i].First, last + 1), old[i].Term);
        }
    }

    /// <summary>Replaces one existing entry, and keeps later ones.</summary>
    public void Put(long index, ulong term, int payloadBytes)
    {
        if (!Matches(index, term))
            Stamp(index, index, term);
        long more = payloadBytes - BytesOf(index, index);
        if (more == 0)
            return;
        Changes++;
        _upTo.Change(index - First, more);
        _total += more;
    }

    public void Append(ulong term, int payloadBytes)
    {
        Changes++;
        AddRun(Last + 1, term);
        _upTo.Append(_total, payloadBytes);
        _total += payloadBytes;
        Last++;
    }

    /// <summary>Forgets every entry above <paramref name="last"/>.</summary>
    public void TruncateAfter(long last)
    {
        if (last >= Last)
            return;
        if (last < BeginIndex)
            throw new ArgumentOutOfRangeException(nameof(last), last, "The index is before the start of the log.");
        Changes++;
        Last = last;
        _total = BytesUpTo(last);
        _upTo.Truncate(last - BeginIndex);
        while (_runCount > 0 && _runs[_runCount - 1].First > last)
            _runCount--;
    }

    /// <summary>Returns the lowest start of the log that keeps at most the given payload bytes up to an index.</summary>
    public long TrailingBegin(long index, long bytes)
    {
        long low = BeginIndex;
        long high = index;
        while (low < high)
        {
            long middle = low + (high - low) / 2;
            if (BytesOf(middle + 1, index) <= bytes)
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }

    /// <summary>Moves the start of the log, and gives that position the term of the snapshot that covers it (paxos.md §4.5.3).</summary>
    public void BeginAt(long index, ulong term)
    {
        BeginAt(index);
        if (index != BeginIndex || BeginTerm == term)
            return;
        Changes++;
        BeginTerm = term;
    }

    /// <summary>Moves the start of the log up to <paramref name="index"/>, and keeps the term of that entry.</summary>
    public void BeginAt(long index)
    {
        if (index <= BeginIndex)
            return;
        if (!TryTermOf(index, out ulong term))
            throw new ArgumentOutOfRangeException(nameof(index), index, "The index is not in the log.");
        Changes++;
        _base = BytesUpTo(index);
        int run = RunOf(index);
        if (run + 1 < _runCount && _runs[run + 1].First == index + 1)
            run++;
        else if (index == Last)
            run = _runCount;
        Array.Copy(_runs, run, _runs, 0, _runCount - run);
        _runCount -= run;
        if (_runCount > 0 && _runs[0].First <= index)
            _runs[0] = _runs[0] with { First = index + 1 };
        _upTo.DropFirst(index - BeginIndex);
        BeginIndex = index;
        BeginTerm = term;
    }

    /// <summary>Payload bytes of the entries from <paramref name="first"/> to <paramref name="last"/>, both in the log.</summary>
    public long BytesOf(long first, long last) => last < first ? 0 : BytesUpTo(last) - BytesUpTo(first - 1);

    /// <summary>Gets the last index of the longest range within a payload limit. The range has at least its first entry.</summary>
    public long LastWithin(long first, long maxBytes)
    {
        long limit = BytesUpTo(first - 1) + maxBytes;
        long low = first;
        long high = Last;
        while (low < high)
        {
            long middle = low + (high - low + 1) / 2;
            if (BytesUpTo(middle) <= limit)
                low = middle;
            else
                high = middle - 1;
        }
        return low;
    }

    public LogMap Copy()
    {
        var copy = new LogMap
        {
            BeginIndex = BeginIndex,
            BeginTerm = BeginTerm,
            Last = Last,
            Changes = Changes,
        };
        copy._runs = (TermRun[])_runs.Clone();
        copy._runCount = _runCount;
        copy._upTo = _upTo.Copy();
        copy._base = _base;
        copy._total = _total;
        return copy;
    }

    public void AddTo(ref Fingerprint print)
    {
        print.Add(BeginIndex);
        print.Add(BeginTerm);
        print.Add(Last);
        for (int i = 0; i < _runCount; i++)
        {
            print.Add(_runs[i].First);
            print.Add(_runs[i].Term);
        }
        for (long i = First; i <= Last; i++)
            print.Add(BytesUpTo(i) - _base);
    }

    private void AddRun(long first, ulong term)
    {
        if (_runCount > 0 && _runs[_runCount - 1].Term == term)
            return;
        if (_runCount == _runs.Length)
            Array.Resize(ref _runs, _runCount * 2);
        _runs[_runCount++] = new TermRun(first, term);
    }

    private long BytesUpTo(long index) => index <= BeginIndex ? _base : _upTo[index - First];

    private int RunOf(long index)
    {
        int low = 0;
        int high = _runCount - 1;
        while (low < high)
        {
            int middle = (low + high + 1) / 2;
            if (_runs[middle].First <= index)
                low = middle;
            else
                high = middle - 1;
        }
        return low;
    }
}
