using System.Text;
using Quorate.Lessons.Runs;
using Quorate.Protocols.Pbft;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;
using Quorate.Simulation.Pbft;
using Sha = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Lessons.Adapters;

/// <summary>Shows PBFT with one client. Any member can lie, but it can sign only with its own key.</summary>
internal sealed class PbftAdapter : CoreAdapter<PbftLogNode>, IPbftEnvironment, IPbftWitness
{
    /// <summary>The checkpoint interval and the window are small enough for a lesson to reach.</summary>
    private readonly PbftOptions _options = new()
    {
        CheckpointEvery = 4,
        Window = 8,
        MaxInFlight = 4,
        TrailingBytes = 0,
    };

    private readonly PbftGlobalInvariants _invariants;
    private readonly PbftContents _contents = new();
    private readonly HashSet<ReplicaId> _liars = [];
    private readonly Dictionary<string, Batch> _forged = [];
    private PbftClientParticipant _client = null!;

    public PbftAdapter(Cluster cluster, ScriptHeader header)
        : base(cluster, header, new PbftCodec()) => _invariants = new PbftGlobalInvariants(this, !_options.Abstaining);

    public SignatureOracle Oracle { get; } = new(1);

    protected override bool MembersPropose => false;

    public override void AddParticipants()
    {
        base.AddParticipants();
        var founders = Membership.Initial(Nodes[0].Formed!.Configuration);
        foreach (var node in Nodes)
            node.Founders = founders;
        Cluster.Participants.Add(_client = new PbftClientParticipant(Cluster, founders.Latest, SendRequest));
        Oracle.Register(_client.Origin);
    }

    public PbftGlobalInvariants? InvariantsOf(PbftLogNode node) => IsCorrect(node) ? _invariants : null;

    public void OnHostMessages(PbftLogNode node) => Cluster.Defer(ParticipantOf(node.Id), () => node.DeliverHostMessages(Cluster.Now));

    public void SnapshotBegan(PbftLogNode node, long slot) { } // the nodes' snapshot size is never reached

    public void Executed(PbftLogNode node, ulong origin, long sequence, long position)
    {
        if (origin == _client.Origin && sequence == _client.Sequence)
            SendReply(node, sequence, $"#{position}");
    }

    public Promise DurablePromise(Signer signer) => Node(signer.Id).Disk.Promise;

    public long DurableLast(Signer signer) => Node(signer.Id).Disk.Map.Last;

    public bool HasDurable(Signer signer, PbftFact fact) => Node(signer.Id).HasDurable(fact);

    protected override PbftLogNode CreateNode(ReplicaId id, ulong directory)
    {
        Oracle.Register(directory, id);
        return new PbftLogNode(id, directory, _options, this, snapshotBytes: long.MaxValue);
    }

    protected override bool IsCorrect(PbftLogNode node) => !_liars.Contains(node.Id);

    protected override ProtocolMessage Sign(PbftLogNode from, ProtocolMessage message) => from.Sign(message);

    protected override void CheckSent(PbftLogNode from, ReplicaId to, ProtocolMessage message) =>
        InvariantsOf(from)?.OnSend(from.Self, message);

    protected override void Receive(PbftLogNode to, Sender sender, ProtocolMessage message)
    {
        Invariant.That(Oracle.Verifies(message), "SignaturesHold", $"{to.Id} received a message with an invalid signature");
        base.Receive(to, sender, message);
    }

    protected override (string, Tone, Field[]) Describe(PbftLogNode node)
    {
        var s = node.Core.State;
        Field[] fields = [("view", s.View), ("executed", node.Delivered), ("checkpoint", s.Low), .. PbftContents.VotesOf(s)];
        return !IsCorrect(node) ? (s.IsPrimary ? "lyingPrimary" : "liar", Tone.Error, fields)
            : !s.Active ? ("changingView", Tone.Warning, fields)
            : s.IsPrimary ? ("primary", Tone.Accent, fields)
            : ("backup", Tone.Neutral, fields);
    }

    protected override (string Key, long Deadline) TimerOf(PbftLogNode node) => ("heartbeat", node.Core.NextWake);

    protected override LogCell[] LogOf(PbftLogNode node) => _contents.LogOf(node);

