using Quorate.Protocols.Pbft;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>
/// One cluster member. It owns the mesh, the store, bootstrap and the order of work in a turn; <see cref="IMemberKind"/> supplies the root
/// partition. A member has no thread and reaches the outside only through I/O interfaces: the event loop polls it in production, and a
/// seeded scheduler polls the same object in simulation.
/// </summary>
internal sealed partial class Member : IBootstrapStore, IDisposable
{
    /// <summary>The bytes of log that stay cached when the flight recorder captures the member.</summary>
    private const long LightBytes = 4 * 1024 * 1024;

    private readonly MemberOptions _options;
    private readonly IMemberKind _kind;
    private MemberStore? _store;
    private Mesh? _mesh;
    private PeerRuns? _linked;

    // These are null in a member that needs no bootstrap, because it keeps no history either.
    private ClusterBootstrap? _bootstrap;
    private ImportFormation? _import;
    private PeerFacts? _facts;
    private StaleDirectoryDetector? _staleDirectories;
    private PeerDirectories? _peerDirectories;
    private OtherClusters? _otherClusters;
    private DuplicateDetector? _duplicates;
    private WaitingJoiners? _joiners;
    private EditedServerLines? _editedLines;
    private Health.PeerLinks? _links;
    private Instant _now;
    private long _wakeAsked;
    private DiskException? _unsaved;
    private bool _stopping;
    private bool _closing;
    private bool _wasFormed;

    public Member(MemberOptions options, IDisk disk, INetwork network, IRandomSource source, IEventLog eventLog, IMemberKind kind)
    {
        _options = options;
        Disk = disk;
        Network = network;
        Seed = source;
        Notes = eventLog;
        _kind = kind;
        ReadOnly = options.ReadOnlyAfterMicros is { } delay ? new Frontends.ReadOnlyMode(this, delay) : null;
    }

    /// <summary>Creates a member that serves clients.</summary>
    public Member(MemberOptions options, IDisk disk, INetwork network, IRandomSource source, IEventLog eventLog, IFrontendFactory frontends)
        : this(options, disk, network, source, eventLog, new SessionMember(frontends)) { }

    public MemberOptions Options => _options;
    public IDisk Disk { get; }
    public INetwork Network { get; }
    public IRandomSource Seed { get; }
    public IEventLog Notes { get; }
    public MemberStore Store => _store!;
    public Mesh Mesh => _mesh!;

    /// <summary>Gets the read-only mode, or <see langword="null"/> if it is disabled.</summary>
    public Frontends.ReadOnlyMode? ReadOnly { get; }

    public PeerRuns Linked => _linked!;

    public PeerFacts Facts => _facts!;

    public StaleDirectoryDetector StaleDirectories => _staleDirectories!;

    public PeerDirectories PeerDirectories => _peerDirectories!;

    /// <summary>Gets a value indicating whether peers have recognized this member's data directory as an older copy.</summary>
    public bool HasOlderCopy => _staleDirectories is { IsStale: true };

    /// <inheritdoc cref="DuplicateDetector.IsDuplicate"/>
    public bool IsDuplicate => _duplicates is { IsDuplicate: true };

    /// <inheritdoc cref="PeerFrames.Progress"/>
    public JournalProgress? Progress { get; private set; }

    public Joining.ManagedMember? Managed => _options.Instance?.Managed;

    public Health.PeerLinks Links => _links!;

    /// <inheritdoc cref="OtherClusters.Conflict"/>
    public string ClusterConflict => Managed?.Conflict is { Length: > 0 } rival ? rival : _otherClusters?.Conflict ?? "";

    /// <inheritdoc cref="OtherClusters.WaitingFor"/>
    public string? ConflictWait => _otherClusters?.WaitingFor;

    /// <summary>Gets the root's configuration. Until the member serves, its log or a peer may have one that is not applied.</summary>
    public ClusterConfiguration KnownConfiguration
    {
        get
        {
            var reported = _kind.Reported;
            Mutants.Swap(Mutant.LossJudgedWithoutPeers, ref reported, null);
            return Host is null || _kind.Serving ? _kind.Configuration : reported ?? _kind.Newest;
        }
    }

    /// <summary>Gets the directory id of this member or a linked one, or 0 if the member is unreachable.</summary>
    public ulong DirectoryOf(ReplicaId id) =>
        id == _options.Self ? Store.Identity.Directory
        : Mesh.IsUp(id) ? Linked.DirectoryOf(id)
        : 0;

