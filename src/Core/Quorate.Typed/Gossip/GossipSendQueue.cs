using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>Holds the messages of all gossip groups for one peer while its link is busy, so that they do not delay heartbeats.</summary>
internal sealed class GossipSendQueue(IGossipHost host, byte peer, GossipLimits limits)
{
    /// <summary>One message is sent at this interval even on a busy link, so that partitions cannot starve gossip.</summary>
    private const long StarvedMicros = 100_000;

    /// <summary>Bytes of a frame without its message, at most.</summary>
    private const int FrameOverhead = 256;

    private readonly Queue<(string Group, uint Epoch, byte[] Message)> _waiting = [];
    private long _waitingSince = Instant.Never;

    public byte Peer => peer;

    public long Bytes { get; private set; }

    public long NextWake =>
        _waiting.Count == 0 ? Instant.Never
        : _waitingSince == Instant.Never ? 0
        : _waitingSince + StarvedMicros;

    /// <summary>Adds a message, or drops it if the queue is full or no frame could carry it.</summary>
    public void Add(string group, uint epoch, byte[] message)
    {
        long limit = limits.QueueLimit((GossipMessage)message[0] == GossipMessage.Changes);
        if (Bytes >= limit || message.Length + FrameOverhead > Limits.UsualFrameBytes)
            return;
        _waiting.Enqueue((group, epoch, message));
        Bytes += message.Length + FrameOverhead;
    }

    public void Flush(long now)
    {
        while (_waiting.Count > 0)
        {
            _waitingSince = Math.Min(_waitingSince, now);
            if (host.IsBusy(peer) && now - _waitingSince < StarvedMicros)
                return;
            var (group, epoch, message) = _waiting.Dequeue();
            Bytes = Bytes - message.Length - FrameOverhead;
            _waitingSince = Instant.Never;
            host.Send(peer, group, epoch, message);
        }
    }
}
