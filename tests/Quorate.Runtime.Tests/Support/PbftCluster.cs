using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Signatures;
using Quorate.Simulation;
using Quorate.Simulation.Signatures;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Tests.Support;

/// <summary>Runs the complete members of a PBFT group for direct clients (pbft.md §7). Signatures are simulated and take no time.</summary>
internal sealed class PbftCluster
{
    private readonly SimKeyIssuer _keyIssuer = new(1);
    private readonly int _segmentBytes;

    public PbftCluster(GroupRules? rules = null, int members = 4, int segmentBytes = 8 * 1024 * 1024)
    {
        _segmentBytes = segmentBytes;
        var disks = new List<SimDisk>();
        var named = new List<ConfiguredMember>();
        for (byte id = 1; id <= members; id++)
        {
            disks.Add(new SimDisk(id));
            named.Add(
                new ConfiguredMember(
                    new ReplicaId(id),
                    MemberStore.Prepare(disks[^1], StorageOf(id), new SimSeed(id)),
                    true,
                    $"m{id}:1",
                    Key: _keyIssuer.New()
                )
            );
        }
        Group = new KeyedGroup("pbft", named, rules: rules);
        for (byte id = 1; id <= members; id++)
            Members.Add(new PbftMember(this, named[id - 1], disks[id - 1]));
        Network.Until(() => Members.TrueForAll(m => m.Member.Sessions.Serving));
    }

    public InMemoryNetwork Network { get; } = new();
    public KeyedGroup Group { get; }
    public List<PbftMember> Members { get; } = [];
    public PbftMember this[int id] => Members[id - 1];

    internal SimKeyIssuer KeyIssuer => _keyIssuer;

    internal StorageOptions StorageOf(byte id) =>
        new()
        {
            DataDirectory = "/data",
            Self = new ReplicaId(id),
            SegmentBytes = _segmentBytes,
            MaxEntryBytes = MemberNode.EntryBytes,
            Prepared = true,
        };

    public DirectCaller Connect()
    {
        var caller = new DirectCaller(this);
        Network.Open($"client {caller.Key.Number}", caller);
        return caller;
    }

    /// <summary>Connects a client and opens its session.</summary>
    public DirectCaller OpenSession()
    {
        var caller = Connect();
        var refused = caller.Do(DirectOperation.Open(30_000, 0));
        if (!refused.HasSession)
            Assert.True(caller.Do(DirectOperation.Open(30_000, refused.Number)).HasSession);
        return caller;
    }
}

/// <summary>One member of a <see cref="PbftCluster"/>.</summary>
internal sealed class PbftMember : ITurnHandler, IEventLog, IFrontendFactory, ISignatures, IKeys, ILinkKeys
{
    private readonly PbftCluster _cluster;
    private readonly ConfiguredMember _named;
    private readonly SimDisk _disk;
    private readonly SortedDictionary<ulong, PublicKey> _known = [];
    private readonly Queue<SignatureWork> _works = [];
    private readonly Queue<CardQuery> _answered = [];
    private readonly Queue<Action> _arrivals = [];

    internal PbftMember(PbftCluster cluster, ConfiguredMember named, SimDisk disk)
    {
        (_cluster, _named, _disk) = (cluster, named, disk);
        Endpoint = cluster.Network.Open(named.Address, this);
        Member = new Member(
            new MemberOptions
            {
                Self = named.Id,
                Members = [.. cluster.Group.Formed.Members.Select(m => (m.Id, m.Address))],
                PeerAddress = named.Address,
                CheckInvariants = true,
                Group = cluster.Group,
                Signatures = this,
                Links = this,
                Storage = cluster.StorageOf(named.Id.Value),
                Protocol = GroupProtocol.Find(
                    "pbft",
                    new AgreementOptions
                    {
                        MaxEntryBytes = MemberNode.EntryBytes,
                        CheckpointEvery = 8,
                        Rules = cluster.Group.Rules,
                    }
                )!,
                Sessions = new Sessions.SessionOptions { MaxEntryBytes = MemberNode.EntryBytes, StreamWindowBytes = MemberNode.EntryBytes },
            },
            disk,
            Endpoint,
            new SimSeed(named.Id.Value),
            this,
            this
        );
        Member.Start(cluster.Network.Now);
    }