    protected override MessageContent Describe(PbftLogNode from, ProtocolMessage message) => _contents.Of(message);

    // ---- The client

    private void SendRequest(ReplicaId to, Envelope envelope)
    {
        var node = Node(to);
        var signed = SignatureClaims.Sign(envelope, SignatureOracle.Domain, Oracle.SignerOf(envelope.Origin));
        long sequence = _client.Sequence;
        Cluster.Network.Send(_client, ParticipantOf(to), new MessageContent("REQUEST", PbftContents.ValueOf(envelope)), Deliver);

        void Deliver()
        {
            if (node.Machine.LastOf(envelope.Origin) is var last && last.Sequence < sequence)
                node.Receive(Cluster.Now, Sender.Host, new Request([signed]));
            else if (last.Sequence == sequence)
                SendReply(node, sequence, $"#{last.Result}");
        }
    }

    private void SendReply(PbftLogNode from, long sequence, string result, Tone tone = Tone.Ok)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(result);
        var reply = new Reply(sequence, Sha.Of(bytes), bytes);
        Cluster.Network.Send(ParticipantOf(from.Id), _client, new("REPLY", result) { Tone = tone }, () =>
            _client.Receive(from.Self, reply)
        );
    }

    // ---- Lies

    protected override IEnumerable<string> ActionsOf(PbftLogNode node)
    {
        var s = node.Core.State;
        long slot = Nodes.Where(n => n.Up && (n == node || IsCorrect(n))).Max(static n => n.Delivered) + 1;
        string[] verbs = [s.IsPrimary ? "lie-pre-prepare" : "lie-prepare", "lie-commit"];
        return verbs
            .SelectMany(verb => Nodes.Where(n => n != node).Select(to => $"{verb} {node.Id} {to.Id} {slot} ?"))
            .Append($"lie-reply {node.Id} ?");
    }

    protected override bool TryRun(PbftLogNode node, string verb, Words words)
    {
        if (verb is not ("lie-pre-prepare" or "lie-prepare" or "lie-commit" or "lie-reply"))
            return false;
        if (_liars.Add(node.Id) && _liars.Count > Protocols.Quorums.Byzantine.Faults(Nodes.Count))
            Cluster.Report("tooManyLiars", Tone.Warning, _liars.Count, Nodes.Count);
        if (verb == "lie-reply")
            SendReply(node, _client.Sequence, words.Value(), Tone.Warning);
        else
            Forge(node, verb, Cluster.FindAll(words.Next()), words.Number(1, RunLimits.MaxSteps), ForgedBatch(words.Value()));
        return true;
    }

    private void Forge(PbftLogNode liar, string verb, Participant[] receivers, long slot, Batch batch)
    {
        var (view, seal) = (liar.Core.State.View, new Seal(liar.Self, default));
        ProtocolMessage message = verb switch
        {
            "lie-pre-prepare" => new Assignment(new Signed<PrePrepare>(new PrePrepare(view, slot, batch.Digest), seal), batch),
            "lie-prepare" => new Signed<Prepare>(new Prepare(view, slot, batch.Digest), seal),
            _ => new Signed<Commit>(new Commit(view, slot, batch.Digest), seal),
        };
        foreach (var to in Nodes.Where(n => n != liar && receivers.Contains(ParticipantOf(n.Id))))
            Post(liar, to.Id, liar.Sign(message), _contents.Of(message) with { Tone = Tone.Warning });
    }

    /// <summary>Returns a batch with a valid request of an accomplice. All lies about one value use the same batch.</summary>
    private Batch ForgedBatch(string value)
    {
        if (_forged.TryGetValue(value, out var batch))
            return batch;
        ulong origin = 1_000_000UL + (ulong)_forged.Count;
        Oracle.Register(origin);
        byte[] body = new ClientOperation(1, Encoding.UTF8.GetBytes(value)).Encode();
        var envelope = new Envelope(EnvelopeKind.Request, origin, Sha.Of(body), body);
        batch = new Batch(0, [SignatureClaims.Sign(envelope, SignatureOracle.Domain, Oracle.SignerOf(origin))]);
        _contents.Remember(batch);
        return _forged[value] = batch;
    }
}
