using Quorate.Backups;
using Quorate.Custom;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Primitives;
using Quorate.Primitives.Tree;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Recorder;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Storage;
using Quorate.Typed;
using Quorate.ZooKeeper;

namespace Quorate.Shell;

public sealed partial class QuorateMember : IRunnable
{
    private readonly TurnClock _clock = new();
    private KeyedIdentity? _keyedIdentity;
    private SignatureThreads? _signatures;
    private LinkThread? _links;
    private MemberFrontends? _frontends;
    private DataTree? _tree;
    private Recording? _recording;
    private FirstStart? _firstStart;
    private UsersFile? _users;
    private HttpLogin? _memberLogin;
    private AuditLog? _audit;
    private LoadMeter? _meter;
    private DepartureBackups? _departureBackups;

    MemberRunner IRunnable.Runner => _runner;

    /// <summary>The memory budgets, with defaults from the heap limit of this process, which follows a container's limit.</summary>
    internal Runtime.Memory.MemoryLimits Memory =>
        Options.MemoryLimitsFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, isEmbedded: !OwnsProcess);

    /// <summary>Gets a value indicating whether no application shares the process with this member.</summary>
    internal bool OwnsProcess { get; init; }

    /// <summary>The audit log; null if there is none, or the member has not started.</summary>
    internal AuditLog? Audit => _audit;

    /// <summary>Gets the flight recorder, or null if it is disabled.</summary>
    internal Recording? Recorder => _recording;

    /// <summary>Wraps the member's network, so that tests can cut connections.</summary>
    internal Func<INetwork, Action<Action>, INetwork>? NetworkWrapper { get; init; }

    /// <summary>Gets the clock of an in-memory cluster.</summary>
    internal ITestClock? TestClock { get; init; }

    /// <summary>Gets the custom primitives of an in-memory member. They replace <see cref="CustomKinds"/>, and more may be added.</summary>
    internal IReadOnlyDictionary<string, CustomFunction>? TestFunctions { get; init; }

#if MUTANTS
    /// <summary>Gets a value indicating whether the member behaves as a Byzantine one (<see cref="Mutants.IsByzantine"/>).</summary>
    public bool Lies { get; init; }
