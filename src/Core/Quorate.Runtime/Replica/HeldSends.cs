namespace Quorate.Runtime.Replica;

/// <summary>Holds the messages that may be sent only after a write is durable (DESIGN §3, Tickets).</summary>
/// <param name="send">Sends a message, and returns true if the link must be flushed.</param>
internal sealed class HeldSends(Func<ReplicaId, ProtocolMessage, bool> send)
{
    private readonly List<(ReplicaId To, ProtocolMessage Message, Ticket After)> _held = [];

    public void Add(ReplicaId to, ProtocolMessage message, Ticket after) => _held.Add((to, message, after));

    public void Drop(ReplicaId peer) => _held.RemoveAll(held => held.To == peer);

    /// <summary>Sends the messages whose writes are durable, in order. Returns true if a link must be flushed.</summary>
    public bool Release(Ticket durable)
    {
        int kept = 0;
        bool sent = false;
        for (int i = 0; i < _held.Count; i++)
        {
            var held = _held[i];
            if (held.After <= durable)
                sent |= send(held.To, held.Message);
            else
                _held[kept++] = held;
        }
        _held.RemoveRange(kept, _held.Count - kept);
        return sent;
    }
}
