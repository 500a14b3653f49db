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

    /// <summary>Numbers grow in a client's order of asking.</summary>
    public void Asked(long number, int client) => _asked[number] = client;

    /// <summary>Its client looked for it, found nothing, and asks for it once more: it takes effect behind what was asked meanwhile, and still once.</summary>
    public void AskedAgain(long number) => _again.Add(number);

    /// <summary>Writes that were judged so far.</summary>
    public int Acknowledgements => _acknowledged.Count;

    /// <summary>At this moment of the world's order.</summary>
    public void Acknowledged(long number, long order) => _acknowledged[number] = order;

    public void Refused(long number) => _asked.Remove(number);

    /// <summary>What is there, each with its place in the order of effects; whoever looked asked at <paramref name="asked"/>: what was acknowledged later may be missing.</summary>
    public void Check(IEnumerable<(long Number, long Place)> found, long asked)
    {
        var seen = new SortedDictionary<long, int>();
        var last = new SortedDictionary<int, (long Number, long Place)>();
        foreach (var (number, place) in found.OrderBy(f => f.Number))
        {
            if (!_asked.TryGetValue(number, out int client)) throw new BreachException("ExactlyOnce", $"write {number} took effect, though it was refused or never asked for");
            if (!seen.TryAdd(number, 1)) throw new BreachException("ExactlyOnce", $"write {number} took effect twice");
            if (_again.Contains(number)) continue;
            if (last.TryGetValue(client, out var before) && place < before.Place) throw new BreachException("ClientOrder", $"client {client} asked for {before.Number} and then for {number}; they took effect at {before.Place} and {place}");
            last[client] = (number, place);
        }
        foreach (var (number, order) in _acknowledged)
            if (order < asked && !seen.ContainsKey(number)) throw new BreachException("NothingAcknowledgedLost", $"write {number} was acknowledged and is gone");
    }
}
