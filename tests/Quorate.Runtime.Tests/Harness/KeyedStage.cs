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

namespace Quorate.Runtime.Tests.Harness;

/// <summary>Whole members of a group with keys, on the in-memory network, for direct clients (pbft.md §7). Signatures are the world's, and take no time.</summary>
internal sealed class KeyedStage
{
    private readonly SimKeyIssuer _mint = new(1);

    public KeyedStage(GroupRules? rules = null, int members = 4)
    {
        var disks = new List<SimDisk>();
        var named = new List<ConfiguredMember>();
        for (byte id = 1; id <= members; id++)
        {
            disks.Add(new SimDisk(id));
            named.Add(
                new ConfiguredMember(
                    new ReplicaId(id),
                    MemberStore.Prepare(disks[^1], KeyedMember.Options(id), new SimSeed(id)),
                    true,
                    $"m{id}:1",
                    Key: _mint.New()
                )
            );
        }
        Group = new KeyedGroup("pbft", named, rules: rules);
        for (byte id = 1; id <= members; id++)
            Members.Add(new KeyedMember(this, named[id - 1], disks[id - 1]));
        Network.Until(() => Members.TrueForAll(m => m.Member.Sessions.Serving));
    }

    public InMemoryNetwork Network { get; } = new();
    public KeyedGroup Group { get; }
    public List<KeyedMember> Members { get; } = [];
    public KeyedMember this[int id] => Members[id - 1];

    internal SimKeyIssuer Mint => _mint;

    public DirectCaller Connect()
    {
        var caller = new DirectCaller(this);
        Network.Open($"client {caller.Key.Number}", caller);
        return caller;
    }

    /// <summary>A client whose session stands.</summary>
    public DirectCaller Welcome()
    {
        var caller = Connect();
        var refused = caller.Do(DirectOperation.Open(30_000, 0));
        if (!refused.HasSession)
            Assert.True(caller.Do(DirectOperation.Open(30_000, refused.Number)).HasSession);
        return caller;
    }
}

internal sealed class KeyedMember : ITurnHandler, IEventLog, IFrontendFactory, ISignatures, IKeys, ILinkKeys
{
    private readonly KeyedStage _stage;
    private readonly ConfiguredMember _named;
    private readonly SimDisk _disk;
    private readonly SortedDictionary<ulong, PublicKey> _known = [];
    private readonly Queue<SignatureWork> _works = [];
    private readonly Queue<CardQuery> _answered = [];
    private readonly Queue<Action> _came = [];

    internal KeyedMember(KeyedStage stage, ConfiguredMember named, SimDisk disk)
    {
        (_stage, _named, _disk) = (stage, named, disk);
        Endpoint = stage.Network.Open(named.Address, this);
        Member = new Member(
            new MemberOptions
            {
                Self = named.Id,
                Members = [.. stage.Group.Formed.Members.Select(m => (m.Id, m.Address))],
                PeerAddress = named.Address,
                CheckInvariants = true,
                Group = stage.Group,
                Signatures = this,
                Links = this,
                Storage = Options(named.Id.Value),
                Protocol = GroupProtocol.Find(
                    "pbft",
                    new AgreementOptions
                    {
                        MaxEntryBytes = Resident.EntryBytes,
                        CheckpointEvery = 8,
                        Rules = stage.Group.Rules,
                    }
                )!,
                Sessions = new Sessions.SessionOptions { MaxEntryBytes = Resident.EntryBytes, StreamWindowBytes = Resident.EntryBytes },
            },
            disk,
            Endpoint,
            new SimSeed(named.Id.Value),
            this,
            this
        );
        Member.Start(stage.Network.Now);
    }

    public NetworkEndpoint Endpoint { get; }
    public Member Member { get; }

    internal static StorageOptions Options(byte id) =>
        new()
        {
            DataDirectory = "/data",
            Self = new ReplicaId(id),
            SegmentBytes = 8 * 1024 * 1024,
            MaxEntryBytes = Resident.EntryBytes,
            Prepared = true,
        };

    /// <summary>A client's bytes arrive when this member turns next.</summary>
    internal void Arrive(Action came) => _came.Enqueue(came);

    public void BeginTurn(Instant now)
    {
        _disk.RunDue(now.Micros);
        Member.BeginTurn(now);
        for (int left = _came.Count; left > 0; left--)
            _came.Dequeue()();
    }

    public void Poll(Instant now) => Member.Poll(now);

    public void Log(LogEvent kind, int level, string text) { }

