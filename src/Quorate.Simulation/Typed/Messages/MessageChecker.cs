namespace Quorate.Simulation.Typed.Messages;

/// <summary>
/// Checks the guarantees of docs/messages.md. MessagesOnce: no listener receives a message twice, and no request reaches two responders.
/// MessagesInOrder: a publisher's messages arrive in order while neither it nor the listener reconnects. RepliesFit: each reply matches its
/// request.
/// </summary>
internal sealed class MessageChecker
{
    private readonly HashSet<(int Listener, int Publisher, long Number)> _heard = [];
    private readonly Dictionary<(int Listener, long At, int Publisher, long From), long> _last = [];
    private readonly HashSet<long> _asked = [];

    /// <summary>Messages that were heard, and questions that were answered.</summary>
    public long Heard => _heard.Count;
    public long Replies { get; private set; }

    /// <param name="listener">Who, and on which of his connections.</param>
    /// <param name="publisher">Of whom, and on which of his.</param>
    /// <param name="number">Which one.</param>
    public void Receive((int Client, long Connection) listener, (int Client, long Connection) publisher, long number)
    {
        if (!_heard.Add((listener.Client, publisher.Client, number)))
            throw new BreachException("MessagesOnce", $"client {listener.Client} hears {number} of client {publisher.Client} again");
        var way = (listener.Client, listener.Connection, publisher.Client, publisher.Connection);
        if (_last.TryGetValue(way, out long last) && number <= last)
            throw new BreachException("MessagesInOrder",
                $"client {listener.Client} hears message {number} of client {publisher.Client} behind {last}");
        _last[way] = number;
    }

    /// <summary>Somebody is asked this.</summary>
    public void Seen(long query)
    {
        if (!_asked.Add(query)) throw new BreachException("MessagesOnce", $"question {query} is seen again");
    }

    public void Replied(long query, long reply)
    {
        if (reply != -query || !_asked.Contains(query))
            throw new BreachException("RepliesFit", $"question {query} is answered by {reply}");
        Replies++;
    }

    public void Check()
    {
        if (Heard < 10 || Replies == 0)
            throw new BreachException("SeesEnough", $"{Heard} messages were heard, and {Replies} questions answered: that shows nothing");
    }
}
