namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks numbered writes. ExactlyOnce: an acknowledged write takes effect once, an unanswered one at most once, and a refused one never.
/// This includes writes that are retried after a synced read did not find them (Curator's protected creates). ClientOrder: a client's
/// writes take effect in request order, even across reconnects.
/// </summary>
internal sealed class OnceChecker
{
    private readonly SortedDictionary<long, long> _acknowledged = [];
    private readonly SortedDictionary<long, int> _asked = [];
    private readonly SortedSet<long> _again = [];

    /// <summary>Records a request. The numbers of a client must increase in request order.</summary>
    public void Asked(long number, int client) => _asked[number] = client;

    /// <summary>Records a retry of a write that a read did not find. The retry is exempt from ClientOrder.</summary>
    public void AskedAgain(long number) => _again.Add(number);

    public int Acknowledgements => _acknowledged.Count;

    public void Acknowledged(long number, long order) => _acknowledged[number] = order;

    public void Refused(long number) => _asked.Remove(number);

    /// <summary>
    /// Checks the writes that a read found, each with its position in the order of effects. Writes acknowledged after the read was sent
    /// (<paramref name="asked"/>) may be missing.
    /// </summary>
    public void Check(IEnumerable<(long Number, long Place)> found, long asked)
    {
        var seen = new SortedDictionary<long, int>();
        var last = new SortedDictionary<int, (long Number, long Place)>();
        foreach (var (number, place) in found.OrderBy(f => f.Number))
        {
            if (!_asked.TryGetValue(number, out int client))
                throw new BreachException("ExactlyOnce", $"write {number} took effect, although it was refused or never requested");
            if (!seen.TryAdd(number, 1))
                throw new BreachException("ExactlyOnce", $"write {number} took effect twice");
            if (_again.Contains(number))
                continue;
            if (last.TryGetValue(client, out var before) && place < before.Place)
                throw new BreachException(
                    "ClientOrder",
                    $"client {client} sent write {before.Number} before write {number}, but they took effect at {before.Place} and "
                        + $"{place}"
                );
            last[client] = (number, place);
        }
        foreach (var (number, order) in _acknowledged)
            if (order < asked && !seen.ContainsKey(number))
                throw new BreachException("NothingAcknowledgedLost", $"write {number} was acknowledged but is missing");
    }
}
