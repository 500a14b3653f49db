using Quorate.Lessons.Runs;
using Quorate.Protocols.Gossip;

namespace Quorate.Lessons.Gossip;

/// <summary>Hosts a SWIM failure detector. Its fields are its opinion of each peer, and its own incarnation.</summary>
internal sealed class SwimPeerParticipant(Cluster cluster, int number, int seed) : Participant($"n{number}")
{
    private readonly SwimOutbox _outbox = new();
    private SwimCore? _core;
    private uint _starts;

    public override bool IsUp => _core is not null;
    public override bool CanPropose => false;
    public override long NextWake => _core!.NextWake;

    private PeerId Id => new((ulong)number);

    public static void AddAll(Cluster cluster, ScriptHeader header) =>
        cluster.Participants.AddRange(Enumerable.Range(1, header.Members).Select(i => new SwimPeerParticipant(cluster, i, header.Seed)));

    public override void Start()
    {
        _core = new SwimCore(new SwimOptions());
        var properties = new PeerProperties(PeerKind.Member, Name);
        PeerId[] seeds = [.. Others.Select(static other => other.Id)];
        _core.Start(cluster.Now, new SwimStartOptions(Id, ++_starts, properties, seeds, (ulong)(seed * 10 + number)), _outbox);
        ProcessOutbox();
    }

    public override void Crash()
    {
        _core = null;
        _outbox.Clear();
    }

    public override void Wake()
    {
        _core!.Wake(cluster.Now, _outbox);
        ProcessOutbox();
    }

    public override MemberState Describe() =>
        _core is null
            ? new("down", Tone.Neutral, [], [])
            : new(
                "peer",
                Tone.Neutral,
                [
                    ("incarnation", _core.Incarnation),
                    .. Others.Select(other => new Field(
                        other.Name,
                        _core.State.Find(other.Id) is { } known ? $"@{known.State}" : Field.None
                    )),
                ],
                []
            );

    private IEnumerable<SwimPeerParticipant> Others => cluster.Participants.Cast<SwimPeerParticipant>().Where(p => p != this);

    private static string NameOf(PeerId id) => $"n{id.Value}";

    private void ProcessOutbox()
    {
        cluster.Check(_core!.CheckInvariants);
        _outbox.Messages.ForEach(Send);
        foreach (var diagnostic in _outbox.Diagnostics)
        {
            if (diagnostic.Kind == SwimDiagnosticKind.Refuted)
                cluster.Report("refutes", Tone.Ok, Name, _core.Incarnation);
            else if (diagnostic.Kind == SwimDiagnosticKind.ProbeFailed)
                cluster.Report("probeFailed", Tone.Warning, Name, NameOf(diagnostic.About));
        }
        _outbox.Clear();
    }

    private void Send(SwimMessage message)
    {
        var to = (SwimPeerParticipant)cluster.Find(NameOf(message.To));
        var writer = new ByteWriter();
        SwimCodec.Encode(message, writer);
        byte[] bytes = writer.Written.ToArray();
        cluster.Network.Send(this, to, ContentOf(message, cluster.Network.Reaches(this, to)), () => to.Receive(bytes));
    }

    private void Receive(byte[] bytes)
    {
        _core!.Receive(cluster.Now, SwimCodec.Decode(bytes)!, _outbox);
        ProcessOutbox();
    }

    /// <summary>Describes a message. A wait shows a probe only if it fails, and gossip only if it is news to the receiver.</summary>
    private MessageContent ContentOf(SwimMessage message, bool arrives)
    {
        string rumors = string.Join(", ", message.Rumors.Select(static r => $"{NameOf(r.Id)} @{r.State} {r.Incarnation}"));
        Field[] fields = rumors.Length == 0 ? [] : [("rumors", rumors)];
        return message switch
        {
            Ping => new MessageContent("Ping", "", fields).With(arrives ? Traffic.Periodic : Traffic.Notable),
            PingRequest m => new("PingRequest", NameOf(m.Target), fields),
            Ack m => new MessageContent(m.Answers ? "Ack" : "Nack", "", fields).AsReply(m.Answers).With(Traffic.Periodic),
            GossipMessage => new MessageContent("Gossip", "", fields).With(arrives && IsNews(message) ? Traffic.Normal : Traffic.Periodic),
            _ => new MessageContent("Sync", "").AsHeartbeat(),
        };
    }

    private bool IsNews(SwimMessage message) =>
        ((SwimPeerParticipant)cluster.Find(NameOf(message.To)))._core is { } receiver
        && message.Rumors.Any(rumor =>
            (rumor.Id == message.To ? receiver.State.Own : receiver.State.Find(rumor.Id)) is not { } known
            || (rumor.Incarnation, rumor.State).CompareTo((known.Incarnation, known.State)) > 0
        );
}
