namespace Quorate.Simulation;

/// <summary>Queues of disk work that runs at simulated times.</summary>
internal sealed partial class SimDisk
{
    /// <summary>Disk work that completes in order.</summary>
    private sealed class Queue
    {
        public readonly Queue<(DiskWork Work, long Due)> Works = new();
        public long LastDue;
        public long StalledUntil;
        public bool StallSeen;
    }

    private readonly Queue _journal = new(),
        _background = new(),
        _reads = new();
    private readonly Queue<DiskWork> _done = new();
    private long _now;

    /// <summary>The range of durations of journal work.</summary>
    public (long Least, long Most) JournalMicros { get; set; } = (50, 400);

    public (long Least, long Most) BackgroundMicros { get; set; } = (200, 5_000);

    public (long Least, long Most) ReadMicros { get; set; } = (20, 1_000);

    /// <summary>The time at which the next work is due, or <see cref="Instant.Never"/> if none is queued.</summary>
    public long NextDue { get; private set; } = Instant.Never;

    /// <summary>Whether <see cref="TryComplete"/> has completed work to return.</summary>
    public bool HasCompleted => _done.Count > 0;

    /// <summary>Called with the submission time and due time of each work item. Later stalls are not reflected.</summary>
    public Action<DiskQueue, long, long>? Submitted { get; set; }

    public void Submit(DiskQueue queue, DiskWork work)
    {
        var q = Of(queue);
        var (min, max) =
            q == _journal ? JournalMicros
            : q == _reads ? ReadMicros
            : BackgroundMicros;
        ref var chance = ref (queue == DiskQueue.Reads ? ref _readRandom : ref _random);
        work.Failure = null;
        CountStall(q);
        q.LastDue = Math.Max(Math.Max(q.LastDue, _now), q.StalledUntil) + chance.Between(min, max + 1);
        q.Works.Enqueue((work, q.LastDue));
        SeeNext();
        Submitted?.Invoke(queue, _now, q.LastDue);
    }

    public bool TryComplete(out DiskWork work) => _done.TryDequeue(out work!);

    /// <summary>Advances simulated time and runs all work that is due, in time order.</summary>
    public void RunDue(long nowMicros)
    {
        while (NextDue <= nowMicros)
        {
            var q = Next();
            var (work, due) = q.Works.Dequeue();
            _now = Math.Max(_now, due);
            SeeNext();
            Run(work);
        }
        _now = Math.Max(_now, nowMicros);
    }

    /// <summary>Delays all work of a queue until the given time.</summary>
    public void Stall(DiskQueue queue, long untilMicros)
    {
        var q = Of(queue);
        q.StalledUntil = Math.Max(q.StalledUntil, untilMicros);
        q.StallSeen = false;
        if (q.Works.Count > 0)
            CountStall(q);
        SeeNext();
    }

    // Counts a stall once, and only if it delays some work.
    private void CountStall(Queue q)
    {
        if (q.StallSeen || q.StalledUntil <= _now)
            return;
        q.StallSeen = true;
        Struck?.Invoke(Faults.FaultKind.DiskStalled);
    }

    private Queue Of(DiskQueue queue) =>
        queue switch
        {
            DiskQueue.Journal or DiskQueue.Unsynced => _journal,
            DiskQueue.Reads => _reads,
            _ => _background,
        };

    private Queue Next()
    {
        var first = DueOf(_journal) <= DueOf(_background) ? _journal : _background;
        return DueOf(first) <= DueOf(_reads) ? first : _reads;
    }

    // NextDue is cached because it is read on every turn.
    private void SeeNext() => NextDue = DueOf(Next());

    private void Run(DiskWork work)
    {
        work.RunAndCatch(this);
        _done.Enqueue(work);
    }

    private static long DueOf(Queue q) => q.Works.TryPeek(out var first) ? Math.Max(first.Due, q.StalledUntil) : Instant.Never;

    /// <summary>Runs queued work up to a random operation, as if a crash had interrupted it there.</summary>
    private void StopWorks()
    {
        bool journalFirst = _random.Chance(0.5);
        StopQueue(journalFirst ? _journal : _background);
        StopQueue(journalFirst ? _background : _journal);
        _reads.Works.Clear(); // reads have no lasting effect
        _reads.LastDue = _reads.StalledUntil = 0;
        _done.Clear();
        SeeNext();
    }

    private void StopQueue(Queue q)
    {
        bool stopped = _stopped; // if a crash has already interrupted some work, no later work starts
        _budget = _random.Below(3) == 0 ? 0 : _random.Below(8);
        try
        {
            while (q.Works.Count > 0 && _budget > 0 && !stopped)
            {
                var work = q.Works.Dequeue().Work;
                work.RunAndCatch(this); // no caller is left to receive a failure
            }
        }
        catch (SimCrash)
        {
            // The work stops here, and the rest of the queue never starts.
        }
        q.Works.Clear();
        q.LastDue = q.StalledUntil = 0;
        _budget = long.MaxValue;
        _stopped = stopped;
    }
}
