namespace Quorate.Runtime.Frontends;

/// <summary>
/// Limits the client work in one turn of the event loop, so that heartbeats are sent on time under any load. Beyond
/// <see cref="ServingLimits.TurnBytes"/>, connections queue for later turns. Long responses are produced in slices from a separate queue.
/// </summary>
internal sealed class TurnBudget(ServingLimits options)
{
    /// <summary>The fixed cost of a request, in addition to its bytes and those of its response.</summary>
    public const int RequestBytes = 256;

    /// <summary>
    /// The maximum number of connections that one turn sends to. A widely watched change is delivered over several turns.
    /// </summary>
    public const int MaxSends = 1024;

    private readonly Queue<PacedConnection> _waiting = new();
    private readonly Queue<PacedConnection> _long = new();
    private readonly Queue<PacedConnection> _unsent = new();
    private long _spent;
    private int _sends;

    /// <summary>Gets whether a connection must queue, because the budget is used up or others are already waiting.</summary>
    public bool IsOver => _spent >= options.TurnBytes || _waiting.Count > 0;

    public bool HasWork => _waiting.Count > 0 || _long.Count > 0 || _unsent.Count > 0;

    public void Spend(long bytes) => _spent += bytes;

    public void Enqueue(PacedConnection client) => _waiting.Enqueue(client);

    /// <summary>Determines whether a connection may send in this turn. Otherwise, queues it for a later one.</summary>
    public bool MaySend(PacedConnection client)
    {
        if (_sends < MaxSends)
        {
            _sends++;
            return true;
        }
        _unsent.Enqueue(client);
        return false;
    }

    public void EnqueueLongResponse(PacedConnection client) => _long.Enqueue(client);

    /// <summary>Continues long responses, sends deferred output, and gives the next queued connections their turn.</summary>
    public void Poll()
    {
        long left = options.TurnBytes / 2;
        for (int n = _long.Count; n > 0 && left > 0; n--)
            left -= _long.Dequeue().TakeLongTurn();
        for (; _unsent.Count > 0 && _sends < MaxSends; _sends++)
            _unsent.Dequeue().Send();
        _sends = 0;
        _spent = 0;
        while (_waiting.Count > 0 && _spent < options.TurnBytes)
            _spent += _waiting.Dequeue().GrantTurn();
    }
}
