namespace Quorate.Simulation.Typed;

/// <summary>A waiter in the replicated state. Its token is 0 until it is granted.</summary>
internal readonly record struct SimWaiterRow(int WaitQueue, SimWaiterId Entry, long Token, long Version);

/// <summary>
/// Checks the wait queues of locks when a position is first applied on any member. OneHolder: at most one waiter is granted. FencingGrows:
/// a token is the version of its grant, exceeds all earlier tokens and never changes. ExactlyOnce: a waiter that left never returns, and a
/// refused join never enters the queue. AnswersFit: each response was true at some time between the request and the response.
/// </summary>
internal sealed class WaitQueueChecker(HolderChecker holders)
{
    private readonly SortedDictionary<int, QueueHistory> _waitQueues = [];
    private readonly HashSet<SimWaiterId> _refused = [];

    /// <summary>The history of one wait queue.</summary>
    private sealed class QueueHistory
    {
        public readonly SortedDictionary<SimWaiterId, long> Present = [];
        public readonly HashSet<SimWaiterId> Left = [];
        public readonly List<Span> Spans = [new Span(0, default, IsEmpty: true)];
        public long HighestToken;
    }

    /// <summary>The holder, if any, from this simulated time until the next interval.</summary>
    private readonly record struct Span(long Micros, SimWaiterId Holder, bool IsEmpty);

    /// <summary>The newest position that was looked at.</summary>
    public long Index { get; private set; }

    /// <summary>Entries that were granted in the state.</summary>
    public long Grants { get; private set; }

    /// <summary>All entries of all lines at this position. Positions that somebody has applied before are passed over.</summary>
    public void Applied(long index, long micros, List<SimWaiterRow> rows, List<int> busy)
    {
        if (index <= Index) return;
        Index = index;
        var seen = new SortedDictionary<int, List<SimWaiterRow>>();
        foreach (var row in rows)
        {
            if (!seen.TryGetValue(row.WaitQueue, out var entries)) seen.Add(row.WaitQueue, entries = []);
            entries.Add(row);
            _ = WaitQueueOf(row.WaitQueue);
        }
        foreach (var (number, history) in _waitQueues)
            Compare(number, history, micros, seen.GetValueOrDefault(number) ?? [], !busy.Contains(number));
    }

    /// <summary>
    /// This line counts somebody, by a change that was just applied. A position may hold several, and what stood between them is seen
    /// nowhere else.
    /// </summary>
    public void Busy(int line, long micros)
    {
        var spans = WaitQueueOf(line).Spans;
        if (!spans[^1].IsEmpty) return;
        spans.Add(spans[^1] with { Micros = micros, IsEmpty = false });
        spans.Add(spans[^2] with { Micros = micros });
    }

    /// <summary>A client was told that its join was refused and never takes effect.</summary>
    public void Refused(SimWaiterId entry)
    {
        _refused.Add(entry);
        foreach (var (number, history) in _waitQueues)
            if (history.Present.ContainsKey(entry) || history.Left.Contains(entry))
                throw new BreachException("ExactlyOnce", $"the join of {entry} is refused, and it was in line {number}");
    }

    /// <summary>A client was told that this entry has left its line.</summary>
    public void OnLeft(int line, SimWaiterId entry)
    {
        if (WaitQueueOf(line).Present.ContainsKey(entry))
            throw new BreachException("AnswersFit", $"the entry of {entry} has left line {line} by the answer, and is there");
    }

    /// <summary>A client was told that somebody else has the lock; it had asked at <paramref name="asked"/>.</summary>
    public void OnTaken(int line, long asked, long answered)
    {
        if (Between(line, asked, answered).TrueForAll(static s => s.IsEmpty))
            throw new BreachException("AnswersFit", $"lock {line} was free all the time from {asked} to {answered}, " +
                "and a client is told that it is taken");
    }

    /// <summary>A client was told that this entry holds the lock, or that nobody does.</summary>
    public void OnHolder(int line, SimWaiterId? entry, long asked, long answered)
    {
        if (!Between(line, asked, answered).Exists(s => s.Holder == (entry ?? default)))
            throw new BreachException("AnswersFit", $"a client that asked at {asked} is told at {answered} that " +
                $"{(entry is null ? "nobody" : entry)} holds lock {line}, which was never so");
    }

    /// <summary>At the end: a client that has left every line has no entry in any.</summary>
    public void CheckLeft(int client, long session)
    {
        foreach (var (number, history) in _waitQueues)
            foreach (var entry in history.Present.Keys)
                if (entry.Session == session)
                    throw new BreachException("ExactlyOnce", $"client {client} has left line {number}, and the entry of {entry} is there");
    }

    /// <summary>When no session lives any more.</summary>
    public void CheckEmpty()
    {
        foreach (var (number, history) in _waitQueues)
            foreach (var entry in history.Present.Keys)
                throw new BreachException("SessionsEnd", $"the entry of {entry} is in line {number}, and no session lives");
    }

    private void Compare(int number, QueueHistory history, long micros, List<SimWaiterRow> rows, bool isEmpty)
    {
        SimWaiterId holder = default;
        foreach (var row in rows)
        {
            if (history.Left.Contains(row.Entry))
                throw new BreachException("ExactlyOnce", $"the entry of {row.Entry} had left line {number}, and is there again");
            if (_refused.Contains(row.Entry))
                throw new BreachException("ExactlyOnce", $"the join of {row.Entry} was refused, and it is in line {number}");
            long before = history.Present.GetValueOrDefault(row.Entry);
            if (before != 0 && row.Token != before)
                throw new BreachException("FencingGrows",
                    $"the token of {row.Entry} in line {number} was 0x{before:x} and is 0x{row.Token:x}");
            if (row.Token == 0) continue;
            if (holder != default) throw new BreachException("OneHolder", $"lock {number} is granted to {holder} and to {row.Entry}");
            holder = row.Entry;
            if (before == 0) Admit(number, history, row);
        }
        foreach (var entry in history.Present.Keys)
            if (!rows.Exists(r => r.Entry == entry)) history.Left.Add(entry);
        history.Present.Clear();
        foreach (var row in rows) history.Present.Add(row.Entry, row.Token);
        var span = new Span(micros, holder, isEmpty);
        if (history.Spans[^1] with { Micros = micros } != span) history.Spans.Add(span);
    }

    private void Admit(int number, QueueHistory history, in SimWaiterRow row)
    {
        if (row.Token != row.Version)
            throw new BreachException("FencingGrows",
                $"{row.Entry} is granted lock {number} at 0x{row.Version:x} with token 0x{row.Token:x}");
        if (row.Token <= history.HighestToken)
            throw new BreachException("FencingGrows", $"{row.Entry} is granted lock {number} with token 0x{row.Token:x}, " +
                $"and 0x{history.HighestToken:x} was given before");
        history.HighestToken = row.Token;
        Grants++;
        holders.Admit(number, row.Entry);
    }

    /// <summary>Every state that the line had in this span of time, both ends included.</summary>
    private List<Span> Between(int line, long from, long to)
    {
        var spans = WaitQueueOf(line).Spans;
        var found = new List<Span>();
        for (int i = 0; i < spans.Count && spans[i].Micros <= to; i++)
            if (i + 1 == spans.Count || spans[i + 1].Micros >= from) found.Add(spans[i]);
        return found;
    }

    private QueueHistory WaitQueueOf(int number)
    {
        if (!_waitQueues.TryGetValue(number, out var history)) _waitQueues.Add(number, history = new QueueHistory());
        return history;
    }
}
