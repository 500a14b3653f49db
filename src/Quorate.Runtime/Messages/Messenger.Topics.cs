using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>
/// Tracks the listeners at each member. Members exchange all their topics when a link comes up, and changes afterwards, so that messages go
/// only where they are wanted. A new subscription is confirmed once the other members know of it.
/// </summary>
internal sealed partial class Messenger
{
    /// <summary>The size limit of a topics frame, which its last topic may exceed.</summary>
    private const int TopicsBytes = 64 * 1024;

    /// <summary>How long a new subscription waits for a member that does not confirm it.</summary>
    private const long BeginMicros = 1_000_000;

    /// <summary>The delay before topics are resent to a congested member.</summary>
    private const long RetryMicros = 10_000;

    private readonly TopicTable _topics = new();
    private readonly List<MessagePeer> _others = []; // by their ids
    private readonly List<Topic> _changed = [];
    private readonly Queue<PendingSubscription> _pendingSubscriptions = new();
    private readonly bool[] _isLinked = new bool[256];
    private readonly bool[] _supportsMessages = new bool[256];
    private long _change = 1;

    private long NextTopics
    {
        get
        {
            long wake = _pendingSubscriptions.TryPeek(out var first) ? first.Until : Instant.Never;
            return _others.Exists(static o => o.NeedsAllTopics || o.Known > 0) ? Math.Min(wake, _now.Micros + RetryMicros) : wake;
        }
    }

    /// <summary>Handles a client's query for messages, and subscribes the client if necessary.</summary>
    public void Take(MessageClient client, long query, in TopicKey key, in ReceiveOptions wanted)
    {
        if (!client.Listeners.TryGetValue(wanted.Number, out var listener))
        {
            if (client.Listeners.Count == MessageClient.MaxListeners)
            {
                client.Refuse(query, $"a client can have at most {MessageClient.MaxListeners} subscriptions");
                return;
            }
            listener = new Listener(client, _topics.Get(key));
            client.Listeners.Add(wanted.Number, listener);
            listener.Topic.LocalListeners.Add(listener);
            Changed(listener.Topic);
        }
        if (wanted.Begins)
        {
            _pendingSubscriptions.Enqueue(
                new PendingSubscription(listener, query, _changed.Count > 0 ? _change + 1 : _change, _now.Micros + BeginMicros)
            );
            return;
        }
        listener.Ask(query, wanted.MaxMessages);
        _queues.Flush(listener);
    }

    /// <summary>Lets messages for a client's peer id reach the subscriptions that it began before it had one.</summary>
    public void OnPeerAnnounced(MessageClient client)
    {
        Meter.Spend((long)Work.Lookup * client.Listeners.Count);
        foreach (var listener in client.Listeners.Values)
            listener.Topic.LocalListeners.IndexByPeer(listener);
    }

    /// <summary>Ends a subscription.</summary>
    public void Leave(MessageClient client, long query, ulong number)
    {
        if (client.Listeners.Remove(number, out var listener))
        {
            Detach(listener);
            EndQueriesOf(listener);
        }
        client.Answer(query);
    }

    /// <summary>Records whether a peer supports messages. Its facts may arrive before the local half of the link is up.</summary>
    public void OnFacts(ReplicaId peer, bool knowsMessages)
    {
        _supportsMessages[peer.Value] = knowsMessages;
        AddPeer(peer);
    }

    public void OnLinkUp(ReplicaId peer)
    {
        _isLinked[peer.Value] = true;
        AddPeer(peer);
    }

    public void OnLinkDown(ReplicaId peer)
    {
        _isLinked[peer.Value] = _supportsMessages[peer.Value] = false;
        if (_others.RemoveAll(o => o.Id == peer) == 0)
            return;
        _topics.Forget(peer);
        if (_unicasts.Count + _pendingReplies.Count > 0) // its first call compiles many methods, which would delay the election
            FailRequestsOf(peer);
        _tree.Down(_now, peer, _treeOutbox);
    }

    /// <summary>Adds a peer once it is linked and known to support messages.</summary>
    private void AddPeer(ReplicaId peer)
    {
        bool isAble = _supportsMessages[peer.Value];
        Mutants.Swap(Mutant.MessageToStranger, ref isAble, true);
        if (!_isLinked[peer.Value] || !isAble || _others.Exists(o => o.Id == peer))
            return;
        int at = _others.FindIndex(o => o.Id > peer);
        _others.Insert(at < 0 ? _others.Count : at, new MessagePeer(peer));
        _tree.Up(_now, peer, _treeOutbox);
    }

    /// <summary>Determines whether another member has, or may have, a listener.</summary>
    private bool IsWantedElsewhere(Topic? topic)
    {
        bool isWanted = topic is { HasOthers: true } || _others.Exists(static o => !o.HasAnnounced) || _routes.HasUnlinkedMembers;
        Mutants.Swap(Mutant.MessageToNobody, ref isWanted, true);
        return isWanted;
    }

    private void Detach(Listener listener)
    {
        Meter.Spend(Work.Change);
        listener.IsGone = true;
        listener.Topic.LocalListeners.Remove(listener);
        Changed(listener.Topic);
    }

