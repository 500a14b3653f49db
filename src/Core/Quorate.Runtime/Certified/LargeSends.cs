using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Queues large messages for congested peers, so that votes and heartbeats overtake them. The core resends what a peer lacks, so duplicates
/// are dropped; otherwise a slower link would get more traffic.
/// </summary>
internal sealed class LargeSends
{
    private const int LargeBytes = 4 * 1024;

    private readonly List<Waiting> _waiting = [];
    private readonly long[] _bytes = new long[256]; // by member
    private readonly Dictionary<ReplicaId, Name> _lastSent = []; // it may still be on its way

    private readonly record struct Name(View View, long Slot, Digest Digest, int Count);

    private readonly record struct Waiting(ReplicaId To, ProtocolMessage Message, Name Name, long Bytes);

    public int Count => _waiting.Count;

    /// <summary>
    /// Returns true if the message was queued, was queued already, or was dropped because the queue is full. The receiver then requests it
    /// again.
    /// </summary>
    public bool Takes(ReplicaId to, ProtocolMessage message, bool busy)
    {
        var bytes = BytesOf(message);
        if (bytes < LargeBytes)
            return false;
        var name = NameOf(message);
        if (!busy && _bytes[to.Value] == 0)
        {
            _lastSent[to] = name;
            return false;
        }
        if (_lastSent.GetValueOrDefault(to) == name)
            return true;
        foreach (var w in _waiting)
            if (w.To == to && w.Name == name)
                return true;
        if (_bytes[to.Value] + bytes > Limits.MaxPeerQueueBytes)
            return true;
        _waiting.Add(new Waiting(to, message, name, bytes));
        _bytes[to.Value] += bytes;
        return true;
    }

    /// <summary>Takes the oldest message whose receiver is no longer congested.</summary>
    public bool TryTake(Func<ReplicaId, bool> isBusy, out ReplicaId to, out ProtocolMessage message)
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            if (isBusy(_waiting[i].To))
                continue;
            to = _waiting[i].To;
            message = _waiting[i].Message;
            _lastSent[to] = _waiting[i].Name;
            _bytes[to.Value] -= _waiting[i].Bytes;
            _waiting.RemoveAt(i);
            return true;
        }
        to = default;
        message = null!;
        return false;
    }

    /// <summary>Drops the queue for a peer whose link changed. The peer reports what it lacks.</summary>
    public void Drop(ReplicaId to)
    {
        _waiting.RemoveAll(w => w.To == to);
        _bytes[to.Value] = 0;
        _lastSent.Remove(to);
    }

    private static long BytesOf(ProtocolMessage message) =>
        message switch
        {
            Assignment m => m.Batch.Bytes.Length,
            Body m => m.Batch.Bytes.Length,
            Request m => m.Envelopes.Sum(static e => (long)e.Length),
            _ => 0,
        };

    private static Name NameOf(ProtocolMessage message) =>
        message switch
        {
            Assignment { Order.Statement: var o } => new Name(o.View, o.Slot, o.Digest, -1),
            Body m => new Name(default, m.Slot, m.Batch.Digest, 0),
            Request { Envelopes: var e } => new Name(default, 0, e[0].Id.Digest, e.Length),
            _ => default,
        };
}