    /// <summary>Determines whether this member or a linked one is known to run on an older copy of its directory.</summary>
    public bool RunsOnOlderCopy(ReplicaId id) =>
        id == _options.Self ? HasOlderCopy : Mesh.IsUp(id) && (PeerDirectories.IsOlder(id) || Facts.Of(id) is { Directory.IsOlder: true });

    /// <summary>Describes members that wait to be added, older copies, refused processes, missing links and missing voters.</summary>
    public IEnumerable<string> MembershipWarnings() =>
        _bootstrap?.NotAdmitted is { } waiting ? [JoinAdvice ?? waiting]
        : _bootstrap is not null && Formed
            ?
            [
                .. ReadOnly?.Warnings ?? [],
                .. OlderCopyText.Warnings(this),
                .. _duplicates!.Warnings(),
                .. _joiners!.Warnings(_editedLines?.Advice()),
                .. EntryLimit?.Warnings() ?? [],
                .. Links.Warnings(),
                .. Managed?.Autopilot.Target.Warnings() ?? [],
            ]
        : [];

    private string? JoinAdvice =>
        _options.Members.Where(m => Mesh.IsUp(m.Id)).Select(m => Facts.Of(m.Id)?.JoinAdvice).OfType<string>().FirstOrDefault();

    /// <summary>Gets the agreement on large log entries, or <see langword="null"/> if the protocol has none.</summary>
    public EntryLimit? EntryLimit { get; private set; }

    /// <summary>Gets the root's replica, or <see langword="null"/> before bootstrap.</summary>
    public ReplicaHost? Host => _kind.Host;

    public ReplicaStatus Status => Host?.Status ?? default;
    public ulong ClusterId => Formed ? Store.Identity.ClusterId : 0;
    public bool Formed => _bootstrap is null ? _kind.UnformedCluster != 0 : _bootstrap.Formed is { } formed && _import!.IsInstalled(formed);

    public bool Serving => !_closing && Formed && _kind.Serving;

    /// <summary>Gets a value indicating whether the member has caught up since it started (partitions.md §9.3).</summary>
    public bool HasCaughtUp => _kind.HasCaughtUp;

    public string PeerAddress { get; private set; } = "";

    /// <summary>Gets the members that the settings list.</summary>
    public ClusterConfiguration Listed => new([.. _options.Members.Select(m => new ConfiguredMember(m.Id, 0, true, m.Address))]);

    /// <summary>Gets the failed write of the journal or identity file that must stop the member (storage.md §2.5, §6.1).</summary>
    public DiskException? Failed => _unsaved ?? Managed?.Failed ?? _import?.Failed ?? _store?.Failed;

    /// <summary>
    /// Opens the store, starts listening and starts the member. If it throws StorageRefusal, DiskException or NetworkException, no client
    /// has been served.
    /// </summary>
    public void Start(Instant now)
    {
        _now = now;
        if (_kind.Validate(_options) is { } wrong)
            throw new StorageRefusal(wrong);
        var storage = PartitionLimits.Fit(_options.Storage) with
        {
            EntriesAreVotes = _options.Protocol.EntriesAreVotes,
            ProcessNonce = PeerFacts.NonceOf(now),
        };
        _store = MemberStore.Open(Disk, storage, Seed, Notes);
        var identity = _store.Identity;
        var stored = BootstrapRecord.Decode(identity.BootstrapState.Span);
        _wasFormed = identity.Formed;
        if (_wasFormed && stored?.ValidateProtocol(_options.Protocol.Name) is { } other)
            throw new StorageRefusal(other);
        if (_wasFormed && stored is not null && RequestLimit.Validate(stored, _options) is { } limit)
            throw new StorageRefusal(limit);
        if (_options.Windows.Shrinks && _kind is SessionMember)
            EntryLimit = new EntryLimit(this);
        ProtectRecord(stored);
        var recorded = _wasFormed ? _kind.Recorded(_store, stored) : null;
        var place = LocalEndpoint.Of(_options.Storage, _options.ListedAddress, _options.PeerAddress, recorded);
        ulong cluster = _wasFormed ? identity.ClusterId : _kind.UnformedCluster;
        _mesh = new Mesh(
            _options.Peers ?? Network,
            Notes,
            new MeshIdentity(_options.Self, identity.Directory, identity.Run, cluster, 1, place.Address, _options.HttpAddress),
            this,
            _options.Links
        );
        _linked = new PeerRuns(_mesh);
        _kind.Open(now, this, _wasFormed ? stored : null, place.Address);
        PeerAddress = place.Open(_mesh, alone: recorded is { Members.Length: 1 }, Notes);
        _mesh.SetPeers([.. _options.Members.Where(m => m.Id != _options.Self)]);
        if (_kind.UnformedCluster == 0)
            StartBootstrap(stored);
        BeginWhenFormed();
        var fact = _kind.Listen(storage.ProcessNonce);
        if (_bootstrap is not null)
            StartFacts(fact);
        _kind.Start(now);
        _options.Instance?.Attach(this);
        StartMemory();
    }