    private void EndQueriesOf(Listener listener)
    {
        while (listener.HasQueue)
        {
            var unread = _queues.TakeUnread(listener);
            var end = MessageOutcome.Nobody; // another listener may answer it
            Mutants.Swap(Mutant.MessageUnseenLost, ref end, MessageOutcome.Gone);
            if (unread.Ticket != 0)
                CompleteReply(unread.Ticket, end, default);
        }
        foreach (ulong ticket in listener.Tickets.ToArray())
            CompleteReply(ticket, MessageOutcome.Gone, default);
    }

    private void Changed(Topic topic)
    {
        if (topic.IsChanged)
            return;
        topic.IsChanged = true;
        _changed.Add(topic);
    }

    private void AnnounceTopics()
    {
        if (_changed.Count > 0)
        {
            _change++;
            foreach (var other in _others)
                if (!other.NeedsAllTopics)
                    other.NeedsAllTopics = !TrySendTopics(other.Id, _changed, isAll: false);
            foreach (var topic in _changed)
            {
                topic.AnnouncedCount = topic.LocalListeners.Count;
                topic.IsChanged = false;
                _topics.RemoveIfEmpty(topic);
            }
            _changed.Clear();
        }
        foreach (var other in _others)
        {
            if (other.NeedsAllTopics)
                other.NeedsAllTopics = !TrySendTopics(other.Id, _topics.All, isAll: true);
            if (other.Known > 0)
                Confirm(other);
        }
        while (_pendingSubscriptions.TryPeek(out var first) && (first.Until <= _now.Micros || AllKnow(first.Change)))
        {
            _pendingSubscriptions.Dequeue();
            if (!first.Listener.IsGone)
                first.Listener.Begun(first.Query);
        }
    }

    /// <summary>Confirms a peer's topic changes, for which its new subscriptions are waiting.</summary>
    private void Confirm(MessagePeer other)
    {
        if (_routes.Begin(other.Id) is not { } w)
            return;
        w.Byte((byte)MessageFrame.Known);
        w.Int64(other.Known);
        _routes.End(other.Id);
        other.Known = 0;
    }

    private bool AllKnow(long change)
    {
        Mutants.Swap(Mutant.MessageBegunUntold, ref change, 0);
        return _others.TrueForAll(o => o.Knows >= change);
    }

    /// <summary>Sends topics to a peer. Returns false if the link could not take all of them.</summary>
    private bool TrySendTopics(ReplicaId to, IReadOnlyList<Topic> topics, bool isAll)
    {
        int next = 0;
        do
        {
            if (_routes.Begin(to) is not { } w)
                return false;
            w.Byte((byte)MessageFrame.Topics);
            int change = w.Length;
            int count = 0;
            w.Int64(0);
            w.Bool(isAll && next == 0);
            int counted = w.Length;
            w.Int32(0);
            for (; next < topics.Count && w.Length - change < TopicsBytes; next++)
            {
                var topic = topics[next];
                if (isAll && topic.LocalListeners.Count == 0)
                    continue;
                w.Byte((byte)topic.Key.Role);
                w.Text(topic.Key.Name);
                w.Int32(topic.LocalListeners.Count);
                count++;
            }
            w.PatchInt32(counted, count);
            if (next == topics.Count)
                w.PatchInt64(change, _change);
            _routes.End(to);
        } while (next < topics.Count);
        return true;
    }

    private bool ReceiveTopics(ReplicaId from, ref ByteReader r)
    {
        long change = r.Int64();
        if (r.Bool())
            _topics.Forget(from);
        for (int left = r.Count(9); left > 0 && r.Ok; left--)
        {
            var key = new TopicKey((TopicRole)r.Byte(), r.Text());
            int count = r.Int32();
            if (r.Failed)
                return false;
            var topic = _topics.Get(key);
            topic.Set(from, count);
            _topics.RemoveIfEmpty(topic);
        }
        if (r.Failed || !r.AtEnd)
            return false;
        if (change == 0)
            return true; // more of it follows
        if (_others.Find(o => o.Id == from) is { } other)
        {
            other.HasAnnounced = true;
            other.Known = change;
        }
        return true;
    }

    private bool ReceiveKnown(ReplicaId from, ref ByteReader r)
    {
        long change = r.Int64();
        if (_others.Find(o => o.Id == from) is { } other)
            other.Knows = Math.Max(other.Knows, change);
        return r.Ok && r.AtEnd;
    }

    /// <summary>A new subscription that is confirmed once the other members know of it.</summary>
    private readonly record struct PendingSubscription(Listener Listener, long Query, long Change, long Until);
}

/// <summary>The parameters of a client's query for messages.</summary>
/// <param name="Number">The client's id for the subscription.</param>
/// <param name="Begins">Whether the query only awaits the confirmation of the subscription.</param>
/// <param name="MaxMessages">The maximum number of messages in one response.</param>
internal readonly record struct ReceiveOptions(ulong Number, bool Begins, int MaxMessages);
