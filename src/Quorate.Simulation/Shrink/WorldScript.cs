namespace Quorate.Simulation.Shrink;

/// <summary>A fault with an explicit time and target.</summary>
/// <param name="Micros">World time at which it strikes.</param>
/// <param name="Name">Which fault; one word.</param>
/// <param name="On">Whom it hits, in the order in which the fault asks for somebody: members <c>n2</c>, clients <c>c1</c>.</param>
/// <param name="Random">The seed of everything else that this fault draws (how long, which bit).</param>
internal sealed record ScriptedFault(long Micros, string Name, IReadOnlyList<string> On, ulong Random);

/// <summary>
/// Overrides a seed's choice of faults, clients and active client turns. The complete script from <see cref="WorldRecord"/> reproduces the
/// run exactly, including its trace hash; a subset usually gives a similar run.
/// </summary>
internal sealed record WorldScript
{
    /// <summary>By time.</summary>
    public required IReadOnlyList<ScriptedFault> Faults { get; init; }

    /// <summary>The clients that exist, each with the turns in which it asks; it lets the others pass. Null: all, always.</summary>
    public SortedDictionary<int, SortedSet<int>>? Clients { get; init; }

    /// <summary>No message is lost, doubled, late or cut into pieces by chance.</summary>
    public bool CalmNetwork { get; init; }

    /// <summary>Goes into the network's chance, so that another schedule of the same faults can be tried; 0: the seed's own.</summary>
    public ulong Salt { get; init; }

    public bool Has(int client) => Clients is null || Clients.ContainsKey(client);

    public bool Asks(int client, int turn) => Clients is null || Clients.TryGetValue(client, out var turns) && turns.Contains(turn);

    /// <summary>Faults of one name, from a time on.</summary>
    public List<ScriptedFault> Of(string name, long fromMicros = 0)
    {
        var found = new List<ScriptedFault>();
        foreach (var fault in Faults)
            if (fault.Name == name && fault.Micros >= fromMicros) found.Add(fault);
        return found;
    }
}

/// <summary>Records the faults and client turns of a run so that they can be written as a script.</summary>
internal sealed class WorldRecord
{
    private readonly SortedDictionary<int, SortedSet<int>> _clients = [];

    public List<ScriptedFault> Faults { get; } = [];

    public void Turn(int client, int turn)
    {
        if (!_clients.TryGetValue(client, out var turns)) _clients.Add(client, turns = []);
        turns.Add(turn);
    }

    /// <summary>A client that exists, whether it comes to ask or not.</summary>
    public void Client(int client) => _clients.TryAdd(client, []);

    public WorldScript Script() => new() { Faults = [.. Faults.OrderBy(f => f.Micros)], Clients = _clients };
}
