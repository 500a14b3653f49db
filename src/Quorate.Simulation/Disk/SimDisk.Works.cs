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

    private readonly Queue _journal = new(), _background = new(), _reads = new();
    private readonly Queue<DiskWork> _done = new();
    private long _now;

    /// <summary>Microseconds that a journal's work takes, at least and at most.</summary>
    public (long Least, long Most) JournalMicros { get; set; } = (50, 400);

    /// <summary>The same for the background's.</summary>
    public (long Least, long Most) BackgroundMicros { get; set; } = (200, 5_000);

    /// <summary>The same for what a serving member reads.</summary>
    public (long Least, long Most) ReadMicros { get; set; } = (20, 1_000);

    /// <summary>When the next work is due; <see cref="Instant.Never"/> when none waits.</summary>
    public long NextDue { get; private set; } = Instant.Never;

    /// <summary>A finished work waits to be taken by <see cref="TryComplete"/>: the member's bell has rung.</summary>
    public bool HasCompleted => _done.Count > 0;

    /// <summary>Told of each work that is asked for, from when to when it takes; a stall that comes later is not in it.</summary>
    public Action<DiskQueue, long, long>? Submitted { get; set; }

    public void Submit(DiskQueue queue, DiskWork work)
    {
        var q = Of(queue);
        var (min, max) = q == _journal ? JournalMicros : q == _reads ? ReadMicros : BackgroundMicros;
        ref var chance = ref (queue == DiskQueue.Reads ? ref _readRandom : ref _random);
        work.Failure = null;
        CountStall(q);
        q.LastDue = Math.Max(Math.Max(q.LastDue, _now), q.StalledUntil) + chance.Between(min, max + 1);
        q.Works.Enqueue((work, q.LastDue));
        SeeNext();
        Submitted?.Invoke(queue, _now, q.LastDue);
    }

    public bool TryComplete(out DiskWork work) => _done.TryDequeue(out work!);

    /// <summary>Moves simulated time on and runs every work that is due by then, in the order of their times.</summary>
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

    /// <summary>Nothing of the queue runs before this time.</summary>
    public void Stall(DiskQueue queue, long untilMicros)
    {
        var q = Of(queue);
        q.StalledUntil = Math.Max(q.StalledUntil, untilMicros);
        q.StallSeen = false;
        if (q.Works.Count > 0) CountStall(q);
        SeeNext();
    }

    // Once a stall, when a work waits for its end.
    private void CountStall(Queue q)
    {
        if (q.StallSeen || q.StalledUntil <= _now) return;
        q.StallSeen = true;
        Struck?.Invoke(Faults.FaultKind.DiskStalled);
    }

    private Queue Of(DiskQueue queue) => queue switch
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

    // Asked for at every turn, and changed by works and stalls alone.
    private void SeeNext() => NextDue = DueOf(Next());

    private void Run(DiskWork work)
    {
        work.RunAndCatch(this);
        _done.Enqueue(work);
    }

    private static long DueOf(Queue q) => q.Works.TryPeek(out var first) ? Math.Max(first.Due, q.StalledUntil) : Instant.Never;

    /// <summary>At a crash what waits may have run, to any point: a work stops after some of its operations, and those behind it in its queue did not begin.</summary>
    private void StopWorks()
    {
        bool journalFirst = _random.Chance(0.5);
        StopQueue(journalFirst ? _journal : _background);
        StopQueue(journalFirst ? _background : _journal);
        _reads.Works.Clear(); // a read leaves nothing behind
        _reads.LastDue = _reads.StalledUntil = 0;
        _done.Clear();
        SeeNext();
    }

    private void StopQueue(Queue q)
    {
        bool stopped = _stopped; // in the middle of a work: those behind it do not begin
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
            q.Works.Clear();
        }
        q.Works.Clear();
        q.LastDue = q.StalledUntil = 0;
        _budget = long.MaxValue;
        _stopped = stopped;
    }
}
