using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Tests.Harness;

/// <summary>Whole members on the in-memory network, at level memory: a member that starts again has lost its directory, which is what the stories of storage.md §6 are about.</summary>
internal sealed class MemberStage
{
    private readonly List<(byte Id, string Address)> _listed;

    public MemberStage(int listed, bool withQuorum = false)
    {
        _listed = [.. Enumerable.Range(1, listed).Select(i => ((byte)i, $"m{i}:1"))];
        WithQuorum = withQuorum;
    }

    public InMemoryNetwork Network { get; } = new();
    public List<Resident> Residents { get; } = [];
    public bool WithQuorum { get; }
    public int SegmentBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>How long a member may serve after it sent what a proof echoes: under half the shortest session time-out.</summary>
    public long ServeMicros { get; init; } = Limits.ServeWithoutLeaderMicros;
    public GroupProtocol Protocol { get; init; } =
        GroupProtocol.Raft(new Protocols.Raft.RaftOptions { MaxEntryBytes = Resident.EntryBytes });

    /// <summary>Seeds the next one's directory and passwords.</summary>
    public int Starts { get; set; } = 1;

    public Resident Leader =>
        Residents.Find(r => r.Endpoint.Alive && r.Member.Formed && r.Member.Sessions.Leading)
        ?? throw new InvalidOperationException("nobody leads");
    public bool HasLeader => Residents.Exists(r => r.Endpoint.Alive && !r.Endpoint.Stopped && r.Member.Formed && r.Member.Sessions.Leading);

    /// <summary>Starts a member with an empty directory, whatever it was before.</summary>
    public Resident Start(byte id, bool joins = false)
    {
        Residents.RemoveAll(r => r.Id == id);
        var resident = new Resident(this, id, joins ? [.. _listed, (id, $"m{id}:1")] : _listed);
        Residents.Add(resident);
        return resident;
    }

    public void StartAll(params byte[] ids)
    {
        foreach (byte id in ids)
            Start(id);
    }

    public SessionClient Welcome(Resident at)
    {
        Network.Until(() => at.Member.Sessions.Serving);
        var client = SessionClient.Open(at.Member.Sessions);
        Network.Until(() => client.Welcomed);
        return client;
    }

    public string? Change(Membership.MembershipChange change, byte id) =>
        Ask((membership, answer) => membership.Change(change, new ReplicaId(id), $"m{id}:1", answer));

    public string? SetVoters(params byte[] ids) =>
        Ask((membership, answer) => membership.SetVoters([.. ids.Select(id => new ReplicaId(id))], answer));

    private string? Ask(Action<Membership.Membership, Action<string?>> question)
    {
        string? answer = "none";
        Network.Until(() => HasLeader); // a change may end a leadership
        question(Leader.Member.Membership, a => answer = a);
        Network.Until(() => answer != "none");
        return answer;
    }
}

internal sealed class Resident : ITurnHandler, IEventLog, IRandomSource, IFrontendFactory
{
    public const int EntryBytes = 256 * 1024;
    private Prng _chance;

    public Resident(MemberStage stage, byte id, IReadOnlyList<(byte Id, string Address)> members)
    {
        Id = id;
        _chance = new Prng((ulong)(stage.Starts++ * 7919 + id));
        Endpoint = stage.Network.Open($"m{id}:1", this);
        Member = new Member(
            new MemberOptions
            {
                Self = new ReplicaId(id),
                Members = [.. members.Select(m => (new ReplicaId(m.Id), m.Address))],
                PeerAddress = $"m{id}:1",
                FormWithQuorum = stage.WithQuorum,
                CheckInvariants = true,
                Storage = new StorageOptions
                {
                    DataDirectory = "nowhere",
                    Self = new ReplicaId(id),
                    Level = StorageLevel.Memory,
                    SegmentBytes = stage.SegmentBytes,
                    MaxEntryBytes = EntryBytes,
                },
                Protocol = stage.Protocol,
                Agreement = new AgreementOptions { ServeWithoutLeaderMicros = stage.ServeMicros },
                Sessions = new SessionOptions
                {
                    MaxEntryBytes = EntryBytes,
                    StreamWindowBytes = EntryBytes,
                    ServeWithoutLeaderMicros = stage.ServeMicros,
                },
            },
            new Simulation.SimDisk((ulong)stage.Starts),
            Endpoint,
            this,
            this,
            this
        );
        Member.Start(stage.Network.Now);
    }

    public byte Id { get; }
    public NetworkEndpoint Endpoint { get; }
    public Member Member { get; }
    public ListMachine Machine { get; } = new();
    public List<string> Notes { get; } = [];

    /// <summary>What its clients do when they have their part of the next turn.</summary>
    public Action? Asks { get; set; }

    /// <summary>When it wants its next turn.</summary>
    public long Wake { get; private set; }

    public void BeginTurn(Instant now) => Member.BeginTurn(now);

    public void Poll(Instant now) => Wake = Member.Poll(now);

    public void Log(LogEvent kind, int level, string text) => Notes.Add(text);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_chance.Next();
    }

    public IStateMachine CreateMachine() => Machine;

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member) => new Faceless(this);

    private void Ask()
    {
        var asks = Asks;
        Asks = null;
        asks?.Invoke();
    }

    internal sealed class Faceless(Resident? resident = null) : IFrontend
    {
        public long NextWake => Instant.Never;

        public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }

        public IConnectionOwner? Accept(Connection connection) => null;

        public void DisconnectAll(string reason) { }

        public void Poll(Instant now) => resident?.Ask();

        public void WindowOpened() { }
    }
}
