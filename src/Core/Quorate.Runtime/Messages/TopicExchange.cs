using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>
/// Tells peers the number of listeners of each topic: all topics when a link comes up, and changes afterwards. Each peer has its own queue,
/// so a large table continues where the link or the meter has stopped it.
/// </summary>
/// <param name="mayStep">Asks the meter before each topic or frame.</param>
internal sealed class TopicExchange(IMessageRoutes routes, TopicTable topics, List<MessagePeer> peers, Func<bool> mayStep)
{
    /// <summary>The size limit of a topics frame, which its last topic may exceed.</summary>
    private const int FrameBytes = 8 * 1024;

    private readonly Queue<Topic> _changed = new();
    private long _change = 1;

    public bool HasChanges => _changed.Count > 0;

    /// <summary>Gets the number of the change that will cover all topics that have changed so far.</summary>
    public long NextChange => HasChanges ? _change + 1 : _change;

    public void Changed(Topic topic)
    {
        if (topic.IsChanged)
            return;
        topic.IsChanged = true;
        _changed.Enqueue(topic);
    }

    public void Announce(TurnMeter meter)
    {
        while (HasChanges && mayStep())
        {
            var topic = _changed.Dequeue();
            meter.Spend(Work.Change + (Work.Lookup * peers.Count));
            foreach (var peer in peers)
                peer.Add(topic);
            (topic.AnnouncedCount, topic.IsChanged) = (topic.LocalListeners.Count, false);
            topics.RemoveIfEmpty(topic);
            _change += HasChanges ? 0 : 1;
        }
        foreach (var peer in peers)
        {
            QueueTable(peer, meter);
            while (
                peer is { LacksTopics: true, Unlisted: 0 }
                && (!peer.IsBehind || routes.HasCapacity(peer.Id))
                && mayStep()
                && routes.Begin(peer.Id) is { } frame
            )
                Send(peer, frame, meter);
            if (peer.Known > 0)
                Confirm(peer);
        }
        for (; topics.HasForgotten && mayStep(); topics.SweepOne())
            meter.Spend(Work.Change);
    }

    public bool AllKnow(long change)
    {
        Mutants.Swap(Mutant.MessageBegunUntold, ref change, 0);
        return peers.TrueForAll(o => o.Knows >= change);
    }

    public bool ReceiveTopics(ReplicaId from, ref ByteReader r, TurnMeter meter)
    {
        long change = r.Int64();
        if (r.Bool())
            topics.Forget(from);
        for (int left = r.Count(9); left > 0 && r.Ok; left--)
        {
            var key = new TopicKey((TopicRole)r.Byte(), r.Text());
            int count = r.Int32();
            if (r.Failed)
                return false;
            meter.Spend(Work.Change);
            topics.Set(key, from, count);
        }
        if (r.Failed || !r.AtEnd)
            return false;
        if (change != 0 && peers.Find(o => o.Id == from) is { } peer) // otherwise more of it follows
            (peer.HasAnnounced, peer.Known) = (true, change);
        return true;
    }

    public bool ReceiveKnown(ReplicaId from, ref ByteReader r)
    {
        long change = r.Int64();
        if (peers.Find(o => o.Id == from) is { } peer)
            peer.Knows = Math.Max(peer.Knows, change);
        return r.Ok && r.AtEnd;
    }

    /// <summary>Goes backward, because a removal moves the last topic to an earlier place.</summary>
    private void QueueTable(MessagePeer peer, TurnMeter meter)
    {
        for (peer.Unlisted = Math.Min(peer.Unlisted, topics.All.Count); peer.Unlisted > 0 && mayStep(); meter.Spend(Work.Lookup))
            if (topics.All[--peer.Unlisted] is { LocalListeners.Count: > 0 } topic)
                peer.Add(topic);
    }

    private void Send(MessagePeer peer, ByteWriter w, TurnMeter meter)
    {
        w.Byte((byte)MessageFrame.Topics);
        int change = w.Length;
        int count = 0;
        w.Int64(0);
        w.Bool(peer.IsNew);
        int counted = w.Length;
        w.Int32(0);
        for (; w.Length - change < FrameBytes && peer.TakeTopic() is { } topic; count++)
        {
            w.Byte((byte)topic.Key.Role);
            w.Text(topic.Key.Name);
            w.Int32(topic.LocalListeners.Count);
        }
        w.PatchInt32(counted, count);
        peer.IsNew = false;
        peer.IsBehind = peer.LacksTopics;
        if (!peer.IsBehind)
            w.PatchInt64(change, _change);
        meter.Spend(((long)Work.Change * count) + w.Length - change); // what it costs the peer, which cannot refuse it
        routes.End(peer.Id);
    }

    /// <summary>Confirms a peer's topic changes, for which its new subscriptions are waiting.</summary>
    private void Confirm(MessagePeer peer)
    {
        if (routes.Begin(peer.Id) is not { } w)
            return;
        w.Byte((byte)MessageFrame.Known);
        w.Int64(peer.Known);
        routes.End(peer.Id);
        peer.Known = 0;
    }
}
