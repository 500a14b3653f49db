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

    /// <summary>The highest position that was checked.</summary>
    public long Index { get; private set; }

    /// <summary>The number of grants in the replicated state.</summary>
    public long Grants { get; private set; }

    /// <summary>Checks all waiters at a position, unless another member has already reported it.</summary>
    public void Applied(long index, long micros, List<SimWaiterRow> rows, List<int> busy)
    {
        if (index <= Index)
            return;
        Index = index;
        var seen = new SortedDictionary<int, List<SimWaiterRow>>();
        foreach (var row in rows)
        {
            if (!seen.TryGetValue(row.WaitQueue, out var entries))
                seen.Add(row.WaitQueue, entries = []);
            entries.Add(row);
            _ = WaitQueueOf(row.WaitQueue);
        }
        foreach (var (number, history) in _waitQueues)
            Compare(number, history, micros, seen.GetValueOrDefault(number) ?? [], !busy.Contains(number));
    }

    /// <summary>
    /// Records that a change has just made a queue nonempty. One position may hold several changes, and the states between them are not
    /// visible otherwise.
    /// </summary>
    public void Busy(int line, long micros)
    {
        var spans = WaitQueueOf(line).Spans;
        if (!spans[^1].IsEmpty)
            return;
        spans.Add(spans[^1] with { Micros = micros, IsEmpty = false });
        spans.Add(spans[^2] with { Micros = micros });
    }

    /// <summary>Records that a join was refused and will never take effect.</summary>
    public void Refused(SimWaiterId entry)
    {
        _refused.Add(entry);
        foreach (var (number, history) in _waitQueues)
            if (history.Present.ContainsKey(entry) || history.Left.Contains(entry))
                throw new BreachException("ExactlyOnce", $"the join of {entry} was refused, but it entered the queue of lock {number}");
    }

    /// <summary>Checks an acknowledged release.</summary>
    public void OnLeft(int line, SimWaiterId entry)
    {
        if (WaitQueueOf(line).Present.ContainsKey(entry))
            throw new BreachException(
                "AnswersFit",
                $"the release of {entry} was acknowledged, but it is still in the queue of lock {line}"
            );
    }

    /// <summary>Checks an answer that the lock is taken.</summary>
    public void OnTaken(int line, long asked, long answered)
    {
        if (Between(line, asked, answered).TrueForAll(static s => s.IsEmpty))
            throw new BreachException(
                "AnswersFit",
                $"lock {line} was free all the time from {asked} to {answered}, " + "and a client is told that it is taken"
            );
    }

    /// <summary>Checks an answer that names the holder of a lock, or none.</summary>
    public void OnHolder(int line, SimWaiterId? entry, long asked, long answered)
    {
        if (!Between(line, asked, answered).Exists(s => s.Holder == (entry ?? default)))
            throw new BreachException(
                "AnswersFit",
                $"a client that asked at {asked} is told at {answered} that "
                    + $"{(entry is null ? "nobody" : entry)} holds lock {line}, which was never so"
            );
    }

    /// <summary>Checks at the end that a client that released everything has no waiter in any queue.</summary>
    public void CheckLeft(int client, long session)
    {
        foreach (var (number, history) in _waitQueues)
        foreach (var entry in history.Present.Keys)
            if (entry.Session == session)
                throw new BreachException("ExactlyOnce", $"client {client} has released lock {number}, but {entry} is still in its queue");
    }

    /// <summary>Checks that all queues are empty after all sessions have ended.</summary>
    public void CheckEmpty()
    {
        foreach (var (number, history) in _waitQueues)
        foreach (var entry in history.Present.Keys)
            throw new BreachException("SessionsEnd", $"{entry} is still in the queue of lock {number} after all sessions have ended");
    }

    private void Compare(int number, QueueHistory history, long micros, List<SimWaiterRow> rows, bool isEmpty)
    {
        SimWaiterId holder = default;
        foreach (var row in rows)
        {
            if (history.Left.Contains(row.Entry))
                throw new BreachException("ExactlyOnce", $"{row.Entry} left the queue of lock {number} and then reappeared");
            if (_refused.Contains(row.Entry))
                throw new BreachException("ExactlyOnce", $"the join of {row.Entry} was refused, but it is in the queue of lock {number}");
            long before = history.Present.GetValueOrDefault(row.Entry);
            if (before != 0 && row.Token != before)
                throw new BreachException(
                    "FencingGrows",
                    $"the token of {row.Entry} for lock {number} was 0x{before:x} and is 0x{row.Token:x}"
                );
            if (row.Token == 0)
                continue;
            if (holder != default)
                throw new BreachException("OneHolder", $"lock {number} is granted to {holder} and to {row.Entry}");
            holder = row.Entry;
            if (before == 0)
                Admit(number, history, row);
        }
        foreach (var entry in history.Present.Keys)
            if (!rows.Exists(r => r.Entry == entry))
                history.Left.Add(entry);
        history.Present.Clear();
        foreach (var row in rows)
            history.Present.Add(row.Entry, row.Token);
        var span = new Span(micros, holder, isEmpty);
        if (history.Spans[^1] with { Micros = micros } != span)
            history.Spans.Add(span);
    }

    private void Admit(int number, QueueHistory history, in SimWaiterRow row)
    {
        if (row.Token != row.Version)
            throw new BreachException(
                "FencingGrows",
                $"{row.Entry} is granted lock {number} at 0x{row.Version:x} with token 0x{row.Token:x}"
            );
        if (row.Token <= history.HighestToken)
            throw new BreachException(
                "FencingGrows",
                $"{row.Entry} is granted lock {number} with token 0x{row.Token:x}, " + $"and 0x{history.HighestToken:x} was given before"
            );
        history.HighestToken = row.Token;
        Grants++;
        holders.Admit(number, row.Entry);
    }

    /// <summary>Returns every state that a queue had in an interval, including both ends.</summary>
    private List<Span> Between(int line, long from, long to)
    {
        var spans = WaitQueueOf(line).Spans;
        var found = new List<Span>();
        for (int i = 0; i < spans.Count && spans[i].Micros <= to; i++)
            if (i + 1 == spans.Count || spans[i + 1].Micros >= from)
                found.Add(spans[i]);
        return found;
    }

    private QueueHistory WaitQueueOf(int number)
    {
        if (!_waitQueues.TryGetValue(number, out var history))
            _waitQueues.Add(number, history = new QueueHistory());
        return history;
    }
}
