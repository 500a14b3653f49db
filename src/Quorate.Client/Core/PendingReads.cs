namespace Quorate.Client.Core;

/// <summary>Holds the ids of the queries, watches, follows and pages that wait to be sent. They share one sequence of ids.</summary>
internal sealed class PendingReads
{
    private long _lastId;

    public Queue<long> Ordinary { get; } = [];

    /// <summary>Gets the reads that concern locks, which overtake the others (links.md §4).</summary>
    public Queue<long> Urgent { get; } = [];

    public int Count => Ordinary.Count + Urgent.Count;

    public long NextId() => ++_lastId;

    public void Enqueue(long id, bool isUrgent = false) => (isUrgent ? Urgent : Ordinary).Enqueue(id);

    /// <summary>Allocates an id and queues it.</summary>
    public long EnqueueNew(bool isUrgent = false)
    {
        Enqueue(NextId(), isUrgent);
        return _lastId;
    }

    public void Clear()
    {
        Ordinary.Clear();
        Urgent.Clear();
    }
}
