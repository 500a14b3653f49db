namespace Quorate.Simulation.Shrink;

/// <summary>A fault with an explicit time and target.</summary>
/// <param name="Name">The name of the fault, as one word.</param>
/// <param name="On">The targets, in the order in which the fault selects them: members (<c>n2</c>) and clients (<c>c1</c>).</param>
/// <param name="Random">The seed of the fault's other random choices, such as its duration.</param>
internal sealed record ScriptedFault(long Micros, string Name, IReadOnlyList<string> On, ulong Random);

/// <summary>
/// Overrides a seed's choice of faults, clients and active client turns. The complete script from <see cref="WorldRecord"/> reproduces the
/// run exactly, including its trace hash; a subset usually gives a similar run.
/// </summary>
internal sealed record WorldScript
{
    /// <summary>The faults in time order.</summary>
    public required IReadOnlyList<ScriptedFault> Faults { get; init; }

    /// <summary>The clients that exist, each with the turns in which it sends requests, or null for all clients and turns.</summary>
    public SortedDictionary<int, SortedSet<int>>? Clients { get; init; }

    /// <summary>Whether random message loss, duplication, delay and fragmentation are disabled.</summary>
    public bool CalmNetwork { get; init; }

    /// <summary>Changes the network's random choices, to try another schedule of the same faults. 0 keeps those of the seed.</summary>
    public ulong Salt { get; init; }

    public bool Has(int client) => Clients is null || Clients.ContainsKey(client);

    public bool Asks(int client, int turn) => Clients is null || Clients.TryGetValue(client, out var turns) && turns.Contains(turn);

    public List<ScriptedFault> Of(string name, long fromMicros = 0) => [.. Faults.Where(f => f.Name == name && f.Micros >= fromMicros)];
}

/// <summary>Records the faults and client turns of a run so that they can be written as a script.</summary>
internal sealed class WorldRecord
{
    private readonly SortedDictionary<int, SortedSet<int>> _clients = [];

    public List<ScriptedFault> Faults { get; } = [];

    public void Turn(int client, int turn)
    {
        if (!_clients.TryGetValue(client, out var turns))
            _clients.Add(client, turns = []);
        turns.Add(turn);
    }

    /// <summary>Records a client, even if it never sends a request.</summary>
    public void Client(int client) => _clients.TryAdd(client, []);

    public WorldScript Script() => new() { Faults = [.. Faults.OrderBy(f => f.Micros)], Clients = _clients };
}