#endif

    private IReadOnlyList<(byte Id, string Address)> Members =>
        _runner.Join is { } join ? [((byte)Options.Id, join.Settings.Address)]
        : _keyedIdentity is null ? Options.ParseMembers()
        : [.. _keyedIdentity.Group.Latest.Members.Select(static m => (m.Id.Value, m.Address))];

    /// <summary>Null in groups without keys.</summary>
    private KeyedIdentity? OpenKeyedIdentity()
    {
        try
        {
            return GroupProtocol.Find(Options.Protocol, Options.Agreement())!.Keyed ? KeyedIdentity.Open(Options) : null;
        }
        catch (StorageRefusal error)
        {
            throw new QuorateConfigurationException(error.Message.ReplaceLineEndings(" "), error);
        }
    }

    MemberTurn IRunnable.Open()
    {
        _firstStart = FirstStart.Begin(_runner.Disk, Options);
        _recording = OpenRecording();
        var network = _runner.Network;
        var disk = _runner.Disk;
        var notes = _runner.EventLog;
        _signatures = _keyedIdentity is null ? null : new SignatureThreads(_keyedIdentity.Key, _keyedIdentity.Self, network.Wakeup.Signal);
        _links = _keyedIdentity is null
            ? null
            : new LinkThread(_signatures!, _keyedIdentity.Key, _keyedIdentity.Self, _keyedIdentity.Group, network.Wakeup.Signal);
        OpenAccessFiles();
        _audit?.Member = Options.Id;
        if (_audit is not null)
            _recording?.Name<IAudit>("audit", _audit);
        _meter ??= new LoadMeter(_runner);
        var frontend = FrontendSettings();
        OpenFrontends(frontend);
        var member = new Member(
            CreateMemberOptions(frontend),
            _recording?.Record(disk) ?? disk,
            NetworkWrapper?.Invoke(network, _runner.Post) ?? network,
            _recording?.Record(new SystemSeed()) ?? new SystemSeed(),
            notes,
            _frontends!
        );
        _memberLogin?.Member = member;
        if (_recording is { } recording)
        {
            recording.Record(network);
            recording.Name("notes", notes);
            recording.Name("clock", _clock);
            recording.Of(member, static owner => owner is ZooKeeperConnection or UnroutedConnection, MemberReplay.DeterministicTypes);
        }
        var turn = new MemberTurn(
            member,
            _runner.Stop.Lifecycle,
            _clock,
            new MemberMetricsSource(member, _frontends!, _tree!, _recording, () => SettingsMap),
            Describe
        )
        {
            Pacer = new WorkPacer(member, _frontends!, disk, _signatures),
            Partitions = new ServedPartitions(member),
            Recording = _recording,
        };
#if MUTANTS
        turn.IsByzantine = Lies;
#endif
        return turn;
    }

    /// <summary>A candidate opens these files too, so that it does not take a member id that it cannot use.</summary>
    void IRunnable.OpenCandidate() => OpenAccessFiles();

    /// <summary>Gets the znode routes. The HTTP port and the requests of standbys share their limits.</summary>
    internal Http.Znodes.ZnodeApi Znodes => LazyInitializer.EnsureInitialized(ref field, () => new(this));

    void IRunnable.Prepare(Runtime.Joining.Instance instance)
    {
        instance.Audit = _audit;
        instance.AcceptCalls(Transport.FrameKind.Znodes, _ => Znodes.AcceptRelayed());
        instance.Access.Login = _memberLogin?.Hash ?? "";
        instance.Backups = _departureBackups ??= Options.BackupDirectory.Length > 0 ? new DepartureBackups(this) : null;
    }

    private void OpenAccessFiles()
    {
        var notes = _runner.EventLog;
        _users ??= Options.Users.Length == 0 ? null : new UsersFile(Options.Users, notes, action => _runner.Network.Post(action));
        _memberLogin ??= _users?.Http
            ?? (AuthenticationSettings.AnonymousAccessOf(Options) == AnonymousAccess.Unrestricted ? null : new HttpLogin());
        if (AuditLog.IsInDataDirectory(Options))
            _runner.Disk.CreateDirectory(Options.Data);
        _audit ??= Options.AuditLog.Length == 0 ? null : new AuditLog(Options.AuditLog, Options.Id, notes);
    }

    void IRunnable.Started()
    {
        _firstStart?.Complete(_runner.Member!);
        _recording?.Prepare();
    }

    /// <summary>Reloads the users file and reports the member's load to its peers.</summary>
    void IRunnable.Tick()
    {
        _users?.ReloadIfChanged();
        if (_runner.Candidacy is not null || _runner.Member is null)
            return;
        var load = _meter!.Measure(Metrics, Http, Backups);
        _runner.Post(
            member =>
            {
                _recording?.Ask(
                    RecordAsk.Load,
                    [load.FreeBytes, load.DiskBytes, load.RequestsPerSecond, load.BusyPercent, .. load.OptionalNumbers()],
                    load.Http
                );
                member.Measured(load);
            },
            static _ => { }
        );
        ZnodeAges.Tick();
    }

    void IRunnable.Ending(string reason) => _recording?.End(reason);

    void IRunnable.Close()
    {
        _firstStart?.Dispose();
        _signatures?.Dispose();
        _links?.Dispose();
        if (_runner.Join is null)
            return;

        // The instance may continue as a standby.
        _users?.Unsubscribe<AccessGate>();
        (_frontends, _tree) = (null, null);
    }

    private FrontendOptions FrontendSettings() =>
        new()
        {
            TickTimeMillis = Options.TickTime,
            MinSessionTimeoutMillis = Options.MinSessionTimeout,
            MaxSessionTimeoutMillis = Options.MaxSessionTimeout,
            MaxClientCnxns = Options.MaxClientCnxns,
            SuperDigest = Options.SuperDigest,
            Authentication = AuthenticationSettings.Open(
                Options,
                _runner.EventLog,
                _recording,
                _runner.Network.Wakeup.Signal,
                !OwnsProcess
            ),
            FourLetterWords = Options.FourLetterWords,
            Digest = AuthenticationSettings.DigestFunction(Options.Compatibility, _recording),
            MaxRequestBytes = Options.JuteMaxBuffer,
            SecurePort = Options.SecureAddress()?.Port ?? -1,
            ClientAddress = Options.ZooKeeper,
            DataDirectory = Path.GetFullPath(Options.Data),
            Memory = Memory with { ChargesAllForTls = Options.Secret.Length > 0 },
            AllowReconfig = Options.Compatibility.AllowReconfig,
            SecureAddress = PortSettings.WidestTlsAddress(Options)?.ToString() ?? "",
        };

    private void OpenFrontends(FrontendOptions frontend)
    {
        var machine = new PartitionStateMachine(
            new TreeOptions
            {
                ExtendedTypes = Options.ExtendedTypesEnabled,
                ContainerMaxNeverUsedMillis = Options.ContainerMaxNeverUsedIntervalMs,
                EnforceQuota = Options.EnforceQuota,
                IsByzantine = _keyedIdentity is not null,
                SkipAcl = !Options.Compatibility.CheckAcls,
                Schemes = AuthenticationSettings.SchemesOf(Options.Compatibility, frontend.Authentication),
            },
            _runner.EventLog,
            TestFunctions ?? CustomKind.Functions(CustomKinds),
            CatalogedViews.Instance
        );
        machine.Store.Stored.TestClock = TestClock;
        _tree = machine.Tree;
        var process = _recording is { } record ? record.Name("process", new ProcessMetrics(record.Metric)) : new ProcessMetrics();
        var access = AuthenticationSettings.AnonymousAccessOf(Options);
        var anonymous =
            access == AnonymousAccess.Unrestricted ? null : new AnonymousRules(access, _users is not null, _tree, _memberLogin!.Verify);
        _frontends = new MemberFrontends(
            frontend,
            machine,
            _runner.EventLog,
            _clock,
            process,
            _users,
            _audit,
            TestFunctions ?? CustomKind.Functions(CustomKinds),
            anonymous
        );
    }

    private MemberOptions CreateMemberOptions(FrontendOptions frontend)
    {
        var self = new ReplicaId((byte)Options.Id);
        var members = Members;
        var secure = _runner.Tls?.ForClients(_runner.Network);
        var peers = _runner.Instance?.Peers ?? _runner.Tls?.ForMembers(_runner.Network);
        if (secure is not null)
            _recording?.Name("secure clients", secure);
        var keyed = _runner.Tls?.ForClientKeys(_runner.Network);
        if (keyed is not null)
            _recording?.Name("clients with keys", keyed);
        if (peers is not null)
            _recording?.Name("secure members", peers);
        // sessions.md §6.2: long enough for an election, but always less than half of the minimum session timeout.
        long through = Limits.ServeWithoutLeaderMicros / Limits.ElectionTimeoutMicros * Options.ElectionTimeoutMs * Instant.MicrosPerMilli;
        long serve = Math.Min(through, (frontend.Negotiate(0) * Instant.MicrosPerMilli / 2) - 1000);
        var agreement = Options.Agreement() with { ServeWithoutLeaderMicros = serve };
        return new MemberOptions
        {
            Self = self,
            Members = [.. members.Select(static m => (new ReplicaId(m.Id), m.Address))],
            Instance = _runner.Instance,
            PeerAddress = _runner.Join?.Settings.ListenAddress ?? _runner.PeerListenAddress(members),
            Peers = peers,
            ClientAddress = PortSettings.PlainAddress(Options),
            HttpAddress = Http,
            HostWait = () => HostSettingsStatus.WaitOf(SettingsMap, withKeys: Options.Users.Length == 0),
            FormWithQuorum = Options.FormWithQuorum,
            Rollback = RollbackSetting.Of(Options),
            ReadOnlyAfterMicros = Options.Compatibility.ReadOnlyMode ? Math.Max(Options.TickTime, 2000) * Instant.MicrosPerMilli : null,
            ClientPortTls = Options.Compatibility.TlsOnClientPort ? secure : null,
            ClientPortKeys = keyed,
            Label = Options.Label,
            SecureClients = Options.SecureAddress() is { } at && secure is not null ? (at.ToString(), secure) : null,
            Group = _keyedIdentity?.Group,
            Signatures = _signatures,
            Links = _links,
            Agreement = agreement,
            Memory = frontend.Memory,
            Groups = Options.WantedGroups(),
            Labels = Options.ParsedLabels(),
            Release = QuorateVersion.Text,
            WatchesPeers = true,
            HttpLogin = _memberLogin?.Hash ?? "",
            MemorySeeds = _firstStart?.MemorySeeds ?? [],
            Import = _runner.Import,
            Protocol = GroupProtocol.Find(Options.Protocol, agreement with { Rules = _keyedIdentity?.Group.Rules ?? new() })!,
            Quorums = QuorumChoice.Parse(Options.Quorums, EnsembleSettings.VotersOf(Options), out _)!,
            Servers = EnsembleSettings.Of(Options),
            ServersVersion = Options.Compatibility.ConfigVersion,
            Storage = new StorageOptions
            {
                DataDirectory = Path.GetFullPath(Options.Data),
                Self = self,
                SegmentBytes = _runner.SegmentBytes,
                Level = Enum.Parse<StorageLevel>(Options.Storage, ignoreCase: true),
                SnapshotDueBytes = Options.SnapshotDueBytes,
                InitialRecentBytes = 6 * 1024 * 1024,
                MayResetDirectory = Runtime.Membership.Membership.OthersAreAQuorum,
                IsSoleVoter = Runtime.Membership.Membership.IsAlone,
                Prepared = _keyedIdentity is not null,
                IsRestored = _firstStart is not null,
                MaxEntryBytes = Options.EntryBytes,
            },
            Sessions = new SessionOptions
            {
                ServeWithoutLeaderMicros = serve,
                MaxTimeoutMillis = frontend.Negotiate(int.MaxValue),
                MaxEntryBytes = Options.EntryBytes,
                StreamWindowBytes = Options.EntryBytes,
                SavedAges = ZnodeAges.Read(),
                SweepMicros = Options.ContainerCheckIntervalMs * Instant.MicrosPerMilli,
                // The per-minute limit, scaled to one sweep. At least 1, or a short interval would never delete anything.
                SweepCount = (int)
                    Math.Clamp((long)Options.ContainerMaxPerMinute * Options.ContainerCheckIntervalMs / 60_000, 1, int.MaxValue),
            },
        };
    }

    /// <summary>Opens the flight recorder, or returns null if it is disabled. Throws <see cref="RecordException"/> on failure.</summary>
    private Recording? OpenRecording()
    {
        if (Options.Record.Length == 0)
            return null;
        if (!Recording.IsSupported)
            throw new RecordException("record: " + Recording.Unsupported);
        if (CustomKinds.Count > 0)
            throw new RecordException("record: a member with custom primitives cannot be recorded: remove the setting or the primitives");
        try
        {
            return new Recording(
                new RecordingOptions
                {
                    Directory = Path.GetFullPath(Options.Record),
                    Bytes = Options.RecordSize,
                    Version = QuorateVersion.Text,
                    Log = (level, text) => _runner.EventLog.Log(LogEvent.Recorder, level, text),
                    KeyFile = Options.RecordKey.Length > 0 ? Options.RecordKey : Path.Join(Path.GetFullPath(Options.Data), "record.key"),
                }
            );
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            string reason = File.Exists(Options.Record) ? Options.Record + " is a file, not a directory" : no.Message;
            throw new RecordException("record: " + reason, no);
        }
    }
}
