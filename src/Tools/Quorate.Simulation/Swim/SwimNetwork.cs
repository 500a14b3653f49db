using Quorate.Protocols.Gossip;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Swim;

/// <summary>The network between SWIM peers. Every message is encoded and decoded, and may be lost, delayed or misdelivered.</summary>
internal sealed class SwimNetwork(Schedule schedule, ulong seed, long delayMicros, Picture.RunTimeline? timeline)
{
    /// <summary>The overhead per message: the frame header, TLS, TCP and IP.</summary>
    public const int FrameBytes = 66;

    private readonly ByteWriter _bytes = new(1024);
    private readonly SortedSet<(int From, int To)> _silent = [];
    private readonly Dictionary<int, int> _misdirected = [];
    private readonly HashSet<int> _apart = [];
    private Prng _prng = new(seed);

    public double Loss { get; set; }

    /// <summary>Whether a message on a blocked link fails immediately instead of being lost silently.</summary>
    public bool Refuses { get; set; }

    public long Bytes { get; private set; }

    /// <summary>Partitions these peers from the others.</summary>
    public void SetApart(IEnumerable<int> side)
    {
        _apart.Clear();
        _apart.UnionWith(side);
    }

    public void Silence(int from, int to, bool silent)
    {
        if (silent)
            _silent.Add((from, to));
        else
            _silent.Remove((from, to));
    }

    /// <summary>Delivers messages for one peer to another, as if its address had been reassigned.</summary>
    public void Misdirect(int to, int instead) => _misdirected[to] = instead;

    public void Redirect(int to) => _misdirected.Remove(to);

    public void Heal()
    {
        _apart.Clear();
        _silent.Clear();
        Loss = 0;
    }

    private bool IsOpen(int from, int to) => _apart.Contains(from) == _apart.Contains(to) && !_silent.Contains((from, to));

    /// <summary>Sends a message. Returns false if it was refused.</summary>
    public bool Send(SwimNode from, SwimMessage message, Func<int, SwimNode> nodeAt, int to)
    {
        _bytes.Clear();
        SwimCodec.Encode(message, _bytes);
        Bytes += _bytes.Length + FrameBytes;
        long drawn = timeline?.Sent(message.From.ToString(), message.To.ToString(), schedule.NowMicros, message.GetType().Name) ?? 0;
        if (!IsOpen(from.Number, to))
            return !Refuses;
        if (_prng.Chance(Loss))
            return true;
        byte[] copy = _bytes.Written.ToArray();
        var target = nodeAt(_misdirected.GetValueOrDefault(to, to));
        if (Refuses && !target.IsUp)
            return false;
        schedule.After(_prng.Between(100, 100 + delayMicros), () =>
        {
            timeline?.Arrived(drawn, schedule.NowMicros);
            target.Arrive(copy);
        });
        return true;
    }
}
