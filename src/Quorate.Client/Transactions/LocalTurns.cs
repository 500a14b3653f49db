namespace Quorate.Client;

/// <summary>
/// Lets the transactions of one client that contend for the same row run one after the other (transactions.md §6). A queue opens under
/// contention, and exists only while it has transactions. Turns only choose which transaction goes first; no guarantee depends on them.
/// </summary>
internal sealed class LocalTurns(TimeProvider time)
{
    /// <summary>Stands for the duration of a commit when a queue opens before any has failed.</summary>
    public const long UnknownMicros = MaxTurnMicros;

    /// <summary>The round trips that a turn may take. One that meets a conflict and then reserves its rows needs six.</summary>
    private const int RoundTripsPerTurn = 8;

    private const long MinTurnMicros = 100_000;
    private const long MaxTurnMicros = 1_000_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<RowName, TurnQueue> _queues = [];

    public TimeProvider Time { get; } = time;

    public HotRows Hot { get; } = new(time);

    /// <summary>Gets whether no row has a queue or is hot. It takes no lock, so it is only a hint.</summary>
    public bool IsIdle => _queues.Count == 0 && Hot.IsEmpty;

    /// <summary>Joins the queue of a row, or returns <see langword="null"/> if it has none.</summary>
    public LocalTurn? TryJoin(RowName row)
    {
        lock (_gate)
            return _queues.Count > 0 && _queues.TryGetValue(row, out var queue) ? queue.Add(row) : null;
    }

    /// <summary>Joins the queue of one of the rows. If none has one, it opens a queue for all of them, and takes its first turn.</summary>
    /// <param name="commitMicros">The duration of the failed commit, which determines how long the turns of a new queue may take.</param>
    public LocalTurn JoinOrOpen(RowName[] rows, long commitMicros, bool isEager = false)
    {
        lock (_gate)
        {
            foreach (var row in rows)
                if (_queues.TryGetValue(row, out var open))
                    return open.Add(row);
            var longestTurn = TimeSpan.FromMicroseconds(Math.Clamp(RoundTripsPerTurn * commitMicros, MinTurnMicros, MaxTurnMicros));
            var queue = new TurnQueue(rows, Time, longestTurn, OnOverdue) { IsEager = isEager };
            foreach (var row in rows)
                _queues.Add(row, queue);
            var first = queue.Add(rows[0]);
            queue.TryStartNext(null);
            return first;
        }
    }

    /// <summary>Ends a turn, or the wait for it.</summary>
    /// <param name="hasWritten">
    /// Whether the transaction has changed the row. Otherwise the queue closes, because it would make readers wait for each other.
    /// </param>
    /// <param name="committed">The row as the transaction has left it, if that is known.</param>
    public void Leave(LocalTurn turn, bool hasWritten, CommittedRow? committed = null)
    {
        lock (_gate)
        {
            turn.HasLeft = true;
            if (turn.Queue.Current is null && hasWritten)
                ExtendNextQueue(turn.Row);
            else if (turn.Queue.Current == turn && !(hasWritten && turn.Queue.TryStartNext(committed)))
                Close(turn.Queue);
        }
    }

    /// <summary>
    /// Keeps a row's queue open while the transactions of a closed one still commit. Its first turn waits behind their reservations, so it
    /// would close too, and so would every later queue.
    /// </summary>
    private void ExtendNextQueue(RowName row) => _queues.GetValueOrDefault(row)?.RestartTimer();

    private void OnOverdue(TurnQueue queue)
    {
        lock (_gate)
            if (queue.Current is not null)
                Close(queue);
    }

    private void Close(TurnQueue queue)
    {
        foreach (var row in queue.Rows)
            _queues.Remove(row);
        queue.Dispose();
    }
}

/// <summary>The place of a transaction in a queue. Its task completes when the turn begins or the queue closes.</summary>
internal sealed class LocalTurn(TurnQueue queue, RowName row) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public TurnQueue Queue => queue;

    /// <summary>Gets the row through which the transaction has joined.</summary>
    public RowName Row => row;

    public bool HasLeft { get; set; }

    /// <summary>Gets or sets what the previous turn has committed, which saves this turn a read.</summary>
    public CommittedRow? Carried { get; set; }
}

/// <summary>A row as a transaction has committed it. Another client may have changed it since.</summary>
/// <param name="Generation">The generation of the cluster, outside of which the version means nothing.</param>
internal sealed record CommittedRow(RowName Name, byte[] Value, long Version, int Generation);

/// <summary>The transactions that wait for the same rows. The lock of <see cref="LocalTurns"/> guards it.</summary>
internal sealed class TurnQueue : IDisposable
{
    private readonly Queue<LocalTurn> _waiting = new();
    private readonly TimeSpan _longestTurn;
    private readonly ITimer _overdue;

    /// <param name="longestTurn">The time after which a turn closes the queue, so that no transaction waits for a stuck one.</param>
    public TurnQueue(RowName[] rows, TimeProvider time, TimeSpan longestTurn, Action<TurnQueue> onOverdue)
    {
        Rows = rows;
        _longestTurn = longestTurn;
        _overdue = time.CreateTimer(_ => onOverdue(this), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public RowName[] Rows { get; }

    /// <summary>Gets whether an update or a hot row has opened the queue, so that a first attempt gets its turn only on trial.</summary>
    public bool IsEager { get; init; }

    /// <summary>Gets the running turn, or <see langword="null"/> once the queue is closed.</summary>
    public LocalTurn? Current { get; private set; }

    public LocalTurn Add(RowName row)
    {
        var turn = new LocalTurn(this, row);
        _waiting.Enqueue(turn);
        return turn;
    }

    /// <summary>Starts the turn of the oldest transaction that still waits, if there is one.</summary>
    public bool TryStartNext(CommittedRow? committed)
    {
        while (_waiting.TryDequeue(out var next))
        {
            if (next.HasLeft)
                continue;
            Current = next;
            next.Carried = committed;
            RestartTimer();
            next.SetResult();
            return true;
        }
        return false;
    }

    public void RestartTimer() => _overdue.Change(_longestTurn, Timeout.InfiniteTimeSpan);

    /// <summary>Closes the queue, so that all its transactions continue at once.</summary>
    public void Dispose()
    {
        Current = null;
        _overdue.Dispose();
        while (_waiting.TryDequeue(out var next))
            next.SetResult();
    }
}
