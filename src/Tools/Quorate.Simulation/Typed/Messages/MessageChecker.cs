namespace Quorate.Simulation.Typed.Messages;

/// <summary>
/// Checks the guarantees of docs/build/messages.md. MessagesOnce: no listener receives a message twice, and no request reaches two
/// responders. MessagesInOrder: a publisher's messages arrive in order while neither it nor the listener reconnects. RepliesFit: each reply
/// matches its request.
/// </summary>
internal sealed class MessageChecker
{
    private readonly HashSet<(int Listener, int Publisher, long Number)> _heard = [];
    private readonly Dictionary<(int Listener, long At, int Publisher, long From), long> _last = [];
    private readonly HashSet<long> _asked = [];

    /// <summary>The number of messages received.</summary>
    public long Heard => _heard.Count;
    public long Replies { get; private set; }

    /// <summary>Checks a received message. The listener and the publisher are each identified by client and connection.</summary>
    public void Receive((int Client, long Connection) listener, (int Client, long Connection) publisher, long number)
    {
        if (!_heard.Add((listener.Client, publisher.Client, number)))
            throw new BreachException(
                "MessagesOnce",
                $"client {listener.Client} received message {number} of client {publisher.Client} twice"
            );
        var way = (listener.Client, listener.Connection, publisher.Client, publisher.Connection);
        if (_last.TryGetValue(way, out long last) && number <= last)
            throw new BreachException(
                "MessagesInOrder",
                $"client {listener.Client} received message {number} of client {publisher.Client} after message {last}"
            );
        _last[way] = number;
    }

    /// <summary>Records that a responder received a request.</summary>
    public void Seen(long query)
    {
        if (!_asked.Add(query))
            throw new BreachException("MessagesOnce", $"request {query} was delivered twice");
    }

    public void Replied(long query, long reply)
    {
        if (reply != -query || !_asked.Contains(query))
            throw new BreachException("RepliesFit", $"request {query} got the wrong reply {reply}");
        Replies++;
    }

    public void Check()
    {
        if (Heard < 10 || Replies == 0)
            throw new BreachException(
                "SeesEnough",
                $"only {Heard} messages and {Replies} replies were received, so this run proves nothing"
            );
    }
}
