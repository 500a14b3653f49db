namespace Quorate.Simulation.Typed;

/// <summary>
/// Checks lock holders. LockExclusion: while a client holds a lock by its own clock, no other client is granted it, either in a response or
/// in the replicated state. FencingGrows: each holder's token is higher than all earlier ones.
/// </summary>
internal sealed class HolderChecker
{
    private readonly SortedDictionary<int, List<Holding>> _holdings = [];
    private readonly SortedDictionary<int, List<long>> _tokens = [];
    private readonly SortedDictionary<int, int> _lastClient = [];

    /// <summary>Clients that were told that they hold a lock.</summary>
    public long Grants { get; private set; }

    /// <summary>Grants to another client than the one that held the lock before.</summary>
    public long HandOvers { get; private set; }

    /// <summary>Of those who held it, the last one's at the end.</summary>
    public IReadOnlyList<long> TokensOf(int line) => _tokens.TryGetValue(line, out var tokens) ? tokens : [];

    /// <summary>A client was told that it holds this lock.</summary>
    public void Granted(int line, Holding holding)
    {
        ThrowIfHeldByAnother(line, holding.Entry, $"{holding} is told that it holds");
        if (!_tokens.TryGetValue(line, out var tokens)) _tokens.Add(line, tokens = []);
        if (tokens.Count > 0 && holding.Token <= tokens[^1])
            throw new BreachException("FencingGrows", $"{holding} holds lock {line}, whose last holder had token 0x{tokens[^1]:x}");
        tokens.Add(holding.Token);
        HoldingsOf(line).Add(holding);
        Grants++;
        if (_lastClient.TryGetValue(line, out int last) && last != holding.Client) HandOvers++;
        _lastClient[line] = holding.Client;
    }

    /// <summary>It gives the lock back, was told that it lost it, or its process is gone.</summary>
    public void Over(int line, Holding holding) => HoldingsOf(line).Remove(holding);

    /// <summary>The replicated state grants the lock to this entry, for the first time at any member.</summary>
    public void Admit(int line, SimWaiterId entry) => ThrowIfHeldByAnother(line, entry, $"the entry of {entry} is granted");

    private void ThrowIfHeldByAnother(int line, SimWaiterId entry, string what)
    {
        var holdings = HoldingsOf(line);
        holdings.RemoveAll(static h => !h.IsHeld());
        foreach (var other in holdings)
            if (other.Entry != entry)
                throw new BreachException("LockExclusion", $"{what} lock {line}, which {other} still holds by its own clock");
    }

    private List<Holding> HoldingsOf(int line)
    {
        if (!_holdings.TryGetValue(line, out var holdings)) _holdings.Add(line, holdings = []);
        return holdings;
    }
}