    private void StartBootstrap(BootstrapRecord? stored)
    {
        Progress = _store!.Journal.IsInMemory ? null : new JournalProgress(this);
        _import = new ImportFormation(_options, Disk, _store!, _mesh!, Notes);
        _bootstrap = new ClusterBootstrap(_options, _store!.Identity.Directory, _mesh!, this, Notes, _import);
        _otherClusters = new OtherClusters(this, _bootstrap, _kind as SessionMember, _wasFormed);
        _duplicates = new DuplicateDetector(this, _wasFormed);
        _joiners = new WaitingJoiners(this);
        _editedLines = _kind is SessionMember ? new EditedServerLines(this, _joiners, isNew: !_wasFormed) : null;
        _links = new Health.PeerLinks(this, _otherClusters, _kind as SessionMember);
        _bootstrap.Start(stored, _wasFormed, _options.Group?.Formed);
        if (_unsaved is { } unsaved)
            throw unsaved;
    }

    private void StartFacts(PeerFact own)
    {
        _facts = new PeerFacts(_mesh!, own with { Labels = _options.Labels, HttpLogin = _options.HttpLogin, IsDuplicate = IsDuplicate });
        _peerDirectories = new PeerDirectories(_kind.State as SessionHost, _store!, _facts, Notes);
        _staleDirectories = new StaleDirectoryDetector(_peerDirectories, _store!, Seed, _facts, Notes, own.ProcessNonce)
        {
            KnownByDirectory = _options.Storage.Prepared,
            HoldsRegisters = _kind.State is not SessionHost,
            Listed = [.. _options.Members.Select(static m => m.Id)],
        };
        _facts.Directories = (_staleDirectories, _peerDirectories);
        if (_wasFormed)
            _staleDirectories.RecordStart();
        else
            _staleDirectories.BeginAtOnce();
        if (Host?.Recorded is { } present)
            _peerDirectories.Know(present.Configuration);
    }

    /// <summary>Gets the time of the current turn.</summary>
    public Instant Now => _now;

    /// <summary>
    /// Starts a turn, before any input is read. After a pause, every link is pinged, and input that arrives before the reply counts as
    /// stale (DESIGN §3, Time).
    /// </summary>
    public void BeginTurn(Instant now)
    {
        if (
            Host is not null
            && now.Micros - _now.Micros > Limits.MaxCountedGapMicros
            && now.Micros - _wakeAsked > Limits.MaxCountedGapMicros
        )
            _mesh!.AfterGap();
        _now = now;
        _mesh!.BeginTurn(now);
        _options.Instance?.BeginTurn(now);
        if (!_closing)
            _kind.BeginReading(now);
    }

    /// <summary>Runs one turn after the input has been read. Returns the next deadline in monotonic microseconds.</summary>
    public long Poll(Instant now)
    {
        _now = now;
        if (_closing)
        {
            _store!.Poll(now);
            return _store.NextWake;
        }
        if (_unsaved is null)
            _bootstrap?.Poll(now);
        if (_unsaved is not null)
            return Instant.Never; // the caller checks Failed
        _links?.Poll(now);
        BeginWhenFormed();
        if (Host is not { } host)
            _store!.Poll(now);
        else
        {
            _otherClusters?.Poll(now);
            _duplicates?.Poll();
            _kind.BeginTurn(now);
            _unsaved = _staleDirectories?.Poll(now, host, _kind.Newest, _kind.Reported, _kind.HasConflict);
            if (_unsaved is null && EntryLimit?.Poll(_bootstrap!) is { } tooLow)
                _unsaved = new DiskException(DiskFailure.Broken, tooLow);
            if (_unsaved is not null)
                return Instant.Never; // an older copy, or a request limit that is too low
            _kind.Poll(now);
            _editedLines?.Poll(_bootstrap!.Formed!.Configuration);
            _memory?.Poll(now);
            ReadOnly?.Poll(now);
        }
        _kind.PollClients(now);
        _mesh!.Poll(now); // last, so that snapshot chunks follow the turn's urgent frames
        return _wakeAsked = NextWake;
    }

