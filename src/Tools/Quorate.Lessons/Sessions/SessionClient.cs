using Quorate.Lessons.Runs;
using Quorate.Simulation.Scenarios;

namespace Quorate.Lessons.Sessions;

/// <summary>Shows a program with a ZooKeeper session, which can register its name and list the names of the others.</summary>
/// <param name="servers">The names of the servers, in the order in which the client tries them.</param>
internal sealed class SessionClient(SessionSimulation simulation, Cluster cluster, string name, string servers) : Participant(name)
{
    private string _result = Field.None;

    /// <summary>Gets the running process, or null after a crash.</summary>
    public ScriptedClient? Process { get; private set; }

    /// <summary>Gets all processes so far. The session of an earlier one may still exist.</summary>
    public List<ScriptedClient> Processes { get; } = [];

    public override ParticipantKind Kind => ParticipantKind.Client;
    public override bool IsUp => Process is not null;
    public override bool CanPropose => false;
    public override long NextWake => simulation.NextTick;
    public override (string Key, long Deadline) Timer => ("timer", Instant.Never);
    public override IEnumerable<string> OwnActions => Server is null ? [] : [$"register {Name}", $"number {Name}", $"list {Name}"];

    private Participant? Server =>
        Process is { IsConnected: true } ? cluster.Find(simulation.Simulation.NameAt(Process.Client.Server)) : null;

    public override void Start()
    {
        Processes.Add(Process = simulation.StartProcess(servers));
        _result = Field.None;
        simulation.FollowLinks();
    }

    public override void Crash()
    {
        simulation.Do($"{Process!.Name} vanish");
        Process = null;
    }

    public override void Wake() => simulation.CatchUp();

    public override MemberState Describe()
    {
        if (Process is null)
            return new("down", Tone.Neutral, [], []);
        string session = Process.Sessions is [.., var latest] ? simulation.NameOf(latest) : Field.None;
        return new("client", Tone.Neutral, [("result", _result), ("session", session), ("server", Server?.Name ?? Field.None)], []);
    }

    public override bool TryRun(string verb, Words words)
    {
        if (Server is not { } server)
            return false;
        string path = $"{SessionSimulation.Directory}/{Name}";
        (string type, string label, string request) = verb switch
        {
            "register" => ("create", path, $"create {path} ephemeral"),
            "number" => ("create", path + "…", $"create {path} ephemeral sequential"),
            "list" => ("getChildren", "+ watch", $"children {SessionSimulation.Directory} watch"),
            _ => throw words.Malformed(),
        };
        var sender = Process!;
        _result = "@noAnswer";
        cluster.Network.Send(this, server, new MessageContent(type, label), () => Submit(sender, request));
        return true;
    }

    /// <summary>Sends the message for a line of the scenario's transcript, such as "children /api watch: A B".</summary>
    public void OnReceived(string line)
    {
        if (Server is not { } server || line.Split(": ") is not [var call, var answer])
            return;
        var receiver = Process;
        string result = call == "event" ? "@changed" : TextOf(answer);
        var content =
            call == "event"
                ? new MessageContent("WatchEvent", "") { Tone = Tone.Warning }
                : new MessageContent("Response", result).AsReply();
        cluster.Network.Send(server, this, content, () => _result = receiver == Process ? result : _result);
    }

    private static string TextOf(string answer) =>
        answer switch
        {
            "none" => Field.None,
            "it exists" => "@nameTaken",
            "connection lost" or "session expired" => "@failed",
            _ => answer.Replace(" ", ", ", StringComparison.Ordinal),
        };

    /// <summary>Passes a request to the simulation. One whose connection has closed in the meantime is lost.</summary>
    private void Submit(ScriptedClient sender, string request)
    {
        if (sender == Process && sender.IsConnected)
            simulation.Do($"{sender.Name} asks {request}");
    }
}
