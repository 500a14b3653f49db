using System.Globalization;
using System.Text;
using Quorate.Protocols.Pbft;
using Quorate.Simulation.Invariants;
using Quorate.Simulation.Pbft;
using Sha = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Scripting;

/// <summary>Runs scripts on PBFT. Heartbeats are omitted from the transcript.</summary>
internal sealed class PbftScript : ScriptedLogCluster<PbftLogNode>, IPbftEnvironment, IPbftWitness
{
    private readonly PbftOptions _options;
    private readonly PbftGlobalInvariants _invariants;
    private readonly SortedSet<ReplicaId> _byzantine = [];
    private readonly List<(PbftLogNode Node, long Slot)> _begun = [];
    private readonly SortedDictionary<ulong, long> _sequences = [];
    private readonly SortedDictionary<Sha, string> _names = [];

    public PbftScript(PbftOptions? options = null)
    {
        _options = options
            ?? new PbftOptions
            {
                CheckpointEvery = 4,
                Window = 8,
                MaxInFlight = 4,
                TimeoutMicros = 200_000,
                MaxTimeoutMicros = 1_600_000,
                HeartbeatMicros = 25_000,
                ClockSkewMillis = 500,
                TrailingBytes = 0,
            };
        _invariants = new PbftGlobalInvariants(this, !_options.Abstaining);
    }

    public SignatureOracle Oracle { get; } = new(1);

    protected override IProtocolCodec Codec { get; } = new PbftCodec();

    /// <summary>Runs a script. The second word of its first line may select an option.</summary>
    public static string Run(string script) =>
        new PbftScript(
            script.Split(' ', '\n')[1] switch
            {
                "abstaining" => new PbftScript()._options with { Abstaining = true },
                "reading" => new PbftScript()._options with { FastReads = true },
                "rotating" => new PbftScript()._options with { RotateEvery = 4 },
                _ => null,
            }
        ).Execute(script);

    protected override PbftLogNode CreateNode(ReplicaId id, ulong directory)
    {
        Oracle.Register(directory, id);
        return new PbftLogNode(id, directory, _options, this, snapshotBytes: 400);
    }

    protected override ClusterConfiguration Form(ConfiguredMember[] members)
    {
        var configuration = new ClusterConfiguration(members);
        foreach (var n in Nodes)
            if (n.Founders.Latest.Voters.Length == 0)
                n.Founders = Membership.Initial(configuration); // later configurations do not replace the initial one
        return configuration;
    }

    protected override long FirstPauseMicros => 10_000;

    protected override long WallMillisAt(long micros) => micros / 1000;

    protected override long NextWake(PbftLogNode node) => node.Core.NextWake;

    protected override ProtocolMessage Seal(PbftLogNode from, ProtocolMessage message) => from.Sign(message);

    protected override void OnSend(PbftLogNode from, ReplicaId to, ProtocolMessage message) =>
        InvariantsOf(from)?.OnSend(from.Self, message);

    /// <summary>Writes a broadcast once, rather than once per recipient.</summary>
    protected override string? LineOf(PbftLogNode from, ReplicaId to, ProtocolMessage message)
    {
        if (message is Status)
            return null;
        bool toAll =
            message
            is Assignment { Order.Seal.IsSealed: false }
                or Signed<Prepare> { Seal.IsSealed: false }
                or Signed<Commit> { Seal.IsSealed: false }
                or Signed<Checkpoint> { Seal.IsSealed: false }
                or Signed<ViewChange> { Seal.IsSealed: false }
                or Signed<NewView> { Seal.IsSealed: false };
        return !toAll ? base.LineOf(from, to, message)
            : to == from.Id ? $"{from.Id}->* {Format(message)}"
            : null;
    }

    protected override void Receive(PbftLogNode to, Sender sender, ProtocolMessage message)
    {
        if (!Oracle.Verifies(message))
            Write($"{to.Id} refuses {Format(message)}: a signature does not hold");
        else if (message is StateList list && sender.Id == to.Id)
            to.LookUp(Now(to), list);
        else if (message is StatePart part)
            to.TakePart(Now(to), sender, part, _byzantine.Contains(sender.Id) ? [1] : Node(sender.Id).PartOf(part)!);
        else
            to.Receive(Now(to), sender, message);
    }

    /// <summary>Numbers and signs a command, as a member's host does for the writes of its clients.</summary>
    protected override Payload PayloadOf(PbftLogNode node, string text) => Envelope(node.Directory, text).ToPayload();

