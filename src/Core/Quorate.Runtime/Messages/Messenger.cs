using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>
/// Routes messages between clients (docs/build/messages.md): to all listeners of a topic, to one of them, or as requests with replies.
/// Messages are never stored, and are delivered at most once. They are sent in <see cref="Poll"/>, after the turn's consensus traffic.
/// </summary>
internal sealed partial class Messenger
{
    /// <summary>The limit of a client's pending bytes. A client that observes <see cref="MessageLimits"/> never reaches it.</summary>
    private const long MaxClientBytes = 4L * (MessageLimits.OpenBytes + MessageLimits.MaxBytes);

    /// <summary>The memory of a message that is being sent, without its value and with the longest topic.</summary>
    private const int SendingBytes = 1536;

    /// <summary>How long publishers wait for a slow member. After that, it misses the messages that do not fit.</summary>
    private const long SlowPeerTimeoutMicros = 200_000;

    private readonly IMessageRoutes _routes;
    private readonly ReplicaId _self;
    private readonly bool _checks;
    private readonly Queue<OutgoingMessage> _outgoing = new();
    private readonly ListenerQueues _queues;
    private Instant _now;
    private TurnMeter.Claim _claim;
    private TurnMeter.Claim _tidyClaim;

    /// <summary>The listeners of closed connections, and then the requests that have ended with a listener or a peer.</summary>
    private readonly DeferredWork _detaching,
        _ending;

    /// <summary>Whether the meter has stopped forwarding, or the other work.</summary>
    private bool _isPostponed,
        _isUntidy;

    /// <summary>The memory of client messages that are not forwarded or answered yet.</summary>
    private long _sending;

    /// <summary>Creates the router.</summary>
    /// <param name="life">A number that is higher than that of any earlier start.</param>
    /// <param name="checks">Whether the invariants of the broadcast trees are checked after every turn.</param>
    public Messenger(Instant now, IMessageRoutes routes, ReplicaId self, ulong life, bool checks = false)
    {
        _now = now;
        _routes = routes;
        _self = self;
        _checks = checks;
        _queues = new(this, OnDropped);
        _exchange = new(routes, _topics, _others, MayTidy);
        _detaching = new(MayTidy);
        _ending = new(() => _detaching.IsEmpty && MayTidy()); // a request must not look for another listener among those that have left
        _tree.Start(now, self, life, _treeOutbox);
    }

    public TurnMeter Meter { get; init; } = new();

    /// <summary>The share of the member's memory for messages that wait for listeners.</summary>
    public long QueueBudget { get; set; } = ListenerQueues.MaxBytes;

    /// <summary>Gets the number of client messages that were forwarded since the start.</summary>
    public long Passed { get; private set; }

    /// <summary>Gets the number of messages that were dropped because local listeners read too slowly.</summary>
    public long Lost { get; private set; }

    public long NextWake
    {
        get
        {
            if (_treeOutbox.Messages.Count > 0 || _isPostponed || _isUntidy || _exchange.HasChanges || _topics.HasForgotten)
                return 0;
            long wake = Math.Min(Math.Min(NextTopics, NextExpiry), _tree.NextWake);
            if (_outgoing.Count > 0)
                foreach (var other in _others)
                    if (other.FullSince != Instant.Never)
                        wake = Math.Min(wake, other.FullSince + SlowPeerTimeoutMicros);
            return wake;
        }
    }

    /// <summary>Publishes a message to all subscribers. The client gets its response when the message has been forwarded.</summary>
    public void Publish(MessageClient client, long query, string topic, ReadOnlySpan<byte> value)
    {
        if (!Admits(client, query, value.Length))
            return;
        byte[] message = BroadcastMessage.Write(topic, _now.WallMillis, value);
        _outgoing.Enqueue(new OutgoingMessage(client, query, topic, message, message.Length - value.Length, null));
    }

    public void BeginTurn(Instant now) => _now = now;

    /// <summary>Forwards and delivers messages. It runs once per turn, after the consensus traffic.</summary>
    public void Poll(Instant now)
    {
        _now = now;
        _isPostponed = _isUntidy = false;
        _detaching.Continue();
        _ending.Continue();
        if (_others.Exists(static o => o.IsBehind))
            _exchange.Announce(Meter); // before messages use up the link
        FlushListeners(); // first, so that a listener that keeps reading loses no message
        while (_outgoing.TryPeek(out var next) && MaySend() && MayStep())
        {
            DeliverNextArrival();
            _outgoing.Dequeue();
            Passed++;
            if (next.Unicast is { } one)
                Send(one);
            else
                Forward(next);
        }
        ExpireRequests();
        _exchange.Announce(Meter);
        ConfirmSubscriptions();
        PollTree();
        SendReports();
        if (_checks)
            _tree.CheckInvariants();
        FlushListeners();
        Meter.EndStep();
    }

