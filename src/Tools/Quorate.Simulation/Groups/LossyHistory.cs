namespace Quorate.Simulation.Groups;

/// <summary>
/// Compares the replicas of an asynchronous partition, where an acknowledged entry may be replaced in a higher term. Replicas that applied
/// the same index in the same term must have the same state.
/// </summary>
internal sealed class LossyHistory
{
    private readonly SortedDictionary<(long Index, ulong Term), (ulong Digest, int Member)> _seen = [];

    public void At(long index, ulong term, ulong digest, int member)
    {
        if (!_seen.TryGetValue((index, term), out var other))
            _seen.Add((index, term), (digest, member));
        else if (other.Digest != digest)
            throw new BreachException("ReplicasEqual", $"n{other.Member} and n{member} differ at index {index} of term {term}");
    }
}