    private Envelope Envelope(ulong origin, string text)
    {
        long sequence = _sequences[origin] = _sequences.GetValueOrDefault(origin) + 1;
        byte[] body = new ClientOperation(sequence, Encoding.UTF8.GetBytes(text)).Encode();
        var envelope = new Envelope(EnvelopeKind.Request, origin, Sha.Of(body), body);
        _names[envelope.Digest] = text;
        return SignatureClaims.Sign(envelope, SignatureOracle.Domain, Oracle.SignerOf(origin));
    }

    // ---- Commands

    protected override bool TryRunCommand(string[] words)
    {
        switch (words[0])
        {
            case "ask":
                var request = new Request([_asked[words[2]] = Envelope(ClientOf(words[2]), words[2])]);
                foreach (var n in Nodes)
                    if (n.Up && (words[1] == "*" || n == Node(words[1])))
                        n.Receive(Now(n), Sender.Host, request);
                return true;
            case "store":
                foreach (var (node, slot) in _begun.Where(b => b.Node == Node(words[1])).ToArray())
                    if (!node.Store(Now(node), slot))
                        throw new InvalidOperationException($"the log of {node.Id} is not durable up to slot {slot}");
                return true;
            case "rot":
                Node(words[1]).RecordsDamaged = true;
                return true;
            case "harm":
                Node(words[1]).Machine.Harm();
                Node(words[1]).Corrupted = true;
                return true;
            case "liar":
                foreach (string name in words.Skip(1))
                    _byzantine.Add(Node(name).Id);
                return true;
            case "lie":
                SendForged(words);
                return true;
            case "run":
                RunOn(long.Parse(words[1], CultureInfo.InvariantCulture) * 1000);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Advances all clocks by one heartbeat interval at a time, and settles the cluster after each.</summary>
    private void RunOn(long micros)
    {
        for (long ran = 0; ran < micros; ran += _options.HeartbeatMicros)
        {
            foreach (var n in Nodes.ToArray())
                if (n.Up && !IsQuiet(n))
                    Step(n, _options.HeartbeatMicros);
            Settle();
        }
    }

    private ulong ClientOf(string text)
    {
        ulong origin = 1_000_000UL + text[0];
        Oracle.Register(origin);
        return origin;
    }

    private readonly SortedDictionary<string, Batch> _batches = [];
    private readonly SortedDictionary<string, Envelope> _asked = [];

    /// <summary>Returns the batch for a text and timestamp. All commands that name the same ones get the same batch.</summary>
    private Batch BatchOf(string[] words)
    {
        string key = string.Join(' ', words.Skip(5));
        if (words[5] == "null")
            return Batch.Null;
        if (!_batches.TryGetValue(key, out var batch))
            _batches.Add(
                key,
                batch = new Batch(
                    words.Length > 6 ? long.Parse(words[6], CultureInfo.InvariantCulture) : 0,
                    [_asked.GetValueOrDefault(words[5]) ?? Envelope(ClientOf(words[5]), words[5])]
                )
            );
        Format(batch);
        return batch;
    }

    private void SendForged(string[] words)
    {
        string[] ends = words[1].Split("->");
        var sender = Node(ends[0]);
        _byzantine.Add(sender.Id);
        var own = new Seal(sender.Self, default);
        var view = new View(0, ulong.Parse(words[3], CultureInfo.InvariantCulture));
        long slot = words.Length > 4 ? long.Parse(words[4], CultureInfo.InvariantCulture) : 0;
        ProtocolMessage message = words[2] switch
        {
            "order" => new Assignment(new Signed<PrePrepare>(new PrePrepare(view, slot, BatchOf(words).Digest), own), BatchOf(words)),
            "prepare" => new Signed<Prepare>(new Prepare(view, slot, BatchOf(words).Digest), own),
            "commit" => new Signed<Commit>(new Commit(view, slot, BatchOf(words).Digest), own),
            "leave" => new Signed<ViewChange>(new ViewChange(view, null, []), own),
            "open" => new Signed<NewView>(
                new NewView(
                    view,
                    [
                        .. Nodes.Select(n =>
                            (Signed<ViewChange>)n.Sign(new Signed<ViewChange>(new ViewChange(view, null, []), new Seal(n.Self, default)))
                        ),
                    ],
                    [(Signed<PrePrepare>)sender.Sign(new Signed<PrePrepare>(new PrePrepare(view, slot, BatchOf(words).Digest), own))]
                ),
                own
            ),
            _ => throw new InvalidOperationException($"no such lie: {words[2]}"),
        };
        foreach (var to in Nodes)
            if (ends[1] == "*" ? to != sender : to == Node(ends[1]))
                Post(sender, to.Id, sender.Sign(message));
    }

    protected override string? Find(string what, string[] words)
    {
        var node = Node(words[2]);
        var s = node.Core.State;
        string? found = what switch
        {
            "view" => $"{s.View}{(s.Active ? "" : " pending")}",
            "decided" => $"{s.Log.Last}",
            "stable" => $"{s.Low}",
            "reads" => node.Core.ReadsIn(node.Machine.Membership, node.Machine.Slot) is { } under ? $"under {under}" : "none",
            "snapshot" => $"{s.Snapshot.Index}",
            "held" => $"{node.Core.StatusAt(Now(node)).MayBeHeldBack / 1000}",
            "waits" => $"{s.Queues.Count}",
            "timeout" => $"{s.Timeout / 1000}",
            "aside" => s.InactiveReason is null ? "no" : "yes",
            "batch" => words[3] + " " + NameOf(node, long.Parse(words[3], CultureInfo.InvariantCulture)),
            "state" => node.Corrupted ? "harmed" : $"{node.Machine.Slot}",
            "voters" => $"{s.Electorate.Configuration.VoterCount} place {s.VoterIndex}",
            _ => null,
        };
        return found is null ? null : words[2] + " " + found;
    }

    private string NameOf(PbftLogNode node, long slot)
    {
        if (node.Memory.Read(slot, out var entry) != EntryRead.Here)
            return "none";
        return Format(Decision.Read(entry.Payload.ToArray())!.Batch);
    }

    // ---- Formatting

    protected override string Format(ProtocolMessage message) =>
        message switch
        {
            Assignment m => $"PRE-PREPARE {m.Order.Statement.View}/{m.Order.Statement.Slot} {Format(m.Batch)}",
            Signed<Prepare> m => $"PREPARE {m.Statement.View}/{m.Statement.Slot} {Format(m.Statement.Digest)}",
            Signed<Commit> m => $"COMMIT {m.Statement.View}/{m.Statement.Slot} {Format(m.Statement.Digest)}",
            Signed<Checkpoint> m => $"CHECKPOINT {m.Statement.State.Slot}",
            Signed<ViewChange> m =>
                $"VIEW-CHANGE {m.Statement.View} stable {m.Statement.StableSlot} prepared [{string.Join(" ", m.Statement.Prepared.Select(p => $"{p.View}/{p.Slot}:{Format(p.Digest)}"))}]",
            Signed<NewView> m =>
                $"NEW-VIEW {m.Statement.View} from [{string.Join(" ", m.Statement.Changes.Select(c => c.By.ToString()))}]: [{string.Join(" ", m.Statement.Orders.Select(o => $"{o.Statement.Slot}:{Format(o.Statement.Digest)}"))}]",
            Request m => $"REQUEST {string.Join(" ", m.Envelopes.Select(e => _names.GetValueOrDefault(e.Digest, e.Kind.ToString())))}",
            StableCheckpoint m => $"stable checkpoint {m.State.Slot}, snapshot {m.State.SnapshotSlot}",
            GetBody m => $"GET-BODY {m.Slot} {Format(m.Digest)}",
            Body m => $"BODY {m.Slot} {Format(m.Batch)}",
            GetDecisions m => $"decisions from {m.First}?",
            Decisions m => $"DECISION {m.First} to {m.Last}",
            GetStateList => "snapshot?",
            StateList m => $"META-DATA {m.Slot}, {m.Parts.Length} parts",
            GetStatePart m => $"FETCH {m.Slot} part {m.Part}",
            StatePart m => $"DATA {m.Slot} part {m.Part}",
            _ => message.GetType().Name,
        };

    private string Format(Batch batch)
    {
        string text = batch.IsNull
            ? "null"
            : string.Join("+", batch.Envelopes.Select(e => _names.GetValueOrDefault(e.Digest, e.Kind.ToString())));
        _names[batch.Digest] = text;
        return text;
    }

    private string Format(Sha digest) => digest.IsNull ? "null" : _names.GetValueOrDefault(digest, "?");

    // ---- IPbftEnvironment

    public PbftGlobalInvariants? InvariantsOf(PbftLogNode node) => _byzantine.Contains(node.Id) ? null : _invariants;

    public override ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => new(0, ClusterConfiguration.None);

    public void OnHostMessages(PbftLogNode node) => node.DeliverHostMessages(Now(node));

    public void SnapshotBegan(PbftLogNode node, long slot) => _begun.Add((node, slot));

    public Promise DurablePromise(Signer signer) => Node(signer.Id).Disk.Promise;

    public long DurableLast(Signer signer) => Node(signer.Id).Disk.Map.Last;

    public bool HasDurable(Signer signer, PbftFact fact) => Node(signer.Id).HasDurable(fact);
}