    private bool MayStep()
    {
        _isPostponed |= !Meter.MayStep(TurnActivity.CatchingUp, ref _claim);
        return !_isPostponed;
    }

    /// <summary>Asks for a step of the work that is not forwarding. It has its own share, so that a flood of messages cannot stop it.</summary>
    private bool MayTidy()
    {
        _isUntidy |= !Meter.MayStep(TurnActivity.Upkeep, ref _tidyClaim);
        return !_isUntidy;
    }

    private void FlushListeners()
    {
        while (_queues.NeedsFlush && MayStep())
            _queues.FlushNext();
    }

    /// <summary>Resumes delivery to a client that can take output again.</summary>
    public void Resume(MessageClient client)
    {
        foreach (var listener in client.Listeners.Values)
            _queues.Flush(listener);
    }

    /// <summary>Removes a client that has disconnected.</summary>
    public void Forget(MessageClient client)
    {
        client.IsGone = true;
        var enclosing = Meter.Current;
        Listener[] listeners = [.. client.Listeners.Values];
        _detaching.Add(listeners, Detach);
        _ending.Add(listeners.SelectMany(TicketsOf), Complete);
        Meter.Resume(enclosing);
        client.Listeners.Clear();
    }

    private bool Admits(MessageClient client, long query, int bytes)
    {
        if (bytes > MessageLimits.MaxBytes)
            client.Refuse(query, $"a message can have at most {MessageLimits.MaxBytes} bytes, but this one has {bytes}");
        else if (client.Bytes > MaxClientBytes)
            client.Refuse(query, "this client has too many pending messages");
        else if (_sending + bytes > Math.Max(QueueBudget, MaxClientBytes) * (bytes + client.Bytes <= ClientMemory.ModestBytes ? 2 : 1))
            client.Refuse(query, "this member's memory for messages is used up: send less at once, or raise clientMemoryBudget");
        else
        {
            client.Bytes += bytes;
            _sending += bytes + SendingBytes;
            return true;
        }
        return false;
    }

    private void Release(MessageClient client, int bytes)
    {
        client.Bytes -= bytes;
        _sending -= bytes + SendingBytes;
    }

    /// <summary>Determines whether every peer either has capacity or has exceeded its timeout.</summary>
    private bool MaySend()
    {
        bool may = true;
        long timeout = SlowPeerTimeoutMicros;
        Mutants.Swap(Mutant.MessageWaitsForEver, ref timeout, Instant.Never);
        foreach (var other in _others)
        {
            if (_routes.HasCapacity(other.Id))
                other.FullSince = Instant.Never;
            else if (other.FullSince == Instant.Never)
                other.FullSince = _now.Micros;
            may &= other.FullSince == Instant.Never || _now.Micros - other.FullSince >= timeout;
        }
        return may;
    }

    private void Forward(in OutgoingMessage message)
    {
        Meter.Spend(Work.Lookup + message.Message.Length);
        Release(message.Client, message.Value.Length);
        var topic = _topics.Find(new TopicKey(TopicRole.Subscriber, message.Topic));
        var name = IsWantedElsewhere(topic) ? Broadcast(topic, message.Message, message.Start) : default;
        if (name != default)
            topic?.LastBroadcast = (name, _now.Micros);
        if (topic is not null)
            _queues.Add(topic, new QueuedMessage(message.Value, _now.WallMillis, Name: name));
        message.Client.Answer(message.Query);
    }

    private void OnDropped(QueuedMessage lost)
    {
        Lost++;
        if (lost.Ticket != 0)
            CompleteReply(lost.Ticket, MessageOutcome.Crowded, default);
    }

    /// <summary>A client's message that waits to be forwarded.</summary>
    /// <param name="Start">The offset of the payload.</param>
    /// <param name="Unicast">The request if it goes to a single listener, or <see langword="null"/>.</param>
    private readonly record struct OutgoingMessage(
        MessageClient Client,
        long Query,
        string Topic,
        byte[] Message,
        int Start,
        UnicastRequest? Unicast
    )
    {
        public ReadOnlyMemory<byte> Value => Message.AsMemory(Start);
    }
}
