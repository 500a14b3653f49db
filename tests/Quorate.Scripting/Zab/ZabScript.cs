using System.Globalization;
using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;

namespace Quorate.Scripting;

/// <summary>Runs scripts on ZAB.</summary>
internal sealed class ZabScript : ScriptedLogCluster<ZabNode>, IZabEnvironment
{
    private ZabOptions _options = new() { TrailingBytes = 0, MaxAppendBytes = 1 };
    private readonly Dictionary<ReplicaId, ScriptedElection> _elections = [];
    private bool _oracle;
    private byte[] _zones = [];

    public ZabScript() => Invariants = new ZabGlobalInvariants(new NodeWitness(Node, LogOfLeader));

    public ZabGlobalInvariants Invariants { get; }

    protected override IProtocolCodec Codec { get; } = new ZabCodec();

    public static string Run(string script) => new ZabScript().Execute(script);

    protected override ZabNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override long NextWake(ZabNode node) => node.Core.NextWake;

    protected override long FirstPauseMicros => 0;

    protected override void OnSend(ZabNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, to, message);

    protected override ClusterConfiguration Form(ConfiguredMember[] members) =>
        _zones.Length == 0
            ? base.Form(members)
            : new ClusterConfiguration(
                members.Select(m => m with { Zone = _zones[m.Id.Value - 1] }),
                rule: new QuorumRule(QuorumKind.Zones)
            );

    public bool Counts(ReadOnlySpan<byte> command) => command[0] != '-'; // "-attach" takes no zxid

    public IElection? Oracle(ReplicaId id) => _oracle ? _elections[id] = new ScriptedElection() : null;

    protected override bool TryRunCommand(string[] words)
    {
        switch (words[0])
        {
            case "oracle":
                _oracle = true;
                return true;
            case "options" when words[1] == "zones":
                _zones = [.. words[2].Split(',').Select(z => byte.Parse(z, CultureInfo.InvariantCulture))];
                return true;
            case "options" when words[1].StartsWith("counter=", StringComparison.Ordinal):
                _options = _options with { CounterLimit = long.Parse(words[1].AsSpan(8), CultureInfo.InvariantCulture) };
                return true;
            case "options" when words[1].StartsWith("election=", StringComparison.Ordinal):
                _options = _options with { Election = Enum.Parse<ElectionKind>(words[1].AsSpan(9), true) };
                return true;
            case "turn":
                _elections[Node(words[1]).Id].Next = new Vote(Node(words[2]).Id, Node(words[2]).Core.State.End);
                Node(words[1]).Wake(Now(Node(words[1])));
                return true;
            case "link":
                Notify(words[1], new LinkUp(Node(words[2]).Id, Node(words[2]).Directory, Node(words[2]).Run));
                return true;
            case "retire":
                Notify(words[1], new Retire());
                return true;
            case "undelivered":
                Notify(words[1], new Undelivered(Node(words[2]).Id));
                return true;
            default:
                return false;
        }
    }

    protected override string? Find(string what, string[] words) =>
        what switch
        {
            "leader" => string.Join(",", Nodes.Where(n => n.Up && n.Core.State.IsEstablished).Select(n => n.Id.ToString()))
                is { Length: > 0 } l
                ? l
                : "none",
            "epoch" => words[2] + " " + Node(words[2]).Core.State.Log.LastTerm,
            "accepted" => words[2] + " " + Node(words[2]).Core.State.Accepted,
            "commit" => words[2] + " " + Node(words[2]).Core.State.Commit,
            "configuration" => words[2] + " " + Node(words[2]).Core.State.Latest.Index,
            "zxid" => $"{words[2]} <{Node(words[2]).Core.State.Accepted},{Node(words[2]).Core.State.Counter}>",
            "mark" => words[2]
                + " "
                + (Node(words[2]).Core.State.Damaged is { Count: > 0 } mark ? string.Join(",", mark.Select(d => d.Index)) : "none"),
            _ => null,
        };

    private LogMap? LogOfLeader(ulong epoch) =>
        Nodes.FirstOrDefault(n => n.Up && n.Core.State.Role == Role.Leader && n.Core.State.Accepted == epoch)?.Core.State.Log;

    protected override string Format(ProtocolMessage message) => ZabMessageText.Format(message);
}
