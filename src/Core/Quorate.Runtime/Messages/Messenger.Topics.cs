using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>
/// Tracks the listeners at each member. Members exchange all their topics when a link comes up, and changes afterwards, so that messages go
/// only where they are wanted. A new subscription is confirmed once the other members know of it.
/// </summary>
internal sealed partial class Messenger
{
    /// <summary>How long a new subscription waits for a member that does not confirm it.</summary>
    private const long BeginMicros = 1_000_000;

    /// <summary>The delay before topics are resent to a congested member.</summary>
    private const long RetryMicros = 10_000;

    private readonly TopicTable _topics = new();
    private readonly List<MessagePeer> _others = []; // by their ids
    private readonly TopicExchange _exchange;
    private readonly Queue<PendingSubscription> _pendingSubscriptions = new();
    private readonly bool[] _isLinked = new bool[256];
    private readonly bool[] _supportsMessages = new bool[256];

    private long NextTopics
    {
        get
        {
            long wake = _pendingSubscriptions.TryPeek(out var first) ? first.Until : Instant.Never;
            return _others.Exists(static o => o.LacksTopics || o.Known > 0) ? Math.Min(wake, _now.Micros + RetryMicros) : wake;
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
            _exchange.Changed(listener.Topic);
        }
        if (wanted.Begins)
        {
            _pendingSubscriptions.Enqueue(new PendingSubscription(listener, query, _exchange.NextChange, _now.Micros + BeginMicros));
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
            _ending.Add(TicketsOf(listener), Complete);
            Meter.Resume(TurnActivity.Requests);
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
        var added = new MessagePeer(peer) { Unlisted = _topics.All.Count };
        _others.Insert(at < 0 ? _others.Count : at, added);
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
        _exchange.Changed(listener.Topic);
    }

    /// <summary>Empties the queue of a listener that has ended, and returns the outcomes of its requests.</summary>
    private IEnumerable<(ulong Ticket, MessageOutcome End)> TicketsOf(Listener listener)
    {
        while (listener.HasQueue)
        {
            var end = MessageOutcome.Nobody; // another listener may answer it
            Mutants.Swap(Mutant.MessageUnseenLost, ref end, MessageOutcome.Gone);
            yield return (_queues.TakeUnread(listener).Ticket, end);
        }
        foreach (ulong ticket in listener.Tickets.ToArray())
            yield return (ticket, MessageOutcome.Gone);
    }

    private void Complete((ulong Ticket, MessageOutcome End) request) => CompleteReply(request.Ticket, request.End, default);

    private void ConfirmSubscriptions()
    {
        while (_pendingSubscriptions.TryPeek(out var first) && (first.Until <= _now.Micros || _exchange.AllKnow(first.Change)) && MayTidy())
        {
            Meter.Spend(Work.Lookup);
            _pendingSubscriptions.Dequeue();
            if (!first.Listener.IsGone && !first.Listener.Client.IsGone)
                first.Listener.Begun(first.Query);
        }
    }

    /// <summary>A new subscription that is confirmed once the other members know of it.</summary>
    private readonly record struct PendingSubscription(Listener Listener, long Query, long Change, long Until);
}

/// <summary>The parameters of a client's query for messages.</summary>
/// <param name="Number">The client's id for the subscription.</param>
/// <param name="Begins">Whether the query only awaits the confirmation of the subscription.</param>
/// <param name="MaxMessages">The maximum number of messages in one response.</param>
internal readonly record struct ReceiveOptions(ulong Number, bool Begins, int MaxMessages);
