namespace Quorate.Primitives;

/// <summary>Holds the number of each session's last command that the leader has prepared but not yet applied.</summary>
internal sealed class PendingNumbers
{
    private readonly Dictionary<long, (long Number, long Sequence)> _last = [];
    private readonly Queue<(long Sequence, long Session)> _prepared = new();

    /// <summary>Gets the number, or null if the session has no pending command.</summary>
    public long? Of(long session) => _last.TryGetValue(session, out var last) ? last.Number : null;

    public void Add(long sequence, long session, long number)
    {
        _last[session] = (number, sequence);
        _prepared.Enqueue((sequence, session));
    }

    /// <summary>Forgets the commands up to a sequence number, which were applied or lost.</summary>
    public void Release(long sequence)
    {
        while (_prepared.Count > 0 && _prepared.Peek().Sequence <= sequence)
        {
            long session = _prepared.Dequeue().Session;
            if (_last.TryGetValue(session, out var last) && last.Sequence <= sequence)
                _last.Remove(session);
        }
    }
}
