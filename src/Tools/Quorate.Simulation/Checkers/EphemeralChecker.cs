namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks that ephemeral nodes live exactly as long as their session (sessions.md §1, §6.1). EphemeralGone: a read that starts after a
/// session is known to have ended finds none of its nodes. EphemeralLives: no read misses a node between its acknowledged creation and the
/// last proof that its session was alive (or the request to delete it). Events use the simulation's global order. Only reads after a sync
/// count, because others may be stale.
/// </summary>
internal sealed class EphemeralChecker
{
    private readonly SortedDictionary<long, long> _ended = [];
    private readonly SortedDictionary<long, long> _proved = [];
    private readonly SortedDictionary<string, List<Holding>> _holdings = new(StringComparer.Ordinal);
    private readonly List<(string Path, int Client, long Called, long Returned)> _absences = [];

    /// <summary>An interval in which a session is known to own a node.</summary>
    private sealed class Holding(long session, long from)
    {
        public readonly long Session = session,
            From = from;
        public long Until = long.MaxValue;
    }

    /// <summary>The number of reads that were checked.</summary>
    public long Looks { get; private set; }

    /// <summary>Records that the creation of a node was acknowledged.</summary>
    public void Made(string path, long session, long order)
    {
        if (!_holdings.TryGetValue(path, out var list))
            _holdings.Add(path, list = []);
        if (list.Count == 0 || list[^1].Session != session || list[^1].Until != long.MaxValue)
            list.Add(new Holding(session, order));
    }

    /// <summary>Records that the deletion of a node was requested.</summary>
    public void Leaving(string path, long session, long order)
    {
        if (_holdings.TryGetValue(path, out var list) && list[^1].Session == session)
            list[^1].Until = Math.Min(list[^1].Until, order);
    }

    /// <summary>Records that a request was answered, which proves that its session was alive when it was sent.</summary>
    public void Proved(long session, long called)
    {
        if (session != 0 && (!_proved.TryGetValue(session, out long before) || before < called))
            _proved[session] = called;
    }

    /// <summary>Records that a client was notified that its session expired or was closed.</summary>
    public void Ended(long session, long order) => _ended.TryAdd(session, order);

    public void SawOwner(string path, int client, long owner, long called)
    {
        Looks++;
        if (_ended.TryGetValue(owner, out long end) && end < called)
            throw new BreachException(
                "EphemeralGone",
                $"client {client} read {path} of session 0x{owner:x} at {called}, but that session had ended at {end}"
            );
    }

    public void SawNone(string path, int client, long called, long returned)
    {
        Looks++;
        _absences.Add((path, client, called, returned));
    }

    /// <summary>Checks EphemeralLives. Call it at the end of the run.</summary>
    public void Check()
    {
        foreach (var (path, client, called, returned) in _absences)
        {
            if (!_holdings.TryGetValue(path, out var list))
                continue;
            foreach (var holding in list)
            {
                if (holding.From >= called)
                    break;
                long until = Math.Min(holding.Until, _proved.GetValueOrDefault(holding.Session));
                if (returned < until)
                    throw new BreachException(
                        "EphemeralLives",
                        $"client {client} did not find {path} at {called}..{returned}, but session 0x{holding.Session:x} owned it from "
                            + $"{holding.From} to {until}"
                    );
            }
        }
    }
}
