using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>A client connection, as the message router uses it.</summary>
internal interface IMessageConnection
{
    /// <summary>Gets the client's peer id, or 0 if it has not registered one.</summary>
    ulong Peer { get; }

    /// <summary>Determines whether the client can take more output. If not, <see cref="Messenger.Resume"/> is called when it can.</summary>
    bool TryReserveOutput();

    /// <summary>Begins the response to a query. The caller appends the payload and calls <see cref="End"/>.</summary>
    ByteWriter Begin(long query, AnswerCode code);

    void End();
}

/// <summary>A member's state for one client that publishes, subscribes or replies.</summary>
internal sealed class MessageClient(IMessageConnection connection)
{
    public const int MaxListeners = 1024;

    public IMessageConnection Connection => connection;

    /// <summary>Gets the subscriptions, by the numbers that the client assigned.</summary>
    public SortedDictionary<ulong, Listener> Listeners { get; } = [];

    /// <summary>Gets or sets the bytes of its messages that are not forwarded yet, and of its unanswered requests.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets or sets the number of unanswered requests.</summary>
    public int Queries { get; set; }

    public bool IsGone { get; set; }

    /// <summary>Sends a success response without a payload.</summary>
    public void Answer(long query)
    {
        if (IsGone)
            return;
        connection.Begin(query, AnswerCode.Done);
        connection.End();
    }

    public void Refuse(long query, string reason)
    {
        connection.Begin(query, AnswerCode.Invalid).Text(reason);
        connection.End();
    }
}

/// <summary>A message that is queued for a listener.</summary>
/// <param name="Value">The payload, shared by all receivers.</param>
/// <param name="Time">The wall-clock time in milliseconds.</param>
/// <param name="Ticket">The id for the reply, or 0 if none is expected.</param>
/// <param name="Missed">Messages to this topic that were lost between members before it.</param>
/// <param name="Name">The id by which a client that moves to another member skips duplicates.</param>
internal readonly record struct QueuedMessage(
    ReadOnlyMemory<byte> Value,
    long Time,
    ulong Ticket = 0,
    long Missed = 0,
    MessageId Name = default
);

/// <summary>
/// A subscription and its bounded queue. On overflow, the oldest messages are dropped and counted, so that a slow reader delays no other
/// client.
/// </summary>
internal sealed class Listener(MessageClient client, Topic topic)
{
    public const int MaxMessages = 1024;
    public const long MaxBytes = 1024 * 1024;

    /// <summary>The size limit of a response, which its last message may exceed.</summary>
    private const int AnswerBytes = 128 * 1024;

    private readonly Queue<QueuedMessage> _queue = new();
    private long _missed;

    public MessageClient Client => client;
    public Topic Topic => topic;

    // Its places in the indexes of TopicListeners.
    public int TopicIndex { get; set; }
    public ulong Peer { get; set; }
    public LinkedListNode<Listener>? IdlePlace { get; set; }

    /// <summary>Gets the id of the client's pending query for messages, or 0 while it is processing the last batch.</summary>
    public long PendingQuery { get; private set; }

    private int MaxBatchSize { get; set; }

    public bool IsIdle => PendingQuery != 0 && _queue.Count == 0;

    /// <summary>Gets or sets a value indicating whether it waits to be flushed.</summary>
    public bool NeedsFlush { get; set; }

    public bool HasQueue => _queue.Count > 0;

    public long Bytes { get; private set; }

    /// <summary>Gets the requests that were delivered to the client and await its reply.</summary>
    public SortedSet<ulong> Tickets { get; } = [];

    public bool IsGone { get; set; }

    public void Ask(long query, int max)
    {
        PendingQuery = query;
        MaxBatchSize = Math.Max(1, max);
    }

    public void Add(in QueuedMessage message)
    {
        _queue.Enqueue(message);
        Bytes += message.Value.Length;
    }

    /// <summary>Determines whether a message of this size fits without dropping the oldest one.</summary>
    public bool HasCapacityFor(int bytes) => _queue.Count == 0 || (_queue.Count < MaxMessages && Bytes + bytes <= MaxBytes);

    /// <summary>Drops the oldest message and counts the loss.</summary>
    public QueuedMessage Drop()
    {
        var message = Take();
        long lost = message.Missed + 1;
        Mutants.Swap(Mutant.MessageLossUncounted, ref lost, 0);
        _missed += lost;
        return message;
    }

    public QueuedMessage Take()
    {
        var message = _queue.Dequeue();
        Bytes -= message.Value.Length;
        return message;
    }

    /// <summary>Sends the queued messages if the client has a pending query.</summary>
    public void TryFlush(Messenger messenger)
    {
        while (_queue.TryPeek(out var late) && !messenger.IsWanted(late))
            Take();
        if (PendingQuery == 0 || _queue.Count == 0 || !client.Connection.TryReserveOutput())
            return;
        var w = client.Connection.Begin(PendingQuery, AnswerCode.Done);
        PendingQuery = 0;
        int at = w.Length;
        int count = 0;
        w.Int32(0);
        while (count < MaxBatchSize && _queue.Count > 0 && w.Length - at < AnswerBytes)
        {
            var message = Take();
            if (!messenger.IsWanted(message))
                continue;
            if (message.Ticket != 0)
                Tickets.Add(message.Ticket);
            w.Int64(_missed + message.Missed);
            w.Int64(message.Time);
            w.UInt64(message.Ticket);
            message.Name.Write(w);
            w.Sized(message.Value.Span);
            _missed = 0;
            count++;
        }
        w.PatchInt32(at, count);
        client.Connection.End();
    }

    /// <summary>Confirms the subscription. From now on, the client receives every message.</summary>
    public void Begun(long query)
    {
        client.Connection.Begin(query, AnswerCode.Done).Int32(0);
        client.Connection.End();
    }
}
