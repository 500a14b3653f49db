namespace Quorate.Client;

/// <summary>
/// Lets the callers go on whose answers came, in the thread pool. For the client's thread only.
/// One worker does it for all of a turn, one after the other, and then rings once for all that they have asked next: a worker and a ring
/// for each would cost more than the rest of a call. A caller may take long, or block until another one of the same turn is through. So the
/// client's thread looks after a moment, and gives the others to workers of their own.
/// </summary>
internal sealed class AnsweredCalls(ClientLoop loop)
{
    /// <summary>How long callers whose answers came together may hold one another up.</summary>
    private const long MomentMicros = 1_000;

    private readonly Queue<AnsweredTurn> _told = new();
    private readonly Stack<AnsweredTurn> _free = new();
    private AnsweredTurn? _turn;

    /// <summary>When <see cref="Tell"/> must be called at the latest.</summary>
    public long NextWake => _turn is not null ? 0 : _told.TryPeek(out var oldest) ? oldest.Begun + MomentMicros : Instant.Never;

    public void Add(IThreadPoolWorkItem call)
    {
        _turn ??= _free.TryPop(out var free) ? free : new AnsweredTurn(loop);
        _turn.Calls.Add(call);
    }

    public void Tell(long now)
    {
        while (_told.TryPeek(out var oldest) && (oldest.IsOver || now - oldest.Begun >= MomentMicros))
        {
            _told.Dequeue();
            if (oldest.IsOver) Free(oldest);
            else oldest.Hurry();
        }
        if (_turn is not { } turn) return;
        _turn = null;
        turn.Begun = now;
        if (turn.Calls.Count > 1)
        {
            _told.Enqueue(turn);
            ThreadPool.UnsafeQueueUserWorkItem(turn, preferLocal: false);
            return;
        }
        ThreadPool.UnsafeQueueUserWorkItem(turn.Calls[0], preferLocal: false);
        Free(turn);
    }

    /// <summary>The client's thread ends, and looks no more.</summary>
    public void End()
    {
        if (_turn is { } turn) _told.Enqueue(turn);
        while (_told.TryDequeue(out var told)) told.Hurry();
    }

    private void Free(AnsweredTurn turn)
    {
        turn.Clear();
        _free.Push(turn);
    }
}

/// <summary>The calls that were answered in one turn.</summary>
internal sealed class AnsweredTurn(ClientLoop loop) : IThreadPoolWorkItem
{
    /// <summary>So many callers go on before the client's thread begins with what the first of them ask.</summary>
    private const int CallersARing = 64;

    [ThreadStatic] private static AnsweredTurn? t_current;

    private int _next;
    private bool _owesRing;
    private volatile bool _isLate, _isOver;

    public List<IThreadPoolWorkItem> Calls { get; } = [];

    /// <summary>Monotone microseconds.</summary>
    public long Begun { get; set; }

    /// <summary>All callers went on.</summary>
    public bool IsOver => _isOver;

    /// <summary>Work was left for this loop. True: the present thread rings soon, and the caller need not.</summary>
    public static bool RingsFor(ClientLoop loop)
    {
        if (t_current is not { } turn || !turn.IsOf(loop)) return false;
        turn._owesRing = true;
        Interlocked.MemoryBarrier(); // the client's thread says "late" before it looks for work: one of the two sees the other
        return !turn._isLate;
    }

    /// <summary>It takes long. From now on what its callers ask rings at once, and each who still waits gets a worker.</summary>
    public void Hurry()
    {
        _isLate = true;
        for (int i = Interlocked.Exchange(ref _next, Calls.Count); i < Calls.Count; i++)
            ThreadPool.UnsafeQueueUserWorkItem(Calls[i], preferLocal: false);
    }

    public void Clear()
    {
        Calls.Clear();
        _next = 0;
        _isOver = false;
    }

    void IThreadPoolWorkItem.Execute()
    {
        t_current = this;
        for (int gone = 1, next; (next = Interlocked.Increment(ref _next) - 1) < Calls.Count; gone++)
        {
            Calls[next].Execute();
            if (gone % CallersARing == 0) Ring();
        }
        t_current = null;
        Ring();
        _isOver = true;
    }

    private bool IsOf(ClientLoop asked) => loop == asked;

    private void Ring()
    {
        if (!_owesRing) return;
        _owesRing = false;
        loop.Ring();
    }
}
