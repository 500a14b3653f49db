namespace Quorate.Runtime.Messages;

/// <summary>Queues messages for the listeners of one member within their shared memory, and writes them to their clients.</summary>
/// <param name="onDropped">Receives each message that did not fit.</param>
internal sealed class ListenerQueues(Messenger messenger, Action<QueuedMessage> onDropped)
{
    /// <summary>The limit of queued bytes for all listeners. Beyond it, listeners with a backlog lose messages.</summary>
    public const long MaxBytes = 256L * 1024 * 1024;

    private readonly Queue<Listener> _toFlush = new();
    private long _bytes;

    public bool NeedsFlush => _toFlush.Count > 0;

    public void Add(Topic topic, in QueuedMessage message)
    {
        foreach (var listener in topic.LocalListeners)
            Add(listener, message);
    }

    public void Add(Listener listener, in QueuedMessage message)
    {
        int bytes = message.Value.Length;
        long budget = Math.Min(messenger.QueueBudget, MaxBytes);
        while (!listener.HasCapacityFor(bytes) || (_bytes + bytes > budget && listener.HasQueue))
            DropOldest(listener);
        listener.Add(message);
        _bytes += bytes;
        messenger.Meter.Spend(Work.Visit);
        // One message for each of thousands of listeners that take none would exceed any budget.
        if (_bytes > 2 * budget && listener.PendingQuery == 0)
            DropOldest(listener);
        if (listener.NeedsFlush)
            return;
        listener.NeedsFlush = true;
        _toFlush.Enqueue(listener);
    }

    /// <summary>Removes the oldest message of a listener that has ended.</summary>
    public QueuedMessage TakeUnread(Listener listener)
    {
        var unread = listener.Take();
        _bytes -= unread.Value.Length;
        return unread;
    }

    public void FlushNext()
    {
        var listener = _toFlush.Dequeue();
        listener.NeedsFlush = false;
        Flush(listener);
    }

    public void Flush(Listener listener)
    {
        messenger.Meter.Spend(Work.Lookup);
        if (listener.IsGone || listener.Client.IsGone)
            return;
        long before = listener.Bytes;
        listener.TryFlush(messenger);
        _bytes -= before - listener.Bytes;
        if (listener is { IsIdle: true, IsGone: false })
            listener.Topic.LocalListeners.OnIdle(listener);
    }

    private void DropOldest(Listener listener)
    {
        var lost = listener.Drop();
        _bytes -= lost.Value.Length;
        onDropped(lost);
    }
}
