namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks ZooKeeper-style locks. LockExclusion: two clients never consider themselves the owner at the same time. A client does so from the
/// acknowledged creation of the node until it requests the deletion, while it is connected. FencingGrows: each owner's token (the zxid that
/// created its node) is higher than all earlier ones, so a resource can reject late requests from earlier owners.
/// </summary>
internal sealed class LockChecker(int locks)
{
    private readonly int[] _owner = new int[locks];
    private readonly long[] _session = new long[locks];
    private readonly long[] _token = new long[locks];

    /// <summary>The number of ownerships that were checked.</summary>
    public long Owned { get; private set; }

    /// <summary>Records that a client was granted the lock, or reconnected with the session that holds it.</summary>
    public void AssumeHeld(int number, int client, long session, long token)
    {
        if (_owner[number] != 0 && _owner[number] != client)
            throw new BreachException(
                "LockExclusion",
                $"client {client} (session 0x{session:x}) and client {_owner[number]} (session 0x{_session[number]:x}) both own lock "
                    + $"{number}"
            );
        if (token < _token[number] || (token == _token[number] && session != _session[number]))
            throw new BreachException(
                "FencingGrows",
                $"client {client} (session 0x{session:x}) owns lock {number} with token 0x{token:x}, after session 0x{_session[number]:x} with 0x{_token[number]:x}"
            );
        Owned++;
        _owner[number] = client;
        _session[number] = session;
        _token[number] = token;
    }

    /// <summary>Records that a client released the lock or lost its connection.</summary>
    public void StopAssumingHeld(int number, int client)
    {
        if (_owner[number] == client)
            _owner[number] = 0;
    }
}
