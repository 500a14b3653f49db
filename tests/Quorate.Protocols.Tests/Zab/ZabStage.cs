using System.Globalization;
using Quorate.Protocols.Tests.Stage;
using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>
/// ZAB on the stage: <c>expect leader|epoch|accepted|commit|mark|zxid</c>. <c>oracle</c> before <c>cluster</c>: nobody elects, <c>turn n3 n2</c> says whom a member turns to, and <c>turn n2 n2</c> who leads.
/// <c>options counter=5</c>, <c>options zones 1,1,2,2,3,3</c> before <c>cluster</c>.
/// </summary>
internal sealed class ZabStage : LogStage<ZabNode>, IZabTheatre, IZabWitness
{
    private ZabOptions _options = new() { TrailingBytes = 0, MaxAppendBytes = 1 };
    private readonly Dictionary<ReplicaId, ToldOracle> _told = [];
    private bool _oracle;
    private byte[] _zones = [];

    public ZabStage() => Ghost = new ZabGlobalInvariants(this);

    public ZabGlobalInvariants Ghost { get; }

    protected override IProtocolCodec Codec { get; } = new ZabCodec();

    public static string Run(string script) => new ZabStage().Play(script);

    protected override ZabNode MakeNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override long NextWake(ZabNode node) => node.Core.NextWake;

    protected override long FirstPauseMicros => 0;

    protected override void Leaves(ZabNode from, ReplicaId to, ProtocolMessage message) =>
        Ghost.OnSend(from.Id, from.Directory, to, message);

    protected override ClusterConfiguration Form(ConfiguredMember[] members) =>
        _zones.Length == 0
            ? base.Form(members)
            : new ClusterConfiguration(
                members.Select(m => m with { Zone = _zones[m.Id.Value - 1] }),
                rule: new QuorumRule(QuorumKind.Zones)
            );

    public bool Counts(ReadOnlySpan<byte> command) => command[0] != '-'; // "-attach" takes no zxid

    public IElection? Oracle(ReplicaId id) => _oracle ? _told[id] = new ToldOracle() : null;

    protected override bool DoMore(string[] words)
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
                _told[Node(words[1]).Id].Say = new Vote(Node(words[2]).Id, Node(words[2]).Core.State.End);
                Node(words[1]).Wake(Now(Node(words[1])));
                return true;
            case "link":
                Hear(words[1], new LinkUp(Node(words[2]).Id, Node(words[2]).Directory, Node(words[2]).Run));
                return true;
            case "retire":
                Hear(words[1], new Retire());
                return true;
            case "undelivered":
                Hear(words[1], new Undelivered(Node(words[2]).Id));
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
            "zxid" => $"{words[2]} <{Node(words[2]).Core.State.Accepted},{Node(words[2]).Core.State.Counter}>",
            "mark" => words[2]
                + " "
                + (Node(words[2]).Core.State.Damaged is { Count: > 0 } mark ? string.Join(",", mark.Select(d => d.Index)) : "none"),
            _ => null,
        };

    public LogMap? DurableLog(ReplicaId id, ulong directory) => Node(id).Disk.Map;

    public Promise DurablePromise(ReplicaId id) => Node(id).Disk.Promise;

    public LogMap? LogOfLeader(ulong epoch) =>
        Nodes.FirstOrDefault(n => n.Up && n.Core.State.Role == Role.Leader && n.Core.State.Accepted == epoch)?.Core.State.Log;

    public bool IsDamaged(ReplicaId id, long index) => Node(id).Mark.Any(d => d.Index == index);

    protected override string Tell(ProtocolMessage message) => ZabWords.Tell(message);
}

/// <summary>Decides when it is told to: elections are advisory, so a schedule may have any.</summary>
internal sealed class ToldOracle : IElection
{
    public Vote Say;

    public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox) => Vote.None;

    public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox) => Vote.None;

    public Vote Wake(long now, Outbox outbox)
    {
        var said = Say;
        Say = Vote.None;
        return said;
    }

    public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end) { }

    public void OnLinkUp(ReplicaId peer, Outbox outbox) { }

    public Vote CurrentVote => Vote.None;
    public long NextWake => Say.Leader.IsNone ? Instant.Never : 0;

    public IElection Copy() => new ToldOracle { Say = Say };

    public void AddTo(ref Fingerprint print) => print.Add((ulong)Say.Leader.Value);
}
