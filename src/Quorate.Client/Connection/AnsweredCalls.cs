namespace Quorate.Client;

/// <summary>Resumes the callers of answered calls in the thread pool. Used only on the client's thread.</summary>
/// <remarks>
/// One worker resumes all callers of a turn in sequence, and then wakes the loop once for all of their next requests. A worker and a wakeup
/// per call would cost more than the rest of the call. A caller may be slow, or block on another caller of the same turn, so after a short
/// time the loop gives each remaining caller its own worker.
/// </remarks>
internal sealed class AnsweredCalls(ClientLoop loop)
{
    /// <summary>How long the callers of one turn may delay each other.</summary>
    private const long MaxDelayMicros = 1_000;

    private readonly Queue<AnsweredTurn> _dispatched = new();
    private readonly Stack<AnsweredTurn> _free = new();
    private AnsweredTurn? _turn;
    private bool _isBatch;
    private long _retryAt;

    /// <summary>When <see cref="Dispatch"/> must be called at the latest.</summary>
    public long NextWake =>
        _turn is not null ? _retryAt
        : _dispatched.TryPeek(out var oldest) ? Math.Max(_retryAt, oldest.DispatchedAt + MaxDelayMicros)
        : Instant.Never;

    /// <summary>Resumes a caller in the thread pool once this turn's input has been read. Called only on the loop's thread.</summary>
    /// <param name="batchesRequests">Whether its next requests are sent together even if it is the only caller of this turn.</param>
    public void Add(IThreadPoolWorkItem call, bool batchesRequests)
    {
        _isBatch = batchesRequests || _turn is not null;
        _turn ??= _free.TryPop(out var free) ? free : new AnsweredTurn(loop);
        _turn.Calls.Add(call);
    }

    public void Dispatch(long now)
    {
        if (now < _retryAt)
            return;
        try
        {
            DispatchLate(now);
            DispatchTurn(now);
        }
        catch (OutOfMemoryException failure)
        {
            RuntimeWorkarounds.OnPoolFailure(failure);
            _retryAt = now + ClientShortage.RetryMicros; // the pool may have queued the item, so calls tolerate running twice
        }
    }

    private void DispatchLate(long now)
    {
        while (_dispatched.TryPeek(out var oldest) && (oldest.IsDone || now - oldest.DispatchedAt >= MaxDelayMicros))
        {
            bool isReusable = oldest.IsDone && !oldest.IsLate;
            if (!isReusable)
                oldest.DispatchIndividually();
            _dispatched.Dequeue();
            if (isReusable)
                Free(oldest);
        }
    }

    private void DispatchTurn(long now)
    {
        if (_turn is not { } turn)
            return;
        turn.DispatchedAt = now;
        if (_isBatch)
        {
            _dispatched.Enqueue(turn);
            _turn = null;
            ThreadPool.UnsafeQueueUserWorkItem(turn, preferLocal: false);
            return;
        }
        ThreadPool.UnsafeQueueUserWorkItem(turn.Calls[0], preferLocal: false);
        _turn = null;
        Free(turn);
    }

    private void Free(AnsweredTurn turn)
    {
        turn.Clear();
        _free.Push(turn);
    }
}

/// <summary>The calls that were answered in one turn, as one work item.</summary>
internal sealed class AnsweredTurn(ClientLoop loop) : IThreadPoolWorkItem
{
    /// <summary>The number of callers that are resumed before the loop is woken for their next requests.</summary>
    private const int CallersPerWakeup = 64;

    [ThreadStatic]
    private static AnsweredTurn? t_current;

    private int _next;
    private int? _nextLate;
    private bool _owesWakeup;
    private volatile bool _isLate;
    private volatile bool _isDone;

    public List<IThreadPoolWorkItem> Calls { get; } = new(1);

    /// <summary>Gets or sets when the batch was dispatched, in monotonic microseconds.</summary>
    public long DispatchedAt { get; set; }

    public bool IsDone => _isDone;

    public bool IsLate => _isLate;

    /// <summary>Returns true if the current thread will wake this loop soon, so that the caller need not.</summary>
    public static bool WillWake(ClientLoop loop)
    {
        if (t_current is not { } turn || !turn.IsOf(loop))
            return false;
        turn._owesWakeup = true;
        Interlocked.MemoryBarrier(); // the loop sets _isLate before it looks for work, so one side sees the other
        return !turn._isLate;
    }

    /// <summary>Gives each remaining caller its own worker. From now on, their requests wake the loop immediately.</summary>
    public void DispatchIndividually()
    {
        _isLate = true;
        for (_nextLate ??= Interlocked.Exchange(ref _next, Calls.Count); _nextLate < Calls.Count; _nextLate++)
            ThreadPool.UnsafeQueueUserWorkItem(Calls[_nextLate.Value], preferLocal: false);
    }

    public void Clear()
    {
        Calls.Clear();
        _next = 0;
        _isDone = false;
    }

    void IThreadPoolWorkItem.Execute()
    {
        t_current = this;
        for (int resumed = 1, next; (next = Interlocked.Increment(ref _next) - 1) < Calls.Count; resumed++)
        {
            Calls[next].Execute();
            if (resumed % CallersPerWakeup == 0)
                WakeIfNeeded();
        }
        t_current = null;
        bool wakes = _owesWakeup;
        _owesWakeup = false;
        _isDone = true; // first, so that the loop does not wake again only to check this turn
        if (wakes)
            loop.Wake();
    }

    private bool IsOf(ClientLoop other) => loop == other;

    private void WakeIfNeeded()
    {
        if (!_owesWakeup)
            return;
        _owesWakeup = false;
        loop.Wake();
    }
}
