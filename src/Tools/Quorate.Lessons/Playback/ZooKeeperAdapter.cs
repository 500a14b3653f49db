using System.Text;
using Quorate.Lessons.Adapters;
using Quorate.Lessons.Runs;
using Quorate.Simulation.Scenarios;

namespace Quorate.Lessons.Playback;

/// <summary>
/// Shows ZooKeeper clients of complete simulated members: X at n1, and Y at the leader n3. Only the clients' messages are shown. The
/// members exchange theirs in the simulation, which runs for a moment whenever a request arrives or a link changes.
/// </summary>
internal sealed class ZooKeeperAdapter
{
    private const string Znode = "/config";

    private readonly ScriptedWorld _world = new(null);
    private readonly Cluster _cluster;
    private readonly Client[] _clients;

    private ZooKeeperAdapter(Cluster cluster)
    {
        _cluster = cluster;
        string[] setup = ["cluster 3 protocol=zab leader=n3", "client X n1", "client Y n3", $"Y create {Znode} 0", "settle"];
        Array.ForEach(setup, _world.Do);
        _world.Said.Clear();
        cluster.Participants.AddRange([new Server(_world, "n1"), new Server(_world, "n2"), new Server(_world, "n3")]);
        _clients = [new Client(this, "X", cluster.Find("n1")), new Client(this, "Y", cluster.Find("n3"))];
        cluster.Participants.AddRange(_clients);
        cluster.Network.LinksChanged = FollowLinks;
    }

    public static void AddAll(Cluster cluster, ScriptHeader header) => _ = new ZooKeeperAdapter(cluster);

    private void FollowLinks()
    {
        Server[] servers = [.. _cluster.Participants.OfType<Server>()];
        foreach (var from in servers)
        foreach (var to in servers.Where(server => server != from))
            _world.Do($"{(_cluster.Network.IsLinked(from, to) ? "unblock" : "block")} {from.Name}->{to.Name}");
        RunWorld();
    }

    /// <summary>Runs the simulation for a moment, and turns what its clients have received into messages.</summary>
    private void RunWorld()
    {
        const long micros = 5_000;
        _world.Run(micros);
        _cluster.AdvanceTo(_cluster.Micros + micros);
        foreach (string line in _world.Said)
            if (line.Split(' ', 2) is [var name, var received] && Array.Find(_clients, c => c.Name == name) is { } client)
                client.OnReceived(received);
        _world.Said.Clear();
    }

    private sealed class Server(ScriptedWorld world, string name) : Participant(name)
    {
        public override bool IsUp => true;
        public override bool CanCrash => false;
        public override bool CanPropose => false;

        public override void Start() { }

        public override MemberState Describe()
        {
            var member = world.MemberOf(Name);
            var tree = member.Machine.Tree;
            Field[] fields = [(Znode, LogCells.TextOf(tree.Data(tree.Find(Encoding.UTF8.GetBytes(Znode)))))];
            return world.Leads(member) ? new("leading", Tone.Accent, fields, []) : new("following", Tone.Neutral, fields, []);
        }
    }

    private sealed class Client(ZooKeeperAdapter adapter, string name, Participant server) : Participant(name)
    {
        private string _read = Field.None;
        private string _waitsFor = Field.None;
        private bool _isWatching;
        private bool _isSubscribed;
        private int _events;

        public override ParticipantKind Kind => ParticipantKind.Client;
        public override bool IsUp => true;
        public override bool CanCrash => false;
        public override bool CanPropose => false;

        private Network Network => adapter._cluster.Network;

        public override void Start() { }

        public override MemberState Describe() =>
            new(
                "client",
                Tone.Neutral,
                [("server", server.Name), ("read", _read), ("watch", Field.Of(_isWatching)), ("events", _events), ("waiting", _waitsFor)],
                []
            );

        public override bool TryRun(string verb, Words words)
        {
            (string type, string label, string request) = verb switch
            {
                "get" => ("getData", "", $"get {Znode}"),
                "watch" => ("getData", "+ watch", $"get {Znode} watch"),
                "subscribe" => ("addWatch", "", $"watch {Znode}"),
                "set" when words.Value() is var value => ("setData", value, $"set {Znode} {value}"),
                "catch-up" => ("sync", "", $"sync {Znode}"),
                _ => throw words.Malformed(),
            };
            _waitsFor = type;
            Network.Send(this, server, new MessageContent(type, label), () => Submit(request));
            return true;
        }

        /// <summary>Sends the message for a line of the scenario's transcript, such as "get /config watch: 0, version 0".</summary>
        public void OnReceived(string line)
        {
            string result = line.Split(": ")[^1].Split(',')[0];
            if (line.StartsWith("event", StringComparison.Ordinal))
                Send(new("WatchEvent", "") { Tone = Tone.Warning }, () => (_isWatching, _events) = (_isSubscribed, _events + 1));
            else if (line.Contains(": ", StringComparison.Ordinal))
                Send(new MessageContent("Response", result).AsReply(), () => OnResponse(line, result));
        }

        private void OnResponse(string line, string result)
        {
            _waitsFor = Field.None;
            _read = line.StartsWith("get", StringComparison.Ordinal) ? result : _read;
            _isSubscribed |= line.StartsWith("watch", StringComparison.Ordinal);
            _isWatching |= _isSubscribed || line.Contains(" watch:", StringComparison.Ordinal);
        }

        private void Send(MessageContent content, Action deliver) => Network.Send(server, this, content, deliver);

        private void Submit(string request)
        {
            adapter._world.Do($"{Name} asks {request}");
            adapter.RunWorld();
        }
    }
}
