using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Simulation;
using Quorate.Storage;

namespace Quorate.Runtime.Tests.Support;

/// <summary>Represents the files of a ZooKeeper server. An empty string represents an empty directory.</summary>
internal sealed record ServerFiles(string Text, uint Epoch = 0, long Zxid = 0, uint AcceptedEpoch = 0);

/// <summary>Runs importing members on simulated disks.</summary>
internal sealed class ImportCluster
{
    public const long Session = unchecked((long)0xff01_2345_6789_0001);
    public const int TimeoutMillis = 4000;

    /// <param name="files">The files of each member, or null for a member that does not import.</param>
    public ImportCluster(params ServerFiles?[] files) =>
        Members = [.. files.Select((own, index) => new ImportingMember(this, (byte)(index + 1)) { Files = own })];

    public InMemoryNetwork Network { get; } = new();
    public ImportingMember[] Members { get; }
    public string Protocol { get; init; } = "raft";
    public string Quorums { get; init; } = "majority";
    public bool WithQuorum { get; init; }

    public ImportingMember this[int id] => Members[id - 1];

    public ImportCluster Start(params int[] ids)
    {
        foreach (int id in ids)
            this[id].Start();
        return this;
    }

    /// <summary>Waits until all started members serve, and checks their state.</summary>
    public void AssertServes(params string[] written)
    {
        var started = Members.Where(static m => m.IsStarted).ToArray();
        Network.Until(() => started.All(m => m.Member.Serving && m.Machine.Written.Count >= written.Length));
        Assert.All(started, m => Assert.Equal(written, m.Machine.Written));
        Assert.All(started, static m => Assert.Empty(m.Disk.List("/data/import")));
    }

    public void AssertWaits(string reason)
    {
        Network.Run(2000);
        Assert.DoesNotContain(Members, static m => m.IsStarted && m.Member.Store.Identity.Formed);
        Assert.Contains(this[1].LogLines, line => line.Contains(reason, StringComparison.Ordinal));
    }

    public SessionClient Resume(int id)
    {
        var client = new SessionClient(this[id].Member.Sessions);
        this[id].Member.Sessions.Attach(client, Session, [7, .. new byte[15]], TimeoutMillis);
        Network.Until(() => client.Verdict is not null);
        return client;
    }
}

/// <summary>A member that converts its files at every start before formation.</summary>
internal sealed class ImportingMember(ImportCluster cluster, byte id) : ITurnHandler, IEventLog, IRandomSource, IFrontendFactory
{
    private const int EntryBytes = 8 * 1024;
    private Prng _random = new(id);
    private NetworkEndpoint? _endpoint;

    public SimDisk Disk { get; set; } = new(id);
    public ServerFiles? Files { get; set; }
    public Member Member { get; private set; } = null!;
    public ListMachine Machine { get; private set; } = new();
    public List<string> LogLines { get; } = [];
    public bool IsStarted => _endpoint is { Alive: true };
    public bool LosesPower { get; set; }

    public void Start()
    {
        var (self, agreement) = (new ReplicaId(id), new AgreementOptions { MaxEntryBytes = EntryBytes });
        (_endpoint, Machine) = (cluster.Network.Open($"m{id}:1", this), new());
        Member = new Member(
            new MemberOptions
            {
                Self = self,
                Members = [.. Enumerable.Range(1, cluster.Members.Length).Select(static m => (new ReplicaId((byte)m), $"m{m}:1"))],
                PeerAddress = $"m{id}:1",
                FormWithQuorum = cluster.WithQuorum,
                CheckInvariants = true,
                Import = Convert(),
                Storage = new StorageOptions
                {
                    DataDirectory = "/data",
                    Self = self,
                    SegmentBytes = 512 * 1024,
                    MaxEntryBytes = EntryBytes,
                },
                Protocol = GroupProtocol.Find(cluster.Protocol, agreement)!,
                Quorums = QuorumChoice.Parse(cluster.Quorums, [1, 2, 3], out _)!,
                Sessions = new SessionOptions { MaxEntryBytes = EntryBytes, StreamWindowBytes = EntryBytes },
            },
            Disk,
            _endpoint,
            this,
            this,
            this
        );
        Member.Start(cluster.Network.Now);
    }

    public void Kill()
    {
        _endpoint!.Kill();
        if (LosesPower)
            Disk.Crash();
        else
            Disk.Kill();
    }

    public void BeginTurn(Instant now)
    {
        Disk.RunDue(now.Micros);
        Member.BeginTurn(now);
    }

    public void Poll(Instant now) => Member.Poll(now);

    public void Log(LogEvent kind, Severity level, string text) => LogLines.Add(text);

    public ulong Features => Membership.MemberFeatures.AllRules;

    public IStateMachine CreateMachine() => Machine;

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member) => new NullFrontend();

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_random.Next();
    }

    private ImportedState? Convert()
    {
        var identity = IdentityFile.Inspect(Disk, "/data", StorageLevel.Disk);
        if (Files is null || identity is { Formed: true })
            return null;
        ImportSeed.DeleteAll(Disk, "/data", identity is null ? null : BootstrapRecord.Decode(identity.BootstrapState.Span)?.Import);
        if (Files.Text.Length == 0)
            return ImportedState.Empty;
        var machine = new ListMachine { Written = { Files.Text } };
        var sessions = SessionTable.Import([(ImportCluster.Session, 7, ImportCluster.TimeoutMillis)], 0);
        ulong digest = ImportSeed.Write(Disk, "/data", sessions, (machine.Digest, 1), slice =>
        {
            machine.BeginSnapshot(slice);
            return true;
        });
        return new ImportedState(new ReplicaId(id), Files.Epoch, Files.Zxid, Math.Max(Files.Epoch, Files.AcceptedEpoch), digest);
    }
}
