namespace Quorate.Runtime.Frontends;

/// <summary>
/// How much work for clients one turn of the main loop does, so that heartbeats leave in time whatever clients ask. Past <see
/// cref="ServingLimits.TurnBytes"/> connections wait in a line for the next turns;
/// long answers are made in turns of their own beside it.
/// </summary>
internal sealed class TurnShare(ServingLimits options)
{
    /// <summary>What a request costs beside its bytes and those of its answer.</summary>
    public const int RequestBytes = 256;

    /// <summary>Connections that one turn sends to: a change that ten thousand clients watch is told in several turns.</summary>
    public const int Sends = 1024;

    private readonly Queue<PacedConnection> _line = new(), _long = new(), _unsent = new();
    private long _spent;
    private int _sends;

    /// <summary>A newcomer waits when this turn has done its share, and behind those who wait already.</summary>
    public bool IsOver => _spent >= options.TurnBytes || _line.Count > 0;

    /// <summary>Somebody can go on at once.</summary>
    public bool HasWork => _line.Count > 0 || _long.Count > 0 || _unsent.Count > 0;

    public void Spend(long bytes) => _spent += bytes;

    public void Line(PacedConnection client) => _line.Enqueue(client);

    /// <summary>Whether a connection's output leaves in this turn; else it is called to send in one of the next.</summary>
    public bool MaySend(PacedConnection client)
    {
        if (_sends < Sends)
        {
            _sends++;
            return true;
        }
        _unsent.Enqueue(client);
        return false;
    }

    /// <summary>Its long answer can go on.</summary>
    public void Long(PacedConnection client) => _long.Enqueue(client);

    /// <summary>Between two turns: a slice for each long answer as far as it goes, and the next ones of the line are called.</summary>
    public void Pump()
    {
        long left = options.TurnBytes / 2;
        for (int n = _long.Count; n > 0 && left > 0; n--) left -= _long.Dequeue().TakeLongTurn();
        for (; _unsent.Count > 0 && _sends < Sends; _sends++) _unsent.Dequeue().Send();
        _sends = 0;
        _spent = 0;
        while (_line.Count > 0 && _spent < options.TurnBytes) _spent += _line.Dequeue().Call();
    }
}
