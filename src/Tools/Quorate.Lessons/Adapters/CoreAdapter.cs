using System.Text;
using Quorate.Lessons.Runs;
using Quorate.Simulation.Hosts;

namespace Quorate.Lessons.Adapters;

/// <summary>Runs the cores of one protocol as participants, and passes their messages through the protocol's codec.</summary>
internal abstract class CoreAdapter<TNode>(Cluster cluster, ScriptHeader header, IProtocolCodec codec) : ILogEnvironment
    where TNode : LogNode
{
    private const ulong DirectoryStep = 1_000;

    private readonly Dictionary<SnapshotIdentity, ConfigurationAt> _snapshots = [];
    private readonly List<TNode> _nodes = [];

    public IReadOnlyList<TNode> Nodes => _nodes;
    protected Cluster Cluster => cluster;
    protected ScriptHeader Header => header;

    /// <summary>Gets the number of the latest proposal.</summary>
    protected long Proposals { get; set; }

    protected virtual bool MembersPropose => true;
    protected virtual bool OffersSnapshots => false;

    /// <summary>Gets whether the drawn client may read a member's own copy.</summary>
    protected virtual bool OffersReads => false;

    public virtual void AddParticipants()
    {
        for (int i = 1; i <= header.Members; i++)
            _nodes.Add(CreateNode(new ReplicaId((byte)i), (ulong)i * DirectoryStep));
        foreach (var node in _nodes)
        {
            var members = _nodes.Select(other => new ConfiguredMember(other.Id, other.Directory, CountsVote(node, other), $"{other.Id}"));
            node.Formed = new ConfigurationAt(0, new ClusterConfiguration(members));
            cluster.Participants.Add(new CoreMember(this, node));
        }
        if (header.HasClient)
            ClusterClient.AddTo(cluster, OffersReads ? KnowsLeader : null);
    }

    protected abstract TNode CreateNode(ReplicaId id, ulong directory);

    /// <summary>Describes a running member, except for its log.</summary>
    protected abstract (string Role, Tone Tone, Field[] Fields) Describe(TNode node);

    protected abstract MessageContent Describe(TNode from, ProtocolMessage message);

    /// <summary>Checks an outgoing message against the global invariants.</summary>
    protected abstract void CheckSent(TNode from, ReplicaId to, ProtocolMessage message);

    /// <summary>Describes the log of a member, which may be down.</summary>
    protected virtual LogCell[] LogOf(TNode node) => LogCells.Of(node, static (_, term, _) => ($"{term}", (int)term));

    protected virtual (string Key, long Deadline) TimerOf(TNode node) => ("timer", node.Protocol.NextWake);

    /// <summary>Describes a message whose name depends on its receiver.</summary>
    protected virtual MessageContent Describe(TNode from, TNode to, ProtocolMessage message) => Describe(from, message);

    /// <summary>Returns whether <paramref name="other"/> is a voter in the configuration of <paramref name="node"/>.</summary>
    protected virtual bool CountsVote(TNode node, TNode other) => true;

    protected virtual string NameOf(TNode node) => $"{node.Id}";

    protected virtual bool CanPropose(TNode node) => MembersPropose;

    protected virtual ParticipantKind KindOf(TNode node) => ParticipantKind.Member;

    protected virtual bool IsCorrect(TNode node) => true;

    protected virtual IEnumerable<string> ActionsOf(TNode node) => CanStoreSnapshot(node) ? [$"snapshot {node.Id}"] : [];

    protected virtual bool TryRun(TNode node, string verb, Words words)
    {
        if (verb != "snapshot" || !CanStoreSnapshot(node))
            return false;
        StoreSnapshot(node);
        return true;
    }

    protected virtual void Start(TNode node) => node.Start(cluster.Now, ((ulong)header.Seed * 100 + node.Run) * 10 + node.Id.Value);

    protected virtual void Crash(TNode node) => node.Crash(survive: 0);

    protected virtual void Propose(TNode node, string value)
    {
        if (node.Protocol.StatusAt(cluster.Now).MayPropose == 0)
            cluster.Report("cannotPropose", Tone.Warning, node.Id);
        else
            node.Propose(cluster.Now, new Proposal(++Proposals, ProposalKind.Command, PayloadOf(value), Counts: true));
    }

    protected virtual ProtocolMessage Sign(TNode from, ProtocolMessage message) => message;

    protected virtual void Receive(TNode to, Sender sender, ProtocolMessage message) => to.Receive(cluster.Now, sender, message);

    protected TNode Node(ReplicaId id) => _nodes[id.Value - 1];

    protected Participant ParticipantOf(ReplicaId id) => cluster.Participants[id.Value - 1];

    protected static Payload PayloadOf(string value) => Payload.Of(Encoding.UTF8.GetBytes(value));

    /// <summary>Encodes a message and puts it on the network, without checking it.</summary>
    protected void Post(TNode from, ReplicaId to, ProtocolMessage message, MessageContent content)
    {
        var writer = new ByteWriter();
        if (codec.Encode(message, from.Memory, writer) != EntryRead.Here)
            return; // its entries were replaced while it waited for a write
        byte[] bytes = writer.Written.ToArray();
        var body = message is BodyMessage withBody ? withBody.Body with { Token = 1 } : default;
        var sender = new Sender(from.Id, from.Directory, (long)from.Run);
        var receiver = Node(to);
        cluster.Network.Send(ParticipantOf(from.Id), ParticipantOf(to), content, Deliver);

        void Deliver() => Receive(receiver, sender, codec.Decode(bytes, receiver.Chunks, body)!);
    }

    protected void StoreSnapshot(TNode node)
    {
        node.Memory.Map.TryTermOf(node.Delivered, out ulong term);
        var identity = new SnapshotIdentity(node.Delivered, term, node.Digest);
        _snapshots[identity] = node.DeliveredConfiguration;
        node.Receive(cluster.Now, Sender.Host, new SnapshotStored(identity));
    }

    private bool KnowsLeader(Participant member) =>
        !_nodes[cluster.Participants.IndexOf(member)].Protocol.StatusAt(cluster.Now).Leader.IsNone;

    /// <summary>A snapshot would hide the entries from which the drawn client is answered.</summary>
    private bool CanStoreSnapshot(TNode node) =>
        OffersSnapshots && !header.HasClient && node.Pending == 0 && node.Delivered > node.Memory.Snapshot.Index;

    // ---- ILogEnvironment

    public void Send(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        var node = (TNode)from;
        var signed = Sign(node, message);
        cluster.Check(() => CheckSent(node, to, signed));
        Post(node, to, signed, Describe(node, Node(to), signed));
    }

    public void Check(Action check) => cluster.Check(check);

    public virtual void Answered(LogNode node, in OutboxAction answer) { }

    public virtual void Asked(LogNode node, in Payload question) { }

    public void Noted(LogNode node, in OutboxAction note) { }

    public ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => _snapshots[snapshot];

    private sealed class CoreMember(CoreAdapter<TNode> adapter, TNode node) : Participant(adapter.NameOf(node))
    {
        public override ParticipantKind Kind => adapter.KindOf(node);
        public override bool IsUp => node.Up;
        public override long NextWake => node.Protocol.NextWake;
        public override (string Key, long Deadline) Timer => adapter.TimerOf(node);
        public override bool CanPropose => adapter.CanPropose(node);
        public override bool HasDisk => true;
        public override int PendingWrites => node.Pending;
        public override bool IsCorrect => adapter.IsCorrect(node);
        public override IEnumerable<string> OwnActions => adapter.ActionsOf(node);

        public override void Start() => adapter.Start(node);

        public override void Crash() => adapter.Crash(node);

        public override void Wake() => node.Wake(adapter.Cluster.Now);

        public override void Propose(string value) => adapter.Propose(node, value);

        public override void Sync() => node.Sync(adapter.Cluster.Now, int.MaxValue);

        public override bool TryRun(string verb, Words words) => adapter.TryRun(node, verb, words);

        public override MemberState Describe()
        {
            var (role, tone, fields) = node.Up ? adapter.Describe(node) : ("down", Tone.Neutral, []);
            return new MemberState(role, tone, fields, adapter.LogOf(node));
        }
    }
}
