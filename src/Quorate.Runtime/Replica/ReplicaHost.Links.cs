using Quorate.Transport;

namespace Quorate.Runtime.Replica;

/// <summary>Handles link events and sends the core's messages.</summary>
internal partial class ReplicaHost
{
    public void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run)
    {
        DropHeld(peer);
        Notify(now, new LinkUp(peer, directory, run));
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        DropHeld(peer);
        Notify(now, new LinkDown(peer));
    }

    /// <summary>Drops the messages held for a peer's old link, because they may claim reports that only that link carried.</summary>
    public virtual void DropHeld(ReplicaId peer)
    {
        _held.RemoveAll(held => held.To == peer);
        _delayed.Drop(peer);
    }

    /// <summary>Prepares a message while it waits for its ticket to become durable.</summary>
    private protected virtual void MakeReady(ProtocolMessage message) { }

    /// <summary>Sends or queues a message. Returns true if the link must be flushed.</summary>
    private protected virtual bool Send(ReplicaId to, ProtocolMessage message)
    {
        if (message is BodyMessage body)
            return SendBody(to, body);
        if (!_delayed.HoldsUp(to, message))
            return Write(to, message, _log);
        _delayed.Add(to, message, reads: false);
        return false;
    }

    private bool Write(ReplicaId to, ProtocolMessage message, IEntrySource entries)
    {
        var w = _mesh.Begin(to, FrameKind.Protocol);
        if (w is null)
        {
            MarkUndelivered(to);
            return false;
        }
        switch (_codec.Encode(message, entries, w))
        {
            case EntryRead.Here:
                _mesh.End(to);
                return true;
            case EntryRead.Later:
                _mesh.Cancel(to);
                _delayed.Add(to, message);
                return false;
            default:
                _mesh.Cancel(to);
                MarkUndelivered(to);
                return false;
        }
    }

    private void MarkUndelivered(ReplicaId to)
    {
        NeedsPoll = true;
        _delayed.Drop(to); // the core resends from the peer's last acknowledgment
        if (!_undelivered.Contains(to))
            _undelivered.Add(to);
    }

    /// <summary>Notifies the core of undelivered messages, but only for links that are up. Otherwise LinkDown has covered them.</summary>
    private void NotifyUndelivered()
    {
        if (_undelivered.Count == 0)
            return;
        foreach (var to in _undelivered)
            if (_mesh.IsUp(to))
                Notify(_now, new Undelivered(to));
        _undelivered.Clear();
    }
}
