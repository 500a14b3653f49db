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
    private PeerFacts? _facts;
    private PeerView? _peerView;

    // Both are null in a member that needs no bootstrap, because it keeps no history either.
    private ClusterFormation? _formation;
    private DirectoryChecks? _directories;
    private Instant _now;
    private long _wakeAsked;
    private ForcedStop? _forcedStop;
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
        Meter = new(options.TurnWork);
        _kind = kind;
        ReadOnly = options.ReadOnlyAfterMicros is { } delay ? new Frontends.ReadOnlyMode(this, delay) : null;
    }

    /// <summary>Creates a member that serves clients.</summary>
    public Member(MemberOptions options, IDisk disk, INetwork network, IRandomSource source, IEventLog eventLog, IFrontendFactory frontends)
        : this(options, disk, network, source, eventLog, new SessionMember(frontends)) { }

    public MemberOptions Options => _options;

    /// <summary>Gets the meter that all partitions and clients share.</summary>
    public TurnMeter Meter { get; }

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

    public PeerView PeerView => _peerView!;

    public DirectoryChecks Directories => _directories!;

    /// <summary>Gets a value indicating whether peers have recognized this member's data directory as an older copy.</summary>
    public bool HasOlderCopy => _directories is { Own.IsStale: true };

    /// <inheritdoc cref="DuplicateDetector.IsDuplicate"/>
    public bool IsDuplicate => _directories is { Duplicates.IsDuplicate: true };

    /// <inheritdoc cref="PeerFrames.Progress"/>
    public JournalProgress? Progress => _directories?.Progress;

    public Joining.ManagedMember? Managed => _options.Instance?.Managed;

    public Health.PeerLinks Links => _formation!.Links;

    /// <inheritdoc cref="OtherClusters.Conflict"/>
    public string ClusterConflict => Managed?.Conflict is { Length: > 0 } rival ? rival : _formation?.OtherClusters.Conflict ?? "";

    /// <inheritdoc cref="OtherClusters.WaitingFor"/>
    public string? ConflictWait => _formation?.OtherClusters.WaitingFor;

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

    /// <summary>Describes members that wait to be added, older copies, refused processes, missing links and missing voters.</summary>
    public IEnumerable<string> MembershipWarnings() =>
        _formation?.Bootstrap.NotAdmitted is { } waiting ? [JoinAdvice ?? waiting]
        : _formation is not null && Formed
            ?
            [
                .. ReadOnly?.Warnings ?? [],
                .. OlderCopyText.Warnings(Directories.Own, Store, PeerView),
                .. Directories.Duplicates.Warnings(),
                .. _formation.Joiners.Warnings(_formation.EditedLines?.Advice(), _now),
                .. EntryLimit?.Warnings() ?? [],
                .. Links.Warnings(),
                .. (_kind as SessionMember)?.Rules.Outdated.Warnings(KnownConfiguration) ?? [],
                .. Managed?.DescribeOutdatedCandidates() ?? [],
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
    public bool Formed => _formation?.IsComplete ?? _kind.UnformedCluster != 0;

    public bool Serving => !_closing && Formed && _kind.Serving;

    /// <summary>Gets a value indicating whether the member has caught up since it started (partitions.md §9.3).</summary>
    public bool HasCaughtUp => _kind.HasCaughtUp;

    public string PeerAddress { get; private set; } = "";

    /// <summary>Gets the members that the settings list.</summary>
    public ClusterConfiguration Listed => new([.. _options.Members.Select(m => new ConfiguredMember(m.Id, 0, true, m.Address))]);

    /// <summary>Gets the reason for which the host must stop this member, or <see langword="null"/>.</summary>
    public ForcedStop? ForcedStop =>
        _forcedStop ?? Managed?.ForcedStop ?? ((_formation?.Import.Failed ?? _store?.Failed) is { } failed ? ForcedStop.Of(failed) : null);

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
            ExpectsSnapshot = OfflineSnapshots.WasWritten,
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
        var fact = new PeerFact(storage.ProcessNonce, "", _kind.Features) { Labels = _options.Labels, HttpLogin = _options.HttpLogin };
        _facts = new PeerFacts(_mesh, fact);
        _peerView = new PeerView(_mesh, _linked, _facts, identity, () => KnownConfiguration);
        _kind.Open(now, this, _wasFormed ? stored : null, place.Address);
        PeerAddress = place.Open(_mesh, alone: recorded is { Members.Length: 1 }, Notes);
        _mesh.SetPeers([.. _options.Members.Where(m => m.Id != _options.Self)]);
        if (_kind.UnformedCluster == 0)
            StartBootstrap(stored);
        BeginWhenFormed();
        _kind.Listen();
        if (_directories is not null)
            StartChecks(_directories);
        _kind.Start(now);
        _options.Instance?.Attach(this);
        StartMemory();
    }

    private void StartBootstrap(BootstrapRecord? stored)
    {
        _directories = CreateChecks();
        _formation = CreateFormation();
        _formation.Bootstrap.Start(stored, _wasFormed, _options.Group?.Formed);
        if (_forcedStop?.ToException() is { } unsaved)
            throw unsaved;
    }

    private ClusterFormation CreateFormation()
    {
        var root = _kind as SessionMember;
        var import = new ImportFormation(_options, Disk, Store, Mesh, Notes);
        var bootstrap = new ClusterBootstrap(_options, Store.Identity.Directory, Mesh, this, Notes, import);
        var others = new OtherClusters(this, bootstrap, root, _wasFormed);
        var joiners = new WaitingJoiners(PeerView, Mesh, _options.Servers, Notes);
        var editedLines = root is null ? null : new EditedServerLines(this, joiners, isNew: !_wasFormed);
        return new(bootstrap, import, others, new Health.PeerLinks(this, others, root), joiners, editedLines);
    }

    private DirectoryChecks CreateChecks()
    {
        var peers = new PeerDirectories(_kind.State as SessionHost, Store, Facts, Notes);
        var own = new StaleDirectoryDetector(peers, Store, Seed, Facts, Notes, Facts.Own.ProcessNonce)
        {
            KnownByDirectory = _options.Storage.Prepared,
            HoldsRegisters = _kind.State is not SessionHost,
            Listed = [.. _options.Members.Select(static m => m.Id)],
        };
        var progress = Store.Journal.IsInMemory ? null : new JournalProgress(Store, Mesh, Facts, own, _options.Protocol.Keyed);
        return new(own, peers, new DuplicateDetector(this, _wasFormed), progress);
    }

    private void StartChecks(DirectoryChecks checks)
    {
        Facts.Directories = (checks.Own, checks.Peers);
        Facts.AnnounceDuplicate(IsDuplicate);
        if (_wasFormed)
            checks.Own.RecordStart();
        else
            checks.Own.BeginAtOnce();
        if (Host?.Recorded is { } present)
            checks.Peers.Know(present.Configuration);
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
            Mesh.AfterGap();
        _now = now;
        Meter.BeginTurn();
        Mesh.BeginTurn(now);
        _options.Instance?.BeginTurn(now);
        if (!_closing)
            _kind.BeginReading(now);
        Meter.EndStep(); // the queries that follow are not part of a flight record
    }

    /// <summary>Runs one turn after the input has been read. Returns the next deadline in monotonic microseconds.</summary>
    public long Poll(Instant now)
    {
        _now = now;
        if (_closing)
        {
            Store.Poll(now);
            return Store.NextWake;
        }
        if (_forcedStop is null)
            _formation?.Bootstrap.Poll(now);
        if (_forcedStop is not null)
            return Instant.Never; // the caller checks ForcedStop
        _formation?.Links.Poll(now);
        BeginWhenFormed();
        if (Host is not { } host)
            Store.Poll(now);
        else
        {
            _formation?.OtherClusters.Poll(now);
            _directories?.Duplicates.Poll();
            _kind.BeginTurn(now);
            _forcedStop = _directories?.Own.Poll(now, host, _kind.Newest, _kind.Reported, _kind.HasConflict);
            if (_forcedStop is null && EntryLimit?.Poll(_formation!.Bootstrap) is { } tooLow)
                _forcedStop = new ForcedStop(StopReason.RequestLimitTooLow, tooLow);
            if (_forcedStop is not null)
                return Instant.Never; // an older copy, or a request limit that is too low
            _kind.Poll(now);
            _formation?.EditedLines?.Poll(_formation.Bootstrap.Formed!.Configuration);
            _memory?.Poll(now);
            ReadOnly?.Poll(now);
        }
        _kind.PollClients(now);
        Meter.EndStep();
        Mesh.Poll(now); // last, so that snapshot chunks follow the turn's urgent frames
        return _wakeAsked = NextWake;
    }

    private long NextWake
    {
        get
        {
            long wake = Math.Min(Mesh.NextWake, _kind.NextWake);
            if (_formation is not null)
                wake = Math.Min(wake, _formation.NextWake(_now));
            if (Host is not null && _directories is not null)
                wake = Math.Min(wake, _directories.Own.NextWake);
            if (ReadOnly is not null)
                wake = Math.Min(wake, ReadOnly.NextWake);
            if (_memory is not null)
                wake = Math.Min(wake, _memory.NextWake);
            return Math.Min(wake, Store.NextWake);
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
        _directories?.Peers.SaveProgress();
        _kind.Stop();
        Store.BeginClose();
    }

    public bool IsClosing => _closing;

    public bool Closed => _closing && Store.IsClosed;

    /// <summary>Disconnects all clients and closes the files. A clean stop calls <see cref="BeginClose"/> first.</summary>
    public void Dispose()
    {
        _kind.Stop();
        _formation?.Import.Dispose();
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
            Store.Identity.Save(clusterId, list, formed);
            ProtectRecord(BootstrapRecord.Decode(list));
            return true;
        }
        catch (Exception no) when (no is DiskException or StorageRefusal)
        {
            _forcedStop = new ForcedStop(StopReason.DiskFailed, no.Message, no as DiskException);
            Notes.Log(LogEvent.DiskFailed, Severity.Error, $"the identity file could not be written: {no.Message}; this member stops");
            return false;
        }
    }

    /// <summary>Makes releases that cannot read the record refuse the directory.</summary>
    private void ProtectRecord(BootstrapRecord? record)
    {
        if (record is { LargeRequests: true })
            Store.UseRules(Since.LargeRequests);
    }

    private void BeginWhenFormed()
    {
        if (Host is null && _formation?.Bootstrap.Formed is { } formed)
            _formation.Import.Install(formed);
        if (Host is not null || !Formed)
            return;
        var seed = new byte[8];
        Seed.Fill(seed);
        var host = MakeHost();
        host.Held = _wasFormed;
        if (_formation?.Bootstrap.Formed!.FirstEpoch is > 0 and { } firstEpoch)
            Sessions.SetFirstEpoch(firstEpoch);
        _kind.Begin(_now, host, BitConverter.ToUInt64(seed), _formation?.Bootstrap.Formed!.Configuration ?? Listed);
    }

    private ReplicaHost MakeHost()
    {
        var core = _options.Protocol.MakeCore();
        var codec = _options.Protocol.MakeCodec();
        var frames = new PeerFrames(Mesh) { Progress = Progress };
        return core is PbftCore signing
            ? new CertifiedHost(signing, codec, Network, frames, Store, Sessions, Notes, _options.Signatures!, _options.Group!)
            {
                CheckInvariants = _options.CheckInvariants,
                Links = _options.Links,
            }
            : new ReplicaHost(core, codec, Network, frames, Store, _kind.State, Notes, Meter)
            {
                CheckInvariants = _options.CheckInvariants,
            };
    }
}
