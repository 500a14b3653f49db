using Quorate.Lessons.Runs;

namespace Quorate.Lessons.Adapters;

/// <summary>
/// Draws a client that writes and reads one value through one member. It also plays the member's frontend, which a core does not have:
/// it answers a write when that member has decided it, and a read from that member's own log. It never retries.
/// </summary>
internal sealed class ClusterClient : Participant
{
    private readonly Cluster _cluster;
    private readonly Participant[] _members;
    private readonly Func<Participant, bool>? _servesReads;
    private readonly List<(Participant Member, LogCell Entry)> _undecided = [];
    private Participant _server;
    private string _result = Field.None;

    private ClusterClient(Cluster cluster, Func<Participant, bool>? servesReads)
        : base("client")
    {
        _cluster = cluster;
        _servesReads = servesReads;
        _members = [.. cluster.Participants];
        _server = _members[0];
    }

    public override ParticipantKind Kind => ParticipantKind.Client;
    public override bool IsUp => true;
    public override bool CanCrash => false;
    public override bool CanPropose => false;

    public override IEnumerable<string> OwnActions =>
        [
            $"store {Name} ?",
            .. _servesReads is null ? Array.Empty<string>() : [$"fetch {Name}"],
            .. _members.Where(member => member != _server).Select(member => $"connect {Name} {member.Name}"),
        ];

    /// <summary>Adds a client of the participants that the cluster has so far.</summary>
    /// <param name="servesReads">Returns whether a member answers reads at present. If it is null, the client only writes.</param>
    public static void AddTo(Cluster cluster, Func<Participant, bool>? servesReads)
    {
        var client = new ClusterClient(cluster, servesReads);
        cluster.Participants.Add(client);
        cluster.Stepped += client.AnswerDecidedWrites;
    }

    public override void Start() { }

    public override MemberState Describe() => new("client", Tone.Neutral, [("result", _result), ("server", _server.Name)], []);

    public override bool TryRun(string verb, Words words)
    {
        var server = _server;
        switch (verb)
        {
            case "store":
                string value = words.Value();
                Request(new MessageContent("Write", value), () => OnWrite(server, value));
                return true;
            case "fetch" when _servesReads is not null:
                Request(new MessageContent("Read", ""), () => OnRead(server));
                return true;
            case "connect":
                string name = words.Next();
                _server = Array.Find(_members, member => member.Name == name) ?? throw new ScriptException("member", name);
                return true;
            default:
                return false;
        }
    }

    private void Request(MessageContent content, Action deliver)
    {
        _result = "@noAnswer";
        _cluster.Network.Send(this, _server, content, deliver);
    }

    private void OnWrite(Participant member, string value)
    {
        long before = member.Describe().Log is [.., var last] ? last.Index : 0;
        member.Propose(value);
        if (member.Describe().Log is [.., var entry] && entry.Index > before)
            _undecided.Add((member, entry));
        else
            Refuse(member, "NotLeader");
    }

    private void OnRead(Participant member)
    {
        if (!_servesReads!(member))
        {
            Refuse(member, "Unavailable");
            return;
        }
        var latest = member.Describe().Log.LastOrDefault(static cell => cell.State == CellState.Committed && !cell.Value.StartsWith('@'));
        string value = latest?.Value ?? Field.None;
        Reply(member, new MessageContent("Value", value).AsReply(), $"@read {value}");
    }

    /// <summary>Answers the writes that a member has decided, and forgets those that it has replaced or lost in a crash.</summary>
    private void AnswerDecidedWrites(Participant member)
    {
        foreach (var write in _undecided.FindAll(write => write.Member == member))
        {
            var entry = Array.Find(member.Describe().Log, cell => member.IsUp && cell with { State = write.Entry.State } == write.Entry);
            if (entry?.State is CellState.Unsynced or CellState.Stored)
                continue;
            _undecided.Remove(write);
            if (entry?.State == CellState.Committed)
                Reply(member, new MessageContent("OK", entry.Value).AsReply(), $"{entry.Value} @confirmed");
            else if (entry?.State == CellState.Aborted)
                Refuse(member, "Aborted");
        }
    }

    private void Refuse(Participant member, string type) => Reply(member, new MessageContent(type, "") { Tone = Tone.Warning }, "@failed");

    private void Reply(Participant member, MessageContent content, string result) =>
        _cluster.Network.Send(member, this, content, () => _result = result);
}
