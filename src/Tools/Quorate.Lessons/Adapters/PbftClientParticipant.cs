using System.Text;
using Quorate.Lessons.Runs;
using Quorate.Protocols.Pbft;

namespace Quorate.Lessons.Adapters;

/// <summary>Hosts a <see cref="PbftClient"/>, which trusts no single member.</summary>
internal sealed class PbftClientParticipant(Cluster cluster, Electorate members, Action<ReplicaId, Envelope> send) : Participant("client")
{
    /// <summary>Signatures are simulated, so the key only has to identify the client.</summary>
    private readonly PbftClient _core = new(
        PublicKey.Of([1, .. new byte[PublicKey.Bytes - 1]]),
        members,
        firstSequence: 1,
        new PbftClientOptions()
    );
    private readonly Outbox _outbox = new();
    private readonly SortedDictionary<ReplicaId, string> _replies = [];
    private long _proposals;
    private long _repliesFor;
    private string _result = Field.None;

    public ulong Origin => _core.Addressee;
    public long Sequence => _core.Sequence;

    public override ParticipantKind Kind => ParticipantKind.Client;
    public override bool IsUp => true;
    public override bool CanCrash => false;
    public override long NextWake => _core.NextWake;
    public override (string Key, long Deadline) Timer => ("retry", NextWake);

    public override void Start() { }

    public override MemberState Describe() =>
        new("client", Tone.Neutral, [("replies", string.Join(", ", _replies.Values.DefaultIfEmpty(Field.None))), ("result", _result)], []);

    public override void Propose(string value)
    {
        _core.Submit(cluster.Now, ++_proposals, Encoding.UTF8.GetBytes(value), _outbox);
        ProcessOutbox();
    }

    public override void Wake()
    {
        _core.Wake(cluster.Now, _outbox);
        ProcessOutbox();
    }

    public void Receive(Signer from, Reply reply)
    {
        if (reply.Sequence == Sequence)
            _replies[from.Id] = LogCells.TextOf(reply.Result);
        _core.Receive(cluster.Now, from, reply, _outbox);
        ProcessOutbox();
    }

    private void ProcessOutbox()
    {
        foreach (ref readonly var action in _outbox.Actions)
        {
            if (action.Kind == OutboxActionKind.Answer)
                cluster.Report("clientAccepts", Tone.Ok, _result = LogCells.TextOf(action.Result.Span), members.WeakQuorum);
            else if (action.Message is ClientRequest request)
                send(action.To, request.Envelope);
        }
        _outbox.Clear();
        if (_repliesFor == Sequence)
            return;
        (_repliesFor, _result) = (Sequence, Field.None);
        _replies.Clear();
    }
}
