using Quorate.Protocols.Broadcast;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Broadcast;

/// <summary>
/// A one-way connection between two members. It is ordered and lossless until it breaks, which discards all unread messages. A brief cut
/// only delays messages.
/// </summary>
internal sealed class TreeLink
{
    /// <summary>The overhead per message: the frame header, TLS, TCP and IP.</summary>
    public const int FrameBytes = 66;

    private readonly TreeWorld _world;
    private readonly Queue<(long At, byte[] Bytes)> _queue = [];
    private readonly Alarm _arrival;
    private Prng _prng;
    private int _changes; // a newer change cancels a scheduled opening or closing
    private bool _isCut;

    public TreeLink(TreeWorld world, TreeNode from, TreeNode to, ulong seed)
    {
        (_world, From, To, _prng) = (world, from, to, new Prng(seed));
        _arrival = new Alarm(world.Schedule, Drain);
    }

    public TreeNode From { get; }
    public TreeNode To { get; }

    /// <summary>Whether the sender considers the link up.</summary>
    public bool IsUp { get; private set; }

    /// <summary>The time since which the link has been healthy, or <see cref="Instant.Never"/>.</summary>
    public long SoundSince { get; private set; } = Instant.Never;

    /// <summary>Blocks all traffic. The sender notices after a delay, unless the link is repaired first.</summary>
    public void Cut()
    {
        _isCut = true;
        Settle(_prng.Between(50_000, 2_000_000));
    }

    public void Repair()
    {
        _isCut = false;
        Settle(_prng.Between(5_000, 300_000));
        Drain();
    }

    /// <summary>Closes the connection and discards unread messages, as when one of its processes exits.</summary>
    public void Break()
    {
        _queue.Clear();
        bool told = IsUp;
        (IsUp, SoundSince) = (false, Instant.Never);
        if (told)
            From.Hears(() => From.Core.Down(From.Now, To.Id, From.Out));
        Settle(_prng.Between(5_000, 300_000));
    }

    /// <summary>Opens or closes the link after a delay, to match the state of its ends and of the network.</summary>
    public void Settle(long after)
    {
        int change = ++_changes;
        bool works = !_isCut && From.IsUp && To.IsUp;
        if (!works)
            SoundSince = Instant.Never;
        else if (IsUp)
            SoundSince = Math.Min(SoundSince, _world.Schedule.NowMicros);
        if (works == IsUp)
            return;
        _world.Schedule.After(after, () =>
        {
            if (change != _changes)
                return;
            (IsUp, SoundSince) = (works, works ? _world.Schedule.NowMicros : Instant.Never);
            _queue.Clear();
            if (_world.IsVerbose)
                _world.Log(From, $"{(works ? "is linked to" : "lost its link to")} {To.Id}");
            if (works)
                From.Hears(() => From.Core.Up(From.Now, To.Id, From.Out));
            else
                From.Hears(() => From.Core.Down(From.Now, To.Id, From.Out));
        });
    }

    /// <summary>Queues a message. Returns false if the link is down or full.</summary>
    public bool Send(TreeMessage message)
    {
        if (!IsUp || _queue.Count >= _world.Plan.Capacity)
        {
            if (IsUp)
                _world.Refused++;
            return false;
        }
        var bytes = new ByteWriter();
        TreeCodec.Encode(message, bytes);
        _world.Count(message, bytes.Length + FrameBytes);
        long at = _world.Schedule.NowMicros + _prng.Between(50, 50 + _world.Plan.DelayMicros);
        _queue.Enqueue((at, bytes.Written.ToArray()));
        if (_queue.Count == 1)
            _arrival.Set(at);
        return true;
    }

    /// <summary>Delivers the messages that have arrived, as far as a paused or slow receiver reads them.</summary>
    public void Drain()
    {
        while (_queue.Count > 0 && !_isCut && To.Reads)
        {
            if (_queue.Peek().At > _world.Schedule.NowMicros)
            {
                _arrival.Set(_queue.Peek().At);
                return;
            }
            byte[] bytes = _queue.Dequeue().Bytes;
            To.Take(From, bytes);
            if (To.SlowMicros == 0)
                continue;
            _arrival.Set(_world.Schedule.NowMicros + To.SlowMicros);
            return;
        }
    }
}
