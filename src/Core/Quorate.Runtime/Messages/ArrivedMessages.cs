using Quorate.Protocols.Broadcast;

namespace Quorate.Runtime.Messages;

/// <summary>Holds the published messages of other members until the meter lets them be delivered.</summary>
internal sealed class ArrivedMessages
{
    private const long MinBytes = 4L * 1024 * 1024;
    private const long MaxBytes = 16L * 1024 * 1024;

    /// <summary>The memory of a message without its payload.</summary>
    private const int MessageBytes = 128;

    private readonly Queue<TreeDelivery> _messages = new();
    private long _bytes;

    public bool IsEmpty => _messages.Count == 0;

    /// <summary>Adds a message, and drops the oldest ones that exceed the budget. Listeners see the gap in the topic's numbers.</summary>
    /// <returns>The number of messages that were dropped.</returns>
    public int Add(in TreeDelivery message, long budget)
    {
        _messages.Enqueue(message);
        _bytes += MessageBytes + message.Payload.Length;
        int dropped = 0;
        for (; _bytes > Math.Clamp(budget, MinBytes, MaxBytes); dropped++)
            Take();
        return dropped;
    }

    public TreeDelivery Take()
    {
        var message = _messages.Dequeue();
        _bytes -= MessageBytes + message.Payload.Length;
        return message;
    }
}
