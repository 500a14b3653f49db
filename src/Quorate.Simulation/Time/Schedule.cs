using System.Numerics;

namespace Quorate.Simulation.Time;

/// <summary>An event that can be scheduled. Recurring events reuse one instance to avoid allocations.</summary>
internal abstract class ScheduledEvent
{
    /// <summary>The time has come; <paramref name="detail"/> is what was given when it was arranged.</summary>
    public abstract void Due(long detail);
}

/// <summary>
/// The simulation's event queue, ordered by time and then by insertion, so ties are deterministic. Time is true time in microseconds;
/// members see it through <see cref="SimClock"/>. The next millisecond is a ring with one list per microsecond, which makes insertion and
/// removal O(1). Later events wait in a heap and move to the ring before any event can be added directly for their time.
/// </summary>
internal sealed class Schedule
{
    private const int RingMicros = 1024, Words = RingMicros / 64;

    private Event[] _events = new Event[256];                   // a free one names the next free one; 0 is none
    private int _free, _used = 1;
    private readonly (int First, int Last)[] _ring = new (int, int)[RingMicros];
    private readonly ulong[] _taken = new ulong[Words];         // a bit for each microsecond that has a list
    private Far[] _far = new Far[64];                           // a heap
    private int _farCount;
    private long _farAsked;

    public long NowMicros { get; private set; }

    /// <summary>Events run so far.</summary>
    public long Steps { get; private set; }

    /// <summary>Asks for an event at a world time; one that is past happens now, behind what is due.</summary>
    public void At(long micros, Action what) => At(micros, new Once(what), 0);

    public void After(long micros, Action what) => At(NowMicros + micros, new Once(what), 0);

    public void After(long micros, ScheduledEvent what, long detail) => At(NowMicros + micros, what, detail);

    /// <summary>The same without an object of its own.</summary>
    public void At(long micros, ScheduledEvent what, long detail)
    {
        int number = _free;
        if (number != 0) _free = _events[number].Next;
        else
        {
            number = _used++;
            if (number == _events.Length) Array.Resize(ref _events, number * 2);
        }
        _events[number] = new Event { What = what, Detail = detail };
        if (micros < NowMicros) micros = NowMicros;
        if (micros - NowMicros < RingMicros) PutInRing(micros, number);
        else PutFar(new Far(micros, _farAsked++, number));
    }

    /// <summary>Runs all events up to a time, and moves the clock there.</summary>
    public void RunUntil(long until)
    {
        while (Step(until)) { }
    }

    public void RunFor(long micros) => RunUntil(NowMicros + micros);

    /// <summary>Runs the next event when it is due at or before <paramref name="until"/>; else moves time there and returns false.</summary>
    public bool Step(long until)
    {
        long next = NextInRing();
        if (next == Instant.Never && _farCount > 0) next = _far[0].Micros;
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
        if (e.Next == 0) _taken[(next & (RingMicros - 1)) >> 6] &= ~(1UL << (int)next);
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
        while (_farCount > 0 && _far[0].Micros - micros < RingMicros)
        {
            var near = TakeFar();
            PutInRing(near.Micros, near.Event);
        }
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
        else _events[list.Last].Next = number;
        list.Last = number;
    }

    // Once round, from now on: the bits before now are of the ring's far end.
    private long NextInRing()
    {
        int at = (int)NowMicros & (RingMicros - 1), word = at >> 6;
        ulong bits = _taken[word] >> at;
        if (bits != 0) return NowMicros + BitOperations.TrailingZeroCount(bits);
        long micros = NowMicros - (at & 63);
        for (int i = 1; i <= Words; i++)
        {
            bits = _taken[(word + i) & (Words - 1)];
            if (bits != 0) return micros + i * 64 + BitOperations.TrailingZeroCount(bits);
        }
        return Instant.Never;
    }

    private void PutFar(Far item)
    {
        if (_farCount == _far.Length) Array.Resize(ref _far, _farCount * 2);
        int at = _farCount++;
        while (at > 0)
        {
            int parent = (at - 1) / 2;
            if (!item.Before(_far[parent])) break;
            _far[at] = _far[parent];
            at = parent;
        }
        _far[at] = item;
    }

    private Far TakeFar()
    {
        var (heap, top, last) = (_far, _far[0], _far[--_farCount]);
        int at = 0;
        while (true)
        {
            int child = at * 2 + 1;
            if (child >= _farCount) break;
            if (child + 1 < _farCount && heap[child + 1].Before(heap[child])) child++;
            if (!heap[child].Before(last)) break;
            heap[at] = heap[child];
            at = child;
        }
        heap[at] = last;
        return top;
    }

    /// <summary>An entry in the queue.</summary>
    private struct Event
    {
        public ScheduledEvent? What;
        public long Detail;
        public int Next; // of the same microsecond, in the order of asking
    }

    /// <summary>An event beyond the range of the ring.</summary>
    private readonly record struct Far(long Micros, long Asked, int Event)
    {
        public bool Before(in Far other) => Micros != other.Micros ? Micros < other.Micros : Asked < other.Asked;
    }

    /// <summary>An event that runs an action once.</summary>
    private sealed class Once(Action what) : ScheduledEvent
    {
        public override void Due(long detail) => what();
    }
}
