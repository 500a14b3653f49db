using System.Numerics;

namespace Quorate.Simulation.Time;

/// <summary>An event that can be scheduled. Recurring events reuse one instance to avoid allocations.</summary>
internal abstract class ScheduledEvent
{
    /// <summary>Runs the event, with the <paramref name="detail"/> that it was scheduled with.</summary>
    public abstract void Due(long detail);
}

/// <summary>
/// The simulation's event queue, ordered by time and then by insertion, so ties are deterministic. Time is true time in microseconds;
/// members see it through <see cref="SimClock"/>. The next millisecond is a ring with one list per microsecond, which makes insertion and
/// removal O(1). Later events wait in a heap and move to the ring before any event can be added directly for their time.
/// </summary>
internal sealed class Schedule
{
    private const int RingMicros = 1024,
        Words = RingMicros / 64;

    private Event[] _events = new Event[256]; // unused slots form a free list, which ends at 0
    private int _free,
        _used = 1;
    private readonly (int First, int Last)[] _ring = new (int, int)[RingMicros];
    private readonly ulong[] _taken = new ulong[Words]; // a bit for each microsecond that has a list
    private readonly PriorityQueue<int, (long Micros, long Order)> _far = new();
    private long _farOrder;

    public long NowMicros { get; private set; }

    /// <summary>Events run so far.</summary>
    public long Steps { get; private set; }

    /// <summary>Schedules an action. If the time is in the past, it runs after the events that are already due.</summary>
    public void At(long micros, Action what) => At(micros, new Once(what), 0);

    public void After(long micros, Action what) => At(NowMicros + micros, new Once(what), 0);

    public void After(long micros, ScheduledEvent what, long detail) => At(NowMicros + micros, what, detail);

    /// <summary>Schedules a reusable event, without allocating.</summary>
    public void At(long micros, ScheduledEvent what, long detail)
    {
        int number = _free;
        if (number != 0)
            _free = _events[number].Next;
        else
        {
            number = _used++;
            if (number == _events.Length)
                Array.Resize(ref _events, number * 2);
        }
        _events[number] = new Event { What = what, Detail = detail };
        if (micros < NowMicros)
            micros = NowMicros;
        if (micros - NowMicros < RingMicros)
            PutInRing(micros, number);
        else
            _far.Enqueue(number, (micros, _farOrder++));
    }

    /// <summary>Runs all events up to a time, and moves the clock there.</summary>
    public void RunUntil(long until)
    {
        while (Step(until)) { }
    }

    public void RunFor(long micros) => RunUntil(NowMicros + micros);

    /// <summary>Runs the next event if it is due by <paramref name="until"/>. Otherwise, advances time and returns false.</summary>
    public bool Step(long until)
    {
        long next = NextInRing();
        if (next == Instant.Never && _far.TryPeek(out _, out var far))
            next = far.Micros;
        if (next > until)
        {
            MoveTo(Math.Max(NowMicros, until));
            return false;
        }
        MoveTo(next);
        ref var list = ref _ring[next & (RingMicros - 1)];
        int number = list.First;
        ref var e = ref _events[number];
        var (what, detail) = (e.What!, e.Detail);
        if (e.Next == 0)
            _taken[(next & (RingMicros - 1)) >> 6] &= ~(1UL << (int)next);
        list.First = e.Next;
        e.What = null;
        e.Next = _free;
        _free = number;
        Steps++;
        what.Due(detail);
        return true;
    }

    private void MoveTo(long micros)
    {
        NowMicros = micros;
        while (_far.TryPeek(out _, out var far) && far.Micros - micros < RingMicros)
            PutInRing(far.Micros, _far.Dequeue());
    }

    private void PutInRing(long micros, int number)
    {
        int at = (int)micros & (RingMicros - 1);
        ref var list = ref _ring[at];
        ulong bit = 1UL << at;
        if ((_taken[at >> 6] & bit) == 0)
        {
            _taken[at >> 6] |= bit;
            list.First = number;
        }
        else
            _events[list.Last].Next = number;
        list.Last = number;
    }

    // Searches the ring once, starting now. The bits before the current position belong to its far end.
    private long NextInRing()
    {
        int at = (int)NowMicros & (RingMicros - 1),
            word = at >> 6;
        ulong bits = _taken[word] >> at;
        if (bits != 0)
            return NowMicros + BitOperations.TrailingZeroCount(bits);
        long micros = NowMicros - (at & 63);
        for (int i = 1; i <= Words; i++)
        {
            bits = _taken[(word + i) & (Words - 1)];
            if (bits != 0)
                return micros + i * 64 + BitOperations.TrailingZeroCount(bits);
        }
        return Instant.Never;
    }

    /// <summary>An entry in the queue.</summary>
    private struct Event
    {
        public ScheduledEvent? What;
        public long Detail;
        public int Next; // the next event in the same microsecond
    }

    /// <summary>An event that runs an action once.</summary>
    private sealed class Once(Action what) : ScheduledEvent
    {
        public override void Due(long detail) => what();
    }
}
