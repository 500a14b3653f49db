using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>A connection of a client, as messages use it.</summary>
internal interface IMessageLine
{
    /// <summary>What others know it by; 0: it has not said.</summary>
    ulong Peer { get; }

    /// <summary>It reads what it is given. Else <see cref="Messenger.GoOn"/> is called when it has.</summary>
    bool TryGetRoom();

    /// <summary>Begins the answer to one of its questions; append the rest to what is returned, and call <see cref="End"/>.</summary>
    ByteWriter Begin(long question, AnswerCode code);

    void End();
}

/// <summary>What a member keeps of a client that publishes, listens or answers.</summary>
internal sealed class MessageClient(IMessageLine line)
{
    /// <summary>Subscriptions of one client.</summary>
    public const int MostListeners = 1024;

    public IMessageLine Line => line;

    /// <summary>By the numbers that it gave them.</summary>
    public SortedDictionary<ulong, Listener> Listeners { get; } = [];

    /// <summary>Bytes of its messages that were not passed on yet, and of its questions that are open.</summary>
    public long Bytes { get; set; }

    /// <summary>Questions that are open.</summary>
    public int Questions { get; set; }

    /// <summary>Its connection is over.</summary>
    public bool IsGone { get; set; }

    /// <summary>An answer without a rest.</summary>
    public void Answer(long question)
    {
        if (IsGone) return;
        line.Begin(question, AnswerCode.Done);
        line.End();
    }

    public void Refuse(long question, string reason)
    {
        line.Begin(question, AnswerCode.Invalid).Text(reason);
        line.End();
    }
}

/// <summary>A message on its way to a listener.</summary>
/// <param name="Value">Shared by all who get it.</param>
/// <param name="Time">Wall milliseconds.</param>
/// <param name="Ticket">Of a question; 0: nobody waits for a reply.</param>
/// <param name="Missed">Messages to this topic that were lost between members before it.</param>
/// <param name="Name">For clients that come from another member.</param>
internal readonly record struct QueuedMessage(
    ReadOnlyMemory<byte> Value, long Time, ulong Ticket = 0, long Missed = 0, MessageName Name = default);

/// <summary>
/// A subscription, and what waits for it. When it is too much the oldest messages are dropped and counted: who reads slowly holds nobody
/// up.
/// </summary>
internal sealed class Listener(MessageClient client, ulong number, Topic topic)
{
    public const int MostMessages = 1024;
    public const long MostBytes = 1024 * 1024;

    /// <summary>Bytes of one answer, but for its last message.</summary>
    private const int AnswerBytes = 128 * 1024;

    private readonly Queue<QueuedMessage> _queue = new();
    private long _missed;

    public MessageClient Client => client;
    public ulong Number => number;
    public Topic Topic => topic;

    /// <summary>Its client's question for messages; 0: it is at work with the last ones.</summary>
    public long Asked { get; private set; }

    private int Most { get; set; }

    /// <summary>It waits for a message.</summary>
    public bool IsIdle => Asked != 0 && _queue.Count == 0;

    /// <summary>It is among those who are told at the end of the turn.</summary>
    public bool HasNews { get; set; }

    public bool HasQueue => _queue.Count > 0;

    /// <summary>Bytes that wait for it.</summary>
    public long Bytes { get; private set; }

    /// <summary>Questions that its client has in hand.</summary>
    public List<ulong> Tickets { get; } = [];

    public bool IsGone { get; set; }

    public void Ask(long question, int most) => (Asked, Most) = (question, Math.Max(1, most));

    public void Add(in QueuedMessage message)
    {
        _queue.Enqueue(message);
        Bytes += message.Value.Length;
    }

    /// <summary>Room for one more of so many bytes; false: drop the oldest first.</summary>
    public bool HasRoomFor(int bytes) => _queue.Count == 0 || (_queue.Count < MostMessages && Bytes + bytes <= MostBytes);

    /// <summary>The oldest is lost.</summary>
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

    /// <summary>Answers its client's question, when there is one and something to say.</summary>
    /// <param name="messenger">Knows which questions still wait for their replies.</param>
    public void TryTell(Messenger messenger)
    {
        while (_queue.TryPeek(out var late) && !messenger.IsWanted(late)) Take();
        if (Asked == 0 || _queue.Count == 0 || !client.Line.TryGetRoom()) return;
        var w = client.Line.Begin(Asked, AnswerCode.Done);
        Asked = 0;
        int at = w.Length, count = 0;
        w.Int32(0);
        while (count < Most && _queue.Count > 0 && w.Length - at < AnswerBytes)
        {
            var message = Take();
            if (!messenger.IsWanted(message)) continue;
            if (message.Ticket != 0) Tickets.Add(message.Ticket);
            w.Int64(_missed + message.Missed);
            w.Int64(message.Time);
            w.UInt64(message.Ticket);
            message.Name.Write(w);
            w.Sized(message.Value.Span);
            _missed = 0;
            count++;
        }
        w.PatchInt32(at, count);
        client.Line.End();
    }

    /// <summary>The answer to a question that begins: from now on every message comes.</summary>
    public void Begun(long question)
    {
        client.Line.Begin(question, AnswerCode.Done).Int32(0);
        client.Line.End();
    }
}
