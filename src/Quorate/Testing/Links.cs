namespace Quorate.Testing;

/// <summary>
/// The network between the machines of a cluster in this process: who reaches whom, and where each member listens. Members are numbered
/// from 1, and each has a machine of its own. Other machines hold clients only.
/// </summary>
internal sealed class Links
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, string> _peers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _machines = new(StringComparer.Ordinal);
    private readonly List<LinkedNetwork> _networks = [];
    private HashSet<int> _apart = [];

    /// <summary>What the members call one of them: its port is known only when it listens.</summary>
    public static string PeerOf(int machine) => $"machine-{machine}:7101";

    public void Listens(int machine, string bound, bool toMembers)
    {
        lock (_lock)
        {
            _machines[bound] = machine;
            if (toMembers) _peers[PeerOf(machine)] = bound;
        }
    }

    /// <summary>Null when nobody listens there, or when the machine is cut off.</summary>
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
        lock (_lock) return _apart.Contains(one) == _apart.Contains(other);
    }

    /// <summary>The network as whoever runs on this machine has it.</summary>
    public LinkedNetwork Join(int machine, INetwork network, Action<Action> post)
    {
        var joined = new LinkedNetwork(this, machine, network, post);
        lock (_lock) _networks.Add(joined);
        return joined;
    }

    /// <summary>These machines reach each other and nobody else. None: everybody reaches everybody.</summary>
    public void Isolate(IEnumerable<int> machines)
    {
        LinkedNetwork[] networks;
        lock (_lock)
        {
            _apart = [.. machines];
            networks = [.. _networks];
        }
        foreach (var network in networks) network.Cut();
    }
}
