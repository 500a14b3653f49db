using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Writes the core's messages to the links, and tells the core which of them are delayed or were not delivered. Entries that are no longer
/// in memory are read in the background, so that a turn never waits for the disk (DESIGN §4).
/// </summary>
internal sealed class PeerSender(CoreDriver driver, IProtocolCodec codec, PeerFrames mesh, PartitionLog log)
{
    private readonly List<ReplicaId> _undelivered = [];

    /// <summary>Gets the messages that wait for the disk or for a congested link.</summary>
    public DelayedSends Delayed { get; } = new(log, mesh) { IsBusy = mesh.IsBusy };

    /// <summary>Gets a value indicating whether <see cref="NotifyUndelivered"/> has something to report.</summary>
    public bool HasUndelivered => _undelivered.Count > 0;

    /// <summary>Sends or queues a message. Returns true if the link must be flushed.</summary>
    public bool Send(ReplicaId to, ProtocolMessage message)
    {
        if (Delayed.IsUnreported(to) && message.NamesSentEntries)
            return false; // the core sends another heartbeat when it learns of the delay
        if (!Delayed.HoldsUp(to, message))
            return Write(to, message, log);
        Delayed.Add(to, message, reads: false);
        return false;
    }

    /// <summary>Sends queued messages while the links have capacity. Returns true if any was sent.</summary>
    public bool SendDelayed()
    {
        bool sent = false;
        while (Delayed.Any && Delayed.TryTake(out var to, out var message, out var entries))
            sent |= Write(to, message, entries);
        return sent;
    }

    public void MarkUndelivered(ReplicaId to)
    {
        driver.NeedsPoll = true;
        Delayed.Drop(to); // the core resends from the peer's last acknowledgment
        if (!_undelivered.Contains(to))
            _undelivered.Add(to);
    }

    /// <summary>Notifies the core of undelivered messages, but only for links that are up. Otherwise LinkDown has covered them.</summary>
    public void NotifyUndelivered()
    {
        if (_undelivered.Count == 0)
            return;
        foreach (var to in _undelivered)
            if (mesh.IsUp(to))
                driver.Notify(new Undelivered(to));
        _undelivered.Clear();
    }

    public void NotifyDelayed()
    {
        while (Delayed.NextNotification() is { } notification)
            driver.Notify(notification);
    }

    private bool Write(ReplicaId to, ProtocolMessage message, IEntrySource entries)
    {
        var w = mesh.Begin(to, FrameKind.Protocol);
        if (w is null)
        {
            MarkUndelivered(to);
            return false;
        }
        switch (codec.Encode(message, entries, w))
        {
            case EntryRead.Here when message.MayBeOvertaken:
                Delayed.OnSent(to, message, mesh.EndPaced(to));
                return true;
            case EntryRead.Here:
                mesh.End(to);
                return true;
            case EntryRead.Later:
                mesh.Cancel(to);
                Delayed.Add(to, message);
                return false;
            default:
                mesh.Cancel(to);
                MarkUndelivered(to);
                return false;
        }
    }
}
