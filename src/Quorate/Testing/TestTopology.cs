namespace Quorate.Testing;

/// <summary>
/// The topology of an in-memory cluster: which machines can reach each other, and where each member listens. Member N runs on machine N,
/// starting at 1. Other machines run only clients.
/// </summary>
internal sealed class TestTopology(bool hasSockets)
{
    private readonly InProcessNetwork.Listeners _listeners = [];
    private readonly Lock _lock = new();
    private readonly Dictionary<string, string> _peers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _machines = new(StringComparer.Ordinal);
    private readonly List<LinkedNetwork> _networks = [];
    private HashSet<int> _isolated = [];

    public bool HasSockets => hasSockets;

    /// <summary>Returns a member's symbolic peer address. Its real port is known only once it listens.</summary>
    public static string PeerOf(int machine) => $"machine-{machine}:7101";

    public void RegisterListener(int machine, string bound, bool toMembers)
    {
        lock (_lock)
        {
            _machines[bound] = machine;
            if (toMembers)
                _peers[PeerOf(machine)] = bound;
        }
    }

    /// <summary>Resolves an address. Returns null if it has no listener or its machine is unreachable.</summary>
    public string? Find(int from, string address, out int machine)
    {
        lock (_lock)
        {
            string? bound = _peers.GetValueOrDefault(address) ?? (_machines.ContainsKey(address) ? address : null);
            machine = bound is null ? 0 : _machines[bound];
            return AreLinked(from, machine) ? bound : null;
        }
    }

    public bool AreLinked(int one, int other)
    {
        lock (_lock)
            return _isolated.Contains(one) == _isolated.Contains(other);
    }

    /// <summary>Returns the network as seen from the specified machine.</summary>
    public LinkedNetwork Join(int machine, INetwork network, Action<Action> post)
    {
        var joined = new LinkedNetwork(this, machine, hasSockets ? network : new InProcessNetwork(_listeners, machine, post), post);
        lock (_lock)
            _networks.Add(joined);
        return joined;
    }

    /// <summary>Resets the connections of a member that has stopped. The member closes real sockets itself.</summary>
    public void OnStopped(string address)
    {
        if (_listeners.TryGetValue(address, out var listener))
            listener.Network.End();
    }

    /// <summary>Partitions the specified machines from all others. An empty set heals the network.</summary>
    public void Isolate(IEnumerable<int> machines)
    {
        LinkedNetwork[] networks;
        lock (_lock)
        {
            _isolated = [.. machines];
            networks = [.. _networks];
        }
        foreach (var network in networks)
            network.Cut();
    }
}
