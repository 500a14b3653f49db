using Quorate.Simulation.Time;

namespace Quorate.Simulation.Core;

/// <summary>A message in flight between two cores. It returns to the pool after all copies have been delivered.</summary>
internal sealed class CorePacket
{
    public int From { get; set; }
    public ulong Directory { get; set; }
    public long Link { get; set; }
    public long SentMicros { get; set; }
    public ByteWriter Bytes { get; } = new(128);
    public byte[]? Body { get; set; }
    public SnapshotIdentity Snapshot { get; set; }

    /// <summary>The number of copies that are in flight or in an inbox.</summary>
    public int Copies { get; set; }
}

/// <summary>
/// A network with weaker guarantees than TCP. It loses, duplicates, delays and reorders messages, even across restarts of the sender and
/// receiver.
/// </summary>
internal sealed class LossyNetwork(Schedule schedule, ulong seed, int machines) : ScheduledEvent
{
    private readonly bool[] _blocked = new bool[machines * machines];
    private readonly List<Delivery> _flying = [];
    private readonly Stack<int> _free = new();
    private Prng _prng = new(seed);

    /// <summary>A scheduled delivery of one copy of a message.</summary>
    private readonly record struct Delivery(int From, int To, CorePacket Packet, Action<CorePacket> Arrive, long Number, int Lives);

    public double Loss { get; set; }
    public double Double { get; set; }
    public double Late { get; set; }
    public long LateMicros { get; set; }

    /// <summary>The upper bound of the delay of a message that is not late.</summary>
    public long MaxDelayMicros { get; set; } = 120;

    /// <summary>The probability that a message may overtake earlier ones on its link. Other messages stay in order, as over TCP.</summary>
    public double Overtaking { get; set; } = 1;

    public bool IsBlocked(int from, int to) => _blocked[from * machines + to];

    public void Block(int from, int to, bool blocked) => _blocked[from * machines + to] = blocked;

    public void Heal() => Array.Clear(_blocked);

    /// <summary>Called for each fault that affects a single message.</summary>
    public Action<Faults.FaultKind>? Struck { get; set; }

    public Func<int, int>? IncarnationOf { get; set; }

    private readonly long[] _arrived = new long[machines * machines],
        _newest = new long[machines * machines];
    private long _sent;

    public void Send(int from, int to, CorePacket corePacket, Action<CorePacket> arrive)
    {
        int copies =
            Loss > 0 && _prng.Chance(Loss) ? 0
            : Double > 0 && _prng.Chance(Double) ? 2
            : 1;
        if (copies != 1)
            Struck?.Invoke(copies == 0 ? Faults.FaultKind.MessageLost : Faults.FaultKind.MessageDoubled);
        corePacket.Copies = copies;
        var delivery = new Delivery(from, to, corePacket, arrive, ++_sent, IncarnationsOf(from, to));
        for (int i = 0; i < copies; i++)
        {
            long delay = 40 + _prng.Below(MaxDelayMicros - 40);
            if (Late > 0 && _prng.Chance(Late))
            {
                delay += _prng.Below(LateMicros);
                Struck?.Invoke(Faults.FaultKind.MessageDelayed);
            }
            if (corePacket.Body is { } body)
                delay += body.Length / 100;
            if (_free.TryPop(out int slot))
                _flying[slot] = delivery;
            else
            {
                slot = _flying.Count;
                _flying.Add(delivery);
            }
            long due = schedule.NowMicros + delay;
            ref long newest = ref _newest[from * machines + to];
            if (Overtaking < 1 && due < newest && !_prng.Chance(Overtaking))
                due = newest;
            newest = Math.Max(newest, due);
            schedule.At(due, this, slot);
        }
    }

    public override void Due(long detail)
    {
        var (from, to, corePacket, arrive, number, lives) = _flying[(int)detail];
        _flying[(int)detail] = default;
        _free.Push((int)detail);
        if (IsBlocked(from, to))
            return;
        ref long last = ref _arrived[from * machines + to];
        if (number < last)
            Struck?.Invoke(Faults.FaultKind.MessageReordered);
        last = Math.Max(last, number);
        if (IncarnationsOf(from, to) != lives)
            Struck?.Invoke(Faults.FaultKind.MessageOfEarlierLife);
        arrive(corePacket);
    }

    private int IncarnationsOf(int from, int to) => IncarnationOf is null ? 0 : IncarnationOf(from) + IncarnationOf(to);
}
