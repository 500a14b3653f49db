using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Tests.Support;

/// <summary>Runs complete members at the storage level "memory", so a restarted member has lost its directory (storage.md §6).</summary>
internal sealed class MemberCluster
{
    private readonly List<(byte Id, string Address)> _listed;

    public MemberCluster(int listed, bool withQuorum = false)
    {
        _listed = [.. Enumerable.Range(1, listed).Select(i => ((byte)i, $"m{i}:1"))];
        WithQuorum = withQuorum;
    }

    public InMemoryNetwork Network { get; } = new();
    public List<MemberNode> Nodes { get; } = [];
    public bool WithQuorum { get; }
    public int SegmentBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// Gets how long a member may serve after it sent the message that a proof echoes. It is under half the shortest session timeout.
    /// </summary>
    public long ServeMicros { get; init; } = Limits.ServeWithoutLeaderMicros;
    public GroupProtocol Protocol { get; init; } =
        GroupProtocol.Raft(new Protocols.Raft.RaftOptions { MaxEntryBytes = MemberNode.EntryBytes });

    /// <summary>Gets or sets the number that seeds the directory and the passwords of the next member.</summary>
    public int Starts { get; set; } = 1;

    public MemberNode Leader =>
        Nodes.Find(r => r.Endpoint.Alive && r.Member.Formed && r.Member.Sessions.Leading)
        ?? throw new InvalidOperationException("The cluster has no leader.");
    public bool HasLeader => Nodes.Exists(r => r.Endpoint.Alive && !r.Endpoint.Stopped && r.Member.Formed && r.Member.Sessions.Leading);

    /// <summary>Starts a member with an empty directory.</summary>
    public MemberNode Start(byte id, bool joins = false)
    {
        Nodes.RemoveAll(r => r.Id == id);
        var node = new MemberNode(this, id, joins ? [.. _listed, (id, $"m{id}:1")] : _listed);
        Nodes.Add(node);
        return node;
    }

    public void StartAll(params byte[] ids)
    {
        foreach (byte id in ids)
            Start(id);
    }

    public void RunUntilServing() => Network.Until(() => HasLeader && Nodes.TrueForAll(node => node.Member.Sessions.Serving));

    public SessionClient OpenSession(MemberNode at)
    {
        Network.Until(() => at.Member.Sessions.Serving);
        var client = SessionClient.Open(at.Member.Sessions);
        Network.Until(() => client.IsAttached);
        return client;
    }

    public string? Change(Membership.MembershipChange change, byte id) =>
        Ask((membership, answer) => membership.Change(change, new ReplicaId(id), $"m{id}:1", answer));

    public string? SetVoters(params byte[] ids) =>
        Ask((membership, answer) => membership.SetVoters([.. ids.Select(id => new ReplicaId(id))], answer));

    private string? Ask(Action<Membership.Membership, Action<Membership.ChangeError?>> question)
    {
        string? answer = "none";
        Network.Until(() => HasLeader); // a change may end a leadership
        question(Leader.Member.Membership, a => answer = a?.Text);
        Network.Until(() => answer != "none");
        return answer;
    }
}

/// <summary>One member of a <see cref="MemberCluster"/>.</summary>
internal sealed class MemberNode : ITurnHandler, IEventLog, IRandomSource, IFrontendFactory
{
    public const int EntryBytes = 256 * 1024;
    private Prng _random;

    public MemberNode(MemberCluster cluster, byte id, IReadOnlyList<(byte Id, string Address)> members)
    {
        Id = id;
        _random = new Prng((ulong)(cluster.Starts++ * 7919 + id));
        Endpoint = cluster.Network.Open($"m{id}:1", this);
        Member = new Member(
            new MemberOptions
            {
                Self = new ReplicaId(id),
                Members = [.. members.Select(m => (new ReplicaId(m.Id), m.Address))],
                PeerAddress = $"m{id}:1",
                FormWithQuorum = cluster.WithQuorum,
                CheckInvariants = true,
                Storage = new StorageOptions
                {
                    DataDirectory = "nowhere",
                    Self = new ReplicaId(id),
                    Level = StorageLevel.Memory,
                    SegmentBytes = cluster.SegmentBytes,
                    MaxEntryBytes = EntryBytes,
                },
                Protocol = cluster.Protocol,
                Agreement = new AgreementOptions { ServeWithoutLeaderMicros = cluster.ServeMicros },
                Sessions = new SessionOptions
                {
                    MaxEntryBytes = EntryBytes,
                    StreamWindowBytes = EntryBytes,
                    ServeWithoutLeaderMicros = cluster.ServeMicros,
                },
            },
            new Simulation.SimDisk((ulong)cluster.Starts),
            Endpoint,
            this,
            this,
            this
        );
        Member.Start(cluster.Network.Now);
    }

    public byte Id { get; }
    public NetworkEndpoint Endpoint { get; }
    public Member Member { get; }
    public ListMachine Machine { get; } = new();
    public List<string> LogLines { get; } = [];

    /// <summary>Gets or sets an action that runs once, when the frontend is next polled.</summary>
    public Action? OnNextPoll { get; set; }

    /// <summary>Gets the time of the next turn that the member has requested.</summary>
    public long Wake { get; private set; }

    public void BeginTurn(Instant now) => Member.BeginTurn(now);

    public void Poll(Instant now) => Wake = Member.Poll(now);

    public void Log(LogEvent kind, Severity level, string text) => LogLines.Add(text);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_random.Next();
    }

    public IStateMachine CreateMachine() => Machine;

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member) => new NullFrontend(RunOnNextPoll);

    private void RunOnNextPoll()
    {
        var action = OnNextPoll;
        OnNextPoll = null;
        action?.Invoke();
    }
}
