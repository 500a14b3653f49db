using Quorate.Protocols.Broadcast;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Broadcast;

/// <summary>
/// A one-way connection between two members. It is ordered and lossless until it breaks, which discards all unread messages. A brief cut
/// only delays messages.
/// </summary>
internal sealed class TreeLink
{
    /// <summary>What a frame costs beside the message: its own header, TLS, TCP and IP.</summary>
    public const int FrameBytes = 66;

    private readonly TreeWorld _world;
    private readonly Queue<(long At, byte[] Bytes)> _way = [];
    private readonly Alarm _arrival;
    private Prng _prng;
    private int _changes; // a decision to open or close it holds until the next one
    private bool _isCut;

    public TreeLink(TreeWorld world, TreeNode from, TreeNode to, ulong seed)
    {
        (_world, From, To, _prng) = (world, from, to, new Prng(seed));
        _arrival = new Alarm(world.Schedule, Drain);
    }

    public TreeNode From { get; }
    public TreeNode To { get; }

    /// <summary>Its sender believes in it.</summary>
    public bool IsUp { get; private set; }

    /// <summary>Since when nothing was wrong with it; Never: something is.</summary>
    public long SoundSince { get; private set; } = Instant.Never;

    /// <summary>Nothing gets through. The sender finds out later, if it stays so.</summary>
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

    /// <summary>The process at one of its ends has ended: the other one hears of that soon.</summary>
    public void Break()
    {
        _way.Clear();
        bool told = IsUp;
        (IsUp, SoundSince) = (false, Instant.Never);
        if (told) From.Hears(() => From.Core.Down(From.Now, To.Id, From.Out));
        Settle(_prng.Between(5_000, 300_000));
    }

    /// <summary>Comes to what the ends and the way between them allow, after a while.</summary>
    public void Settle(long after)
    {
        int change = ++_changes;
        bool works = !_isCut && From.IsUp && To.IsUp;
        if (!works) SoundSince = Instant.Never;
        else if (IsUp) SoundSince = Math.Min(SoundSince, _world.Schedule.NowMicros);
        if (works == IsUp) return;
        _world.Schedule.After(after, () =>
        {
            if (change != _changes) return;
            (IsUp, SoundSince) = (works, works ? _world.Schedule.NowMicros : Instant.Never);
            _way.Clear();
            if (_world.IsVerbose) _world.Log(From, $"{(works ? "is linked to" : "lost its link to")} {To.Id}");
            if (works) From.Hears(() => From.Core.Up(From.Now, To.Id, From.Out));
            else From.Hears(() => From.Core.Down(From.Now, To.Id, From.Out));
        });
    }

    /// <summary>False: there is no room, or no link.</summary>
    public bool Send(TreeMessage message)
    {
        if (!IsUp || _way.Count >= _world.Plan.Capacity)
        {
            if (IsUp) _world.Refused++;
            return false;
        }
        var bytes = new ByteWriter();
        TreeCodec.Encode(message, bytes);
        _world.Count(message, bytes.Length + FrameBytes);
        long at = _world.Schedule.NowMicros + _prng.Between(50, 50 + _world.Plan.DelayMicros);
        _way.Enqueue((at, bytes.Written.ToArray()));
        if (_way.Count == 1) _arrival.Set(at);
        return true;
    }

    /// <summary>Whoever sleeps or is slow reads later.</summary>
    public void Drain()
    {
        while (_way.Count > 0 && !_isCut && To.Reads)
        {
            if (_way.Peek().At > _world.Schedule.NowMicros)
            {
                _arrival.Set(_way.Peek().At);
                return;
            }
            byte[] bytes = _way.Dequeue().Bytes;
            To.Take(From, bytes);
            if (To.SlowMicros == 0) continue;
            _arrival.Set(_world.Schedule.NowMicros + To.SlowMicros);
            return;
        }
    }
}
