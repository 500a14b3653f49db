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

    public long Grants { get; private set; }

    /// <summary>Grants to another client than the one that held the lock before.</summary>
    public long HandOvers { get; private set; }

    /// <summary>Returns the tokens of a lock's holders, oldest first.</summary>
    public IReadOnlyList<long> TokensOf(int line) => _tokens.TryGetValue(line, out var tokens) ? tokens : [];

    /// <summary>Records that a client was notified of a grant.</summary>
    public void Granted(int line, Holding holding)
    {
        ThrowIfHeldByAnother(line, holding.Entry, $"{holding} was granted");
        if (!_tokens.TryGetValue(line, out var tokens))
            _tokens.Add(line, tokens = []);
        if (tokens.Count > 0 && holding.Token <= tokens[^1])
            throw new BreachException("FencingGrows", $"{holding} holds lock {line}, whose last holder had token 0x{tokens[^1]:x}");
        tokens.Add(holding.Token);
        HoldingsOf(line).Add(holding);
        Grants++;
        if (_lastClient.TryGetValue(line, out int last) && last != holding.Client)
            HandOvers++;
        _lastClient[line] = holding.Client;
    }

    /// <summary>Records that a client released or lost the lock, or that its process ended.</summary>
    public void Over(int line, Holding holding) => HoldingsOf(line).Remove(holding);

    /// <summary>Checks a grant when it first appears in the replicated state.</summary>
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
        if (!_holdings.TryGetValue(line, out var holdings))
            _holdings.Add(line, holdings = []);
        return holdings;
    }
}