    public IStateMachine CreateMachine() => new DataTree(new TreeOptions { IsByzantine = true });

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member) => new Resident.Faceless();

    // ---- Signatures

    public Signer Own => new(_named.Id, _named.Directory);

    public void AddKey(Signer signer, PublicKey key) => _known.TryAdd(signer.Directory, key);

    public void Submit(SignatureWork work) => _works.Enqueue(work);

    /// <summary>A burst has so much to verify that nothing comes back.</summary>
    public bool SignaturesWait { get; set; }

    /// <summary>What other members said, and is not verified yet.</summary>
    internal IEnumerable<ProtocolMessage> Unverified => _works.OfType<VerifyMessageWork>().Select(static work => work.Message);

    public bool TryComplete(out SignatureWork work)
    {
        work = null!;
        if (!SignaturesWait && _works.TryDequeue(out work!))
            work.Run(this);
        return work is not null;
    }

    public ReadOnlyMemory<byte> Sign(in Quorate.Protocols.Pbft.Digest signed) => _stage.Mint.Sign(_named.Key, signed);

    public bool Verify(in SignatureClaim claim) => _known.TryGetValue(claim.By.Directory, out var key) && _stage.Mint.Holds(key, claim);

    public bool Verify(in SignatureClaim claim, in PublicKey key) => _stage.Mint.Holds(key, claim);

    // ---- Links: whoever shows a number is believed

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
    private readonly KeyedStage _stage;
    private readonly Line[] _lines;
    private readonly PbftClient _client;
    private readonly Outbox _outbox = new();
    private DirectAnswer? _answer;

    internal DirectCaller(KeyedStage stage)
    {
        _stage = stage;
        Key = stage.Mint.New();
        _client = new PbftClient(
            Key,
            new Electorate(0, 0, stage.Group.Latest),
            1,
            new PbftClientOptions { FastReads = stage.Group.Rules.FastReads }
        );
        _lines = [.. stage.Members.Select(m => new Line(m, Key))];
    }

    public PublicKey Key { get; }

    /// <summary>What it signed last.</summary>
    public ClientRequest? Said { get; private set; }

    /// <summary>Replies that do not come from that member, for as long as this says so.</summary>
    public Func<KeyedMember, Reply, bool>? Loses { get; set; }

    /// <summary>The last answer had no place in the order.</summary>
    public bool WasPastOrder => _client.WasFastRead;

    /// <summary>Asks and waits.</summary>
    public DirectAnswer Do(byte[] operation, bool reads = false, long millis = 20_000)
    {
        _answer = null;
        _client.Submit(_stage.Network.Now, 1, operation, _outbox, reads);
        _stage.Network.Until(() => _answer is not null, millis);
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
        foreach (var line in _lines)
        foreach (var reply in line.Replies())
            if (Loses?.Invoke(line.To, reply) != true)
                _client.Receive(now, line.To.Own, reply, _outbox);
        _client.Wake(now, _outbox);
        foreach (ref readonly var v in _outbox.Actions)
        {
            if (v.Kind == OutboxActionKind.Answer)
                _answer = DirectAnswer.Read(v.Result.Span.ToArray());
            if (v.Kind != OutboxActionKind.Send)
                continue;
            var to = v.To;
            var message = v.Message is ClientRequest r ? Said = new ClientRequest(Sign(r.Envelope), r.InFull) : v.Message!;
            Array.Find(_lines, l => l.To.Own.Id == to)!.Say(message);
        }
        _outbox.Clear();
    }

    private Envelope Sign(Envelope envelope) =>
        SignatureClaims.Sign(envelope, _stage.Group.Domain(0), digest => _stage.Mint.Sign(Key, digest));
}

/// <summary>The member's end of a direct connection, and what its client makes of it.</summary>
internal sealed class Line : Connection
{
    private static readonly PbftCodec s_codec = new();
    private readonly ClientLink _link = new();
    private readonly ByteWriter _out = new(),
        _unread = new();
    private readonly PayloadChunks _chunks = new();
    private readonly PublicKey _key;
    private readonly List<ProtocolMessage> _waiting = [];

    public Line(KeyedMember to, PublicKey key)
    {
        (To, _key) = (to, key);
        Owner = to.Member.Sessions.Direct!(this);
        _link.SendHello(_out, key, BitConverter.GetBytes(key.Number), 1);
        _out.Consume(ClientLink.Magic.Length); // the face's: by it the connection came here
        Send();
    }

    public KeyedMember To { get; }
    public override bool Reading { get; set; } = true;

    public override void Flush() { }

    public override void Again() => To.Arrive(Take);

    public override void Close() => Owner = null;

    public override void Abort() => Owner = null;

    public void Say(ProtocolMessage message, bool send = true)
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

    /// <summary>What came from the member since the last time.</summary>
    public List<Reply> Replies()
    {
        var replies = new List<Reply>();
        int at = 0;
        for (int took; (took = _link.Read(Output.Written[at..], out var body)) > 0; at += took)
        {
            if (_link.IsEstablished)
                replies.Add((Reply)s_codec.Decode(body, _chunks, default)!);
            else
                Assert.True(_link.VerifyProof(KeyedMember.SecretOf(_key.Number, To.Own.Directory), body));
        }
        Output.Consume(at);
        if (!_link.IsEstablished || _waiting.Count == 0)
            return replies;
        foreach (var message in _waiting.ToArray())
            Say(message);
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
