using Quorate.Lessons.Runs;
using Quorate.Simulation.Scenarios;

namespace Quorate.Lessons.Sessions;

/// <summary>
/// Runs three complete simulated members and the ZooKeeper clients A, B and C on the clock of a run. Only the clients' calls, their
/// responses and watch events are shown. Pings and the members' own messages pass within the simulation.
/// </summary>
internal sealed class SessionSimulation
{
    /// <summary>The znode under which the instances of a service register.</summary>
    public const string Directory = "/api";

    private const long TickMicros = 50_000;
    private const long CommandMicros = 5_000;

    private readonly Cluster _cluster;
    private readonly long _clockOffset;
    private readonly List<long> _sessions = [];
    private int _processes;

    private SessionSimulation(Cluster cluster)
    {
        _cluster = cluster;
        Array.ForEach(["cluster 3 protocol=zab leader=n3", "client Z n3", $"Z create {Directory}", "Z close", "settle"], Simulation.Do);
        Simulation.Said.Clear();
        _clockOffset = Simulation.Schedule.NowMicros - cluster.Micros;
    }

    public ScriptedWorld Simulation { get; } = new(null);

    /// <summary>Gets the time at which the simulation must next catch up with the run.</summary>
    public long NextTick => Simulation.Schedule.NowMicros - _clockOffset + TickMicros;

    public static void AddAll(Cluster cluster, ScriptHeader header)
    {
        var simulation = new SessionSimulation(cluster);
        cluster.Participants.AddRange([
            new SessionServer(simulation, "n1"),
            new SessionServer(simulation, "n2"),
            new SessionServer(simulation, "n3"),
            new SessionClient(simulation, cluster, "A", "n1 n2 n3"),
            new SessionClient(simulation, cluster, "B", "n2 n3 n1"),
            new SessionClient(simulation, cluster, "C", "n3 n2 n1"),
        ]);
        cluster.Network.LinksChanged = simulation.FollowLinks;
    }

    /// <summary>Returns a short name for a session, in the order of first use.</summary>
    public string NameOf(long session)
    {
        if (!_sessions.Contains(session))
            _sessions.Add(session);
        return $"#{_sessions.IndexOf(session) + 1}";
    }

    /// <summary>Starts a new client process, which tries the servers in the specified order.</summary>
    public ScriptedClient StartProcess(string servers)
    {
        // The simulation needs an unused name of at most three characters, with a capital letter first.
        string name = $"{(char)('A' + _processes / 100)}{_processes++ % 100}";
        CatchUp();
        Simulation.Do($"client {name} {servers} timeout=4s later");
        return (ScriptedClient)Simulation.ClientOf(name);
    }

    /// <summary>Runs commands of the scenario language, and then the simulation for a moment.</summary>
    public void Do(params IEnumerable<string> commands)
    {
        CatchUp();
        foreach (string command in commands)
            Simulation.Do(command);
        Simulation.Run(CommandMicros);
        _cluster.AdvanceTo(Simulation.Schedule.NowMicros - _clockOffset);
        PassOnOutput();
    }

    public void CatchUp()
    {
        Simulation.Run(Math.Max(0, _cluster.Micros + _clockOffset - Simulation.Schedule.NowMicros));
        PassOnOutput();
    }

    /// <summary>Blocks exactly those links of the simulation that are broken in the run.</summary>
    public void FollowLinks()
    {
        Participant[] running = [.. _cluster.Participants.Where(static p => p is not SessionClient { Process: null })];
        Do(
            from a in running
            from b in running
            where a != b
            select $"{(_cluster.Network.IsLinked(a, b) ? "unblock" : "block")} {MachineOf(a)}->{MachineOf(b)}"
        );
    }

    private static string MachineOf(Participant participant) => (participant as SessionClient)?.Process?.Name ?? participant.Name;

    /// <summary>Passes the lines of the scenario's transcript to the clients that they concern.</summary>
    private void PassOnOutput()
    {
        foreach (string[] line in Simulation.Said.Select(static line => line.Split(' ', 2)))
        foreach (var client in _cluster.Participants.OfType<SessionClient>())
        {
            if (line[0] == client.Process?.Name)
                client.OnReceived(line[1]);
            else if (client.Processes.Exists(process => line[1] == $"lets {process.Name}'s session expire"))
                _cluster.Report("sessionExpired", Tone.Warning, line[0], client.Name);
        }
        Simulation.Said.Clear();
    }
}