    public NetworkEndpoint Endpoint { get; }
    public Member Member { get; }

    /// <summary>Queues the arrival of a client's bytes for this member's next turn.</summary>
    internal void Arrive(Action arrival) => _arrivals.Enqueue(arrival);

    public void BeginTurn(Instant now)
    {
        _disk.RunDue(now.Micros);
        Member.BeginTurn(now);
        for (int left = _arrivals.Count; left > 0; left--)
            _arrivals.Dequeue()();
    }

    public void Poll(Instant now) => Member.Poll(now);

    public void Log(LogEvent kind, Severity level, string text) { }

    public IStateMachine CreateMachine() => new DataTree(new TreeOptions { IsByzantine = true });

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member) => new NullFrontend();

    // ---- Signatures

    public Signer Own => new(_named.Id, _named.Directory);

    public void AddKey(Signer signer, PublicKey key) => _known.TryAdd(signer.Directory, key);

    public void Submit(SignatureWork work) => _works.Enqueue(work);

    /// <summary>Gets or sets whether no signature work completes, as during a burst.</summary>
    public bool DelaysSignatures { get; set; }

    /// <summary>Gets the messages of other members that wait for verification.</summary>
    internal IEnumerable<ProtocolMessage> Unverified => _works.OfType<VerifyMessageWork>().Select(static work => work.Message);

    public bool TryComplete(out SignatureWork work)
    {
        work = null!;
        if (!DelaysSignatures && _works.TryDequeue(out work!))
            work.Run(this);
        return work is not null;
    }

    public ReadOnlyMemory<byte> Sign(in Quorate.Protocols.Pbft.Digest signed) => _cluster.KeyIssuer.Sign(_named.Key, signed);

    public bool Verify(in SignatureClaim claim) =>
        _known.TryGetValue(claim.By.Directory, out var key) && _cluster.KeyIssuer.Holds(key, claim);

    public bool Verify(in SignatureClaim claim, in PublicKey key) => _cluster.KeyIssuer.Holds(key, claim);

    // ---- Links: every card is trusted

    public ReadOnlyMemory<byte> Card => BitConverter.GetBytes(_named.Directory);

    public void BeginVerify(CardQuery query)
    {
        query.Secret = SecretOf(_named.Directory, BitConverter.ToUInt64(query.Card.Span));
        _answered.Enqueue(query);
    }

    public bool TryComplete(out CardQuery answered) => _answered.TryDequeue(out answered!);

    internal static byte[] SecretOf(ulong one, ulong other) => BitConverter.GetBytes(one ^ other);
}

/// <summary>A direct client with a connection to each member.</summary>
internal sealed class DirectCaller : ITurnHandler
{
    private readonly PbftCluster _cluster;
    private readonly DirectLink[] _links;
    private readonly PbftClient _client;
    private readonly Outbox _outbox = new();
    private DirectAnswer? _answer;

    internal DirectCaller(PbftCluster cluster)
    {
        _cluster = cluster;
        Key = cluster.KeyIssuer.New();
        _client = new PbftClient(
            Key,
            new Electorate(0, 0, cluster.Group.Latest),
            1,
            new PbftClientOptions { FastReads = cluster.Group.Rules.FastReads }
        );
        _links = [.. cluster.Members.Select(m => new DirectLink(m, Key))];
    }

    public PublicKey Key { get; }

    /// <summary>Gets the request that the client signed last.</summary>
    public ClientRequest? LastRequest { get; private set; }

    /// <summary>Gets or sets a filter that selects the replies to drop.</summary>
    public Func<PbftMember, Reply, bool>? Drops { get; set; }

    /// <summary>Gets a value indicating whether the last answer came from an unordered read.</summary>
    public bool WasFastRead => _client.WasFastRead;

    /// <summary>Submits an operation and waits for its answer.</summary>
    public DirectAnswer Do(byte[] operation, bool reads = false, long millis = 20_000)
    {
        _answer = null;
        _client.Submit(_cluster.Network.Now, 1, operation, _outbox, reads);
        _cluster.Network.Until(() => _answer is not null, millis);
        return _answer!.Value;
    }

