using System.Runtime.InteropServices;

namespace Quorate.Simulation.Core;

/// <summary>
/// Records the state digest at each log position and compares every replica with it. Protocol invariants cannot check this, because
/// protocols do not see the state machine.
/// </summary>
internal sealed class CoreDigestOracle
{
    private readonly List<(ulong Digest, int Node)> _digests = []; // by log index; node 0 means not yet recorded

    /// <summary>The highest index that any node has applied.</summary>
    public long Last => Math.Max(0, _digests.Count - 1);

    public void OnDigest(int node, long index, ulong digest)
    {
        if (index >= _digests.Count)
            CollectionsMarshal.SetCount(_digests, (int)index + 1);
        ref var seen = ref CollectionsMarshal.AsSpan(_digests)[(int)index];
        if (seen.Node == 0)
            seen = (digest, node);
        else if (seen.Digest != digest)
            throw new BreachException("ReplicasEqual", $"the states of n{node} and n{seen.Node} differ at index {index}");
    }
}
