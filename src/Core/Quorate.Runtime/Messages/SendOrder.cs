using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>
/// Keeps a message to one subscriber from overtaking a message that its member published earlier. The former comes over the direct link,
/// and the latter over a broadcast tree, which may be longer.
/// </summary>
internal sealed class SendOrder
{
    /// <summary>How long a published message is awaited. It may have been lost.</summary>
    public const long MaxWaitMicros = 1_000_000;

    /// <summary>The memory of waiting messages above which they are delivered without further waiting.</summary>
    public const int MaxBytes = 4 * 1024 * 1024;

    private readonly List<Source> _sources = [];
    private int _bytes;

    public long NextWake
    {
        get
        {
            long wake = Instant.Never;
            foreach (var source in _sources)
                if (source.Waiting.TryPeek(out var first))
                    wake = Math.Min(wake, first.Until);
            return wake;
        }
    }

    /// <summary>Sends <see cref="MessageFrame.After"/> if a published message of the topic may still be on its way.</summary>
    public static void Announce(IMessageRoutes routes, ReplicaId to, Topic? topic, Instant now)
    {
        if (topic?.LastBroadcast is not var (id, at) || now.Micros - at >= MaxWaitMicros || routes.Begin(to) is not { } w)
            return;
        w.Byte((byte)MessageFrame.After);
        w.UInt64(id.Incarnation);
        w.Int64(id.Number);
        routes.End(to);
    }

    /// <summary>Handles <see cref="MessageFrame.After"/>. Returns false if it is malformed.</summary>
    public bool Receive(ReplicaId from, ref ByteReader r)
    {
        SourceOf(from).Announced = (r.UInt64(), r.Int64());
        return r.Ok;
    }

    public void OnDelivered(ReplicaId from, ulong incarnation, long number) => SourceOf(from).Delivered = (incarnation, number);

    /// <summary>Keeps a received message if it must wait. Returns false if the caller must deliver it now.</summary>
    public bool TryHold(in DirectMessage message, Instant now)
    {
        var source = SourceOf(message.From);
        var after = source.Announced;
        source.Announced = default;
        if (message.Key.Role != TopicRole.Subscriber || (source.Waiting.Count == 0 && source.HasDelivered(after)))
            return false;
        source.Waiting.Enqueue((message, after, now.Micros + MaxWaitMicros));
        _bytes += message.Bytes;
        return true;
    }

    /// <summary>Takes a message whose wait is over. The messages of one member stay in order.</summary>
    public bool TryRelease(Instant now, out DirectMessage message)
    {
        for (int i = 0; _bytes > 0 && i < _sources.Count; i++)
        {
            if (!_sources[i].Waiting.TryPeek(out var first))
                continue;
            if (!_sources[i].HasDelivered(first.After) && now.Micros < first.Until && _bytes <= MaxBytes)
                continue;
            message = _sources[i].Waiting.Dequeue().Message;
            _bytes -= message.Bytes;
            return true;
        }
        message = default;
        return false;
    }

    private Source SourceOf(ReplicaId member)
    {
        foreach (var source in _sources)
            if (source.Member == member)
                return source;
        _sources.Add(new Source(member));
        return _sources[^1];
    }

    private sealed class Source(ReplicaId member)
    {
        public ReplicaId Member => member;
        public (ulong Incarnation, long Number) Announced { get; set; }
        public (ulong Incarnation, long Number) Delivered { get; set; }
        public Queue<(DirectMessage Message, (ulong, long) After, long Until)> Waiting { get; } = new();

        public bool HasDelivered((ulong, long) published) => Delivered.CompareTo(published) >= 0;
    }
}