    public DirectAnswer Create(string path, byte[] data)
    {
        var w = new ByteWriter();
        TreeRequests.Create(w, TreeOp.Create, Encoding.UTF8.GetBytes(path), data, false);
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, 31, "world"u8, "anyone"u8);
        TreeRequests.CreateEnd(w, 0);
        return Do(DirectOperation.Of(DirectKind.Write, w.Written));
    }

    public DirectAnswer Read(string path, long millis = 20_000) =>
        Do(DirectOperation.Of(DirectKind.Read, Encoding.UTF8.GetBytes(path)), reads: true, millis);

    public void BeginTurn(Instant now) { }

    public void Poll(Instant now)
    {
        foreach (var link in _links)
        foreach (var reply in link.Replies())
            if (Drops?.Invoke(link.To, reply) != true)
                _client.Receive(now, link.To.Own, reply, _outbox);
        _client.Wake(now, _outbox);
        foreach (ref readonly var v in _outbox.Actions)
        {
            if (v.Kind == OutboxActionKind.Answer)
                _answer = DirectAnswer.Read(v.Result.Span.ToArray());
            if (v.Kind != OutboxActionKind.Send)
                continue;
            var to = v.To;
            var message = v.Message is ClientRequest r ? LastRequest = new ClientRequest(Sign(r.Envelope), r.InFull) : v.Message!;
            Array.Find(_links, l => l.To.Own.Id == to)!.Post(message);
        }
        _outbox.Clear();
    }

    private Envelope Sign(Envelope envelope) =>
        SignatureClaims.Sign(envelope, _cluster.Group.Domain(0), digest => _cluster.KeyIssuer.Sign(Key, digest));
}

/// <summary>The member's end of a direct connection, together with the client's side of the link protocol.</summary>
internal sealed class DirectLink : Connection
{
    private static readonly PbftCodec s_codec = new();
    private readonly ClientLink _link = new();
    private readonly ByteWriter _out = new(),
        _unread = new();
    private readonly PayloadChunks _chunks = new();
    private readonly PublicKey _key;
    private readonly List<ProtocolMessage> _waiting = [];

    public DirectLink(PbftMember to, PublicKey key)
    {
        (To, _key) = (to, key);
        Owner = to.Member.Sessions.Direct!(this);
        _link.SendHello(_out, key, BitConverter.GetBytes(key.Number), 1);
        _out.Consume(ClientLink.Magic.Length); // the client port has consumed this prefix
        Send();
    }

    public PbftMember To { get; }
    public override bool Reading { get; set; } = true;

    public override void Flush() { }

    public override void Again() => To.Arrive(Take);

    public override void Close() => Owner = null;

    public override void Abort() => Owner = null;

    public void Post(ProtocolMessage message, bool send = true)
    {
        if (!_link.IsEstablished)
        {
            _waiting.Add(message);
            return;
        }
        int start = ClientLink.Begin(_out);
        s_codec.Encode(message, _out);
        _link.End(_out, start);
        if (send)
            Send();
    }

    /// <summary>Takes the replies that the member has sent since the last call.</summary>
    public List<Reply> Replies()
    {
        var replies = new List<Reply>();
        int at = 0;
        for (int took; (took = _link.Read(Output.Written[at..], out var body)) > 0; at += took)
        {
            if (_link.IsEstablished)
                replies.Add((Reply)s_codec.Decode(body, _chunks, default)!);
            else
                Assert.True(_link.VerifyProof(PbftMember.SecretOf(_key.Number, To.Own.Directory), body));
        }
        Output.Consume(at);
        if (!_link.IsEstablished || _waiting.Count == 0)
            return replies;
        foreach (var message in _waiting.ToArray())
            Post(message);
        _waiting.Clear();
        return replies;
    }

    public void Send()
    {
        byte[] bytes = _out.Written.ToArray();
        _out.Clear();
        To.Arrive(() =>
        {
            _unread.Bytes(bytes);
            Take();
        });
    }

    private void Take() => _unread.Consume(Owner?.OnBytes(this, _unread.Written) ?? _unread.Length);
}
