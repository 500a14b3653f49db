using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Simulation.Served;

/// <summary>
/// Runs the cores of a machine that has sessions in several partitions. They either share their connections, like those of the .NET client
/// (partitions.md §3.2), or have one each, like those of an earlier release.
/// </summary>
internal sealed class ClientSessions(ClientTurns machine, string name, bool sharesConnections, IEventLog log)
{
    private readonly SortedDictionary<int, ClientCore> _cores = [];
    private readonly ClusterIdentity _identity = new();
    private readonly SharedConnections? _shared = sharesConnections
        ? new(machine.Network, machine.Network.Number % SharedConnections.PingSlots)
        : null;

    /// <summary>Selects half of the seeds, independently of all other choices of a simulation.</summary>
    public static bool AreSharedIn(ulong seed) => new Prng(seed ^ 0x863D).Chance(0.5);

    public ClientCore? Find(int partition) => _cores.GetValueOrDefault(partition);

    public ClientCore Open(int partition, IReadOnlyList<string> servers, int timeoutMillis, ulong seed)
    {
        var settings = new ClientSettings
        {
            Servers = servers,
            Name = name,
            SessionTimeoutMillis = timeoutMillis,
            Partition = partition,
            Seed = seed,
            Root = _shared is null ? null : Find(0)?.Servers,
            Identity = _shared is null ? new() : _identity,
        };
        var core = new ClientCore(_shared ?? (INetwork)machine.Network, settings, log);
        _cores.Add(partition, core);
        if (_cores.Count > 1)
            _shared?.Share();
        core.BeginTurn(machine.Now);
        return core;
    }

    public void Forget(int partition) => _cores.Remove(partition);

    public void Close()
    {
        foreach (var core in _cores.Values)
            core.Close();
    }

    public void BeginTurn(Instant now)
    {
        _shared?.BeginTurn(now);
        foreach (var core in _cores.Values)
            core.BeginTurn(now);
    }

    /// <summary>Polls the cores and then their connections, and returns the latest time for the next turn.</summary>
    public long Poll(Instant now)
    {
        foreach (var core in _cores.Values)
            core.Poll(now);
        _shared?.Poll();
        long wake = _shared is { HasWork: true } ? now.Micros : Instant.Never;
        foreach (var (partition, core) in _cores)
        {
            // The session's timeouts would hide this from the checkers of the data.
            if (core.Connection is ChannelConnection channel && (channel.HasEnded || channel.Multiplexer is { IsClosed: true }))
                throw new BreachException("ClosedChannelIsNoticed", $"{name} still uses a closed channel to partition {partition}");
            wake = Math.Min(wake, Math.Max(now.Micros, core.NextWake));
        }
        return wake;
    }
}
