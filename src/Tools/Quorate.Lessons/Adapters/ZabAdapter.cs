using Quorate.Lessons.Runs;
using Quorate.Protocols.Zab;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;

namespace Quorate.Lessons.Adapters;

/// <summary>Shows ZAB with one of its three elections, or with elections whose results the script sets.</summary>
internal sealed class ZabAdapter : CoreAdapter<ZabNode>, IZabEnvironment
{
    private const string Scripted = "scripted";

    /// <summary>In the variant <c>observers</c>, the members after this many voters are observers, and so is the last member.</summary>
    private const int MaxVotersBesideObservers = 3;

    private readonly Dictionary<ReplicaId, ScriptedElection> _elections = [];
    private readonly Dictionary<ulong, long> _epochStarts = [];
    private readonly ZabOptions _options;

    public ZabAdapter(Cluster cluster, ScriptHeader header)
        : base(cluster, header, new ZabCodec())
    {
        Invariants = new ZabGlobalInvariants(new NodeWitness(Node, LogOfLeader));
        var election = header.Variant switch
        {
            "leader" => ElectionKind.Leader,
            "auth" => ElectionKind.Auth,
            _ => ElectionKind.Fast,
        };
        _options = new ZabOptions
        {
            TrailingBytes = 0,
            MaxAppendBytes = 1,
            Election = election,
        };
    }

    public ZabGlobalInvariants Invariants { get; }

    protected override bool OffersSnapshots => true;
    protected override bool OffersReads => true;

    public bool Counts(ReadOnlySpan<byte> command) => true;

    public IElection? Oracle(ReplicaId id) => Header.Variant == Scripted ? _elections[id] = new ScriptedElection() : null;

    protected override ZabNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, _options, this);

    protected override void CheckSent(ZabNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, to, message);

    protected override bool CountsVote(ZabNode node, ZabNode other) => !IsObserver(other);

    protected override ParticipantKind KindOf(ZabNode node) => IsObserver(node) ? ParticipantKind.Observer : ParticipantKind.Member;

    protected override IEnumerable<string> ActionsOf(ZabNode node) =>
        MayElect(node) ? Nodes.Select(leader => $"elect {node.Id} {leader.Id}") : base.ActionsOf(node);

    protected override bool TryRun(ZabNode node, string verb, Words words)
    {
        if (verb != "elect" || !MayElect(node))
            return base.TryRun(node, verb, words);
        var leader = Nodes[Cluster.Participants.IndexOf(Cluster.Find(words.Next()))];
        _elections[node.Id].Next = new Vote(leader.Id, leader.Core.State.End);
        node.Wake(Cluster.Now);
        return true;
    }

    protected override (string, Tone, Field[]) Describe(ZabNode node)
    {
        var s = node.Core.State;
        bool isLooking = s.Phase == ZabPhase.Looking;
        Field[] fields =
        [
            ("phase", $"@{s.Phase}"),
            isLooking ? ("vote", Field.Of(node.Core.VotesFor)) : ("leader", Field.Of(s.Leader)),
            ("epoch", s.Accepted),
            ("lastZxid", ZxidOf(node, s.End)),
        ];
        return isLooking ? ("looking", Tone.Warning, fields)
            : s.IsEstablished ? ("leading", Tone.Accent, fields)
            : s.Role is Role.Leader or Role.Candidate ? ("prospective", Tone.Warning, fields)
            : (IsObserver(node) ? "observing" : "following", Tone.Neutral, fields);
    }

    protected override (string Key, long Deadline) TimerOf(ZabNode node) =>
        (
            node.Core.State.Role switch
            {
                Role.Leader => "heartbeat",
                Role.Follower => "election",
                _ => "retry",
            },
            node.Core.NextWake
        );

    protected override LogCell[] LogOf(ZabNode node) =>
        LogCells.Of(node, (_, epoch, index) => (ZxidOf(node, new LogEnd(epoch, index)), (int)epoch));

    protected override MessageContent Describe(ZabNode from, ProtocolMessage message) =>
        message switch
        {
            Notification m => VoteOf(from, "Notification", m.Word),
            VoteQuery => new("VoteQuery", ""),
            VoteReply m => VoteOf(from, "VoteAnswer", m.Word),
            ChallengeRequest => new("ChallengeRequest", ""),
            Challenge => new("Challenge", ""),
            ChallengedVote m => VoteOf(from, "Notification", m.Word),
            VoteAck m => VoteOf(from, "VoteAck", m.Word).AsReply(),
            Call m => new MessageContent("Call", "", ("lastZxid", ZxidOf(from, m.End))),
            CEpoch m => new("CEPOCH", $"{m.Accepted}", ("lastZxid", ZxidOf(from, m.End))),
            NewEpoch m => new("NEWEPOCH", $"{m.Epoch}"),
            AckEpoch m => new MessageContent("ACK-E", $"{m.Epoch}", ("lastZxid", ZxidOf(from, m.End))).AsReply(),
            Propose m => new(
                "PROPOSE",
                LogCells.ValuesIn(from, m),
                ("epoch", m.Epoch),
                ("previousIndex", m.PrevIndex),
                ("commit", m.Commit)
            ),
            Ping m => new MessageContent("PING", "", ("epoch", m.Epoch), ("commit", m.Commit)).AsHeartbeat(),
            Ack m => LogCells.Acknowledgment(from, "ACK", m.Match, ("epoch", m.Epoch)),
            Snap m => new("InstallSnapshot", $"1–{m.Body.Snapshot.Index}"),
            _ => new(message.GetType().Name, ""),
        };

    protected override MessageContent Describe(ZabNode from, ZabNode to, ProtocolMessage message) =>
        message is Propose && IsObserver(to) ? Describe(from, message) with { Type = "INFORM" } : Describe(from, message);

    private bool IsObserver(ZabNode node) =>
        Header.Variant == "observers" && node.Id.Value > Math.Min(MaxVotersBesideObservers, Header.Members - 1);

    private bool MayElect(ZabNode node) => Header.Variant == Scripted && node.Core.State.Phase == ZabPhase.Looking;

    private MessageContent VoteOf(ZabNode from, string type, VoterState voter) =>
        new(type, Field.Of(voter.Vote.Leader), ("state", $"@{voter.State}"), ("lastZxid", ZxidOf(from, voter.Vote.End)));

    /// <summary>Formats a position as epoch:counter. The entry that opens an epoch has counter 0, and each later one is a write.</summary>
    private string ZxidOf(ZabNode node, LogEnd end)
    {
        if (node.Up && node.Core.State is { Role: Role.Leader } s)
            _epochStarts.TryAdd(s.Accepted, s.EpochStart);
        return end.Epoch == 0 ? "0:0" : $"{end.Epoch}:{end.Index - _epochStarts[end.Epoch]}";
    }

    private LogMap? LogOfLeader(ulong epoch) =>
        Nodes.FirstOrDefault(n => n.Up && n.Core.State.Role == Role.Leader && n.Core.State.Accepted == epoch)?.Core.State.Log;
}
