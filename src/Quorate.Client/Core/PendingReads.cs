namespace Quorate.Client.Core;

/// <summary>Holds the ids of the queries, watches, follows and pages that wait to be sent. They share one sequence of ids.</summary>
internal sealed class PendingReads : Queue<long>
{
    private long _lastId;

    public long NextId() => ++_lastId;

    /// <summary>Allocates an id and queues it.</summary>
    public long EnqueueNew()
    {
        Enqueue(NextId());
        return _lastId;
    }
}