    private long NextWake
    {
        get
        {
            long wake = Math.Min(_mesh!.NextWake, _kind.NextWake);
            if (_bootstrap is not null)
                wake = Math.Min(wake, Math.Min(_bootstrap.NextWake, _import!.NextWake(_now)));
            if (_links is not null)
                wake = Math.Min(wake, Math.Min(_links.NextWake, _otherClusters!.NextWake));
            if (Host is not null && _staleDirectories is not null)
                wake = Math.Min(wake, _staleDirectories.NextWake);
            if (ReadOnly is not null)
                wake = Math.Min(wake, ReadOnly.NextWake);
            if (_memory is not null)
                wake = Math.Min(wake, _memory.NextWake);
            return Math.Min(wake, _store!.NextWake);
        }
    }

    /// <summary>Starts a graceful stop by transferring leadership. Keep polling until <see cref="Retired"/> is true.</summary>
    public void Retire()
    {
        if (_stopping)
            return;
        _stopping = true;
        _kind.Retire(_now);
    }

    /// <summary>Gets a value indicating whether the member no longer leads, or no other member could take over.</summary>
    public bool Retired => _stopping && _kind.Retired;

    /// <summary>
    /// Fails pending requests, and writes the open batch followed by an empty one (storage.md §1.6). Keep polling until
    /// <see cref="Closed"/> is true.
    /// </summary>
    public void BeginClose()
    {
        if (_closing)
            return;
        _closing = true;
        _history?.Stop();
        _peerDirectories?.SaveProgress();
        _kind.Stop();
        _store!.BeginClose();
    }

    public bool IsClosing => _closing;

    public bool Closed => _closing && _store!.IsClosed;

    /// <summary>Disconnects all clients and closes the files. A clean stop calls <see cref="BeginClose"/> first.</summary>
    public void Dispose()
    {
        _kind.Stop();
        _import?.Dispose();
        _store?.Dispose();
        _store = null;
    }

    /// <summary>
    /// Drops cached log entries, except those that current followers still need, before the flight recorder captures the member.
    /// </summary>
    internal void TrimCaches() => _store?.Journal.TrimCache(LightBytes);

    bool IBootstrapStore.Save(ulong clusterId, ReadOnlySpan<byte> list, bool formed)
    {
        try
        {
            _store!.Identity.Save(clusterId, list, formed);
            ProtectRecord(BootstrapRecord.Decode(list));
            return true;
        }
        catch (Exception no) when (no is DiskException or StorageRefusal)
        {
            _unsaved = no as DiskException ?? new DiskException(DiskFailure.Broken, no.Message);
            Notes.Log(LogEvent.DiskFailed, 3, $"the identity file could not be written: {no.Message}; this member stops");
            return false;
        }
    }

    /// <summary>Makes releases that cannot read the record refuse the directory.</summary>
    private void ProtectRecord(BootstrapRecord? record)
    {
        if (record is { LargeRequests: true })
            _store!.UseRules(Since.LargeRequests);
    }

    private void BeginWhenFormed()
    {
        if (Host is null && _bootstrap?.Formed is { } formed)
            _import!.Install(formed);
        if (Host is not null || !Formed)
            return;
        var seed = new byte[8];
        Seed.Fill(seed);
        var host = MakeHost();
        host.Held = _wasFormed;
        if (_bootstrap?.Formed!.FirstEpoch is > 0 and { } firstEpoch)
            Sessions.SetFirstEpoch(firstEpoch);
        _kind.Begin(_now, host, BitConverter.ToUInt64(seed), _bootstrap?.Formed!.Configuration ?? Listed);
    }

    private ReplicaHost MakeHost()
    {
        var core = _options.Protocol.MakeCore();
        var codec = _options.Protocol.MakeCodec();
        var frames = new PeerFrames(_mesh!) { Progress = Progress };
        return core is PbftCore signing
            ? new CertifiedHost(signing, codec, Network, frames, _store!, Sessions, Notes, _options.Signatures!, _options.Group!)
            {
                CheckInvariants = _options.CheckInvariants,
                Links = _options.Links,
            }
            : new ReplicaHost(core, codec, Network, frames, _store!, _kind.State, Notes) { CheckInvariants = _options.CheckInvariants };
    }
}
