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
/// One member, whole, behind the five doors. It has the mesh, the store, formation, what members tell each other, and the order of a turn;
/// its kind (<see cref="IMemberKind"/>) has the partition at its root.
/// It has no thread of its own: in production the main loop pumps it, in simulation a seeded scheduler pumps the very same object.
/// This part: its life and its turn. Others: .Links (what the mesh hears), .Sessions (what only members with clients have).
/// </summary>
internal sealed partial class Member : IFormationStore, IDisposable
{
    /// <summary>What stays in memory of the log when a recorder copies the member.</summary>
    private const long LightBytes = 4 * 1024 * 1024;

    private readonly MemberOptions _options;
    private readonly IMemberKind _kind;
    private MemberStore? _store;
    private Mesh? _mesh;
    private PeerRuns? _linked;

    // Null in a member that needs no formation: it has no past either that others could remember.
    private Bootstrap.Formation? _formation;
    private PeerFacts? _facts;
    private CopyWatch? _copies;
    private Instant _now;
    private long _wakeAsked;
    private DiskException? _unsaved;
    private bool _stopping, _closing, _remembers;

    public Member(MemberOptions options, IDisk disk, INetwork network, ISeed seed, INotes notes, IMemberKind kind)
    {
        (_options, Disk, Network, Seed, Notes, _kind) = (options, disk, network, seed, notes, kind);
    }

    /// <summary>One that serves clients.</summary>
    public Member(MemberOptions options, IDisk disk, INetwork network, ISeed seed, INotes notes, IFaceFactory faces)
        : this(options, disk, network, seed, notes, new SessionMember(faces))
    {
    }

    public MemberOptions Options => _options;
    public IDisk Disk { get; }
    public INetwork Network { get; }
    public ISeed Seed { get; }
    public INotes Notes { get; }
    public MemberStore Store => _store!;
    public Mesh Mesh => _mesh!;

    /// <summary>With which directory and run of each peer it is linked.</summary>
    public PeerRuns Linked => _linked!;

    /// <summary>What the other members say of themselves.</summary>
    public PeerFacts Facts => _facts!;

    /// <summary>Whose data directory is an older copy.</summary>
    public CopyWatch Copies => _copies!;

    /// <summary>The replica of the root. Null before formation.</summary>
    public ReplicaHost? Host => _kind.Host;

    public Standing Standing => Host?.Standing ?? default;
    public ulong ClusterId => Formed ? Store.Identity.ClusterId : 0;
    public bool Formed => _formation is null ? _kind.UnformedCluster != 0 : _formation.Formed is not null;

    /// <summary>Its clients are served.</summary>
    public bool Serving => !_closing && Formed && _kind.Serving;

    /// <summary>Gets a value indicating whether the member has caught up since it started (partitions.md §9.3).</summary>
    public bool HasCaughtUp => _kind.HasCaughtUp;

    public string PeerAddress { get; private set; } = "";

    /// <summary>The members that the settings list.</summary>
    public ClusterConfiguration Listed => new([.. _options.Members.Select(m => new ConfiguredMember(m.Id, 0, true, m.Address))]);

    /// <summary>A write of the journal or of the identity failed: the member must stop (storage.md §2.5, §6.1).</summary>
    public DiskException? Failed => _unsaved ?? _store?.Failed;

    /// <summary>
    /// Opens the store, listens, and begins. Throws StorageRefusal, DiskException or NetworkException with one clear line; nothing was
    /// served then.
    /// </summary>
    public void Start(Instant now)
    {
        _now = now;
        if (_kind.Refusal(_options) is { } wrong) throw new StorageRefusal(wrong);
        var storage = PartitionLimits.Fit(_options.Storage) with { EntriesAreVotes = _options.Protocol.EntriesAreVotes };
        _store = MemberStore.Open(Disk, storage, Seed, Notes);
        var identity = _store.Identity;
        var stored = FormedList.Decode(identity.Formation.Span);
        _remembers = identity.Formed;
        if (_remembers && stored?.Refusal(_options.Protocol.Name) is { } other) throw new StorageRefusal(other);
        var recorded = _remembers ? _kind.Recorded(_store, stored) : null;
        var place = OwnPlace.Of(_options.Storage, _options.ListedAddress, _options.PeerAddress, recorded);
        ulong cluster = _remembers ? identity.ClusterId : _kind.UnformedCluster;
        _mesh = new Mesh(_options.Peers ?? Network, Notes,
            new MeshIdentity(_options.Self, identity.Directory, identity.Run, cluster, 1, place.Address, _options.HttpAddress), this,
            _options.Links);
        _linked = new PeerRuns(_mesh);
        _kind.Open(now, this, _remembers ? stored : null, place.Address);
        PeerAddress = place.Open(_mesh, alone: recorded is { Members.Length: 1 }, Notes);
        _mesh.SetPeers([.. _options.Members.Where(m => m.Id != _options.Self)]);
        if (_kind.UnformedCluster == 0) StartFormation(stored);
        BeginWhenFormed();
        var fact = _kind.Listen(PeerFacts.LifeOf(now));
        if (_formation is not null) StartFacts(fact);
        _kind.Start(now);
        StartMemory();
    }

    private void StartFormation(FormedList? stored)
    {
        _formation = new Bootstrap.Formation(_options.Self, _store!.Identity.Directory, _options.ClusterName, _options.Members,
            _options.FormWithQuorum, _mesh!, this, Notes, _options.Protocol.Name, _options.Quorums);
        _formation.Start(stored, _remembers, _options.Group?.Formed);
        if (_unsaved is { } unsaved) throw unsaved;
    }

    private void StartFacts(PeerFact own)
    {
        _facts = new PeerFacts(_mesh!, own with { Labels = _options.Labels, HttpLogin = _options.HttpLogin });
        _facts.Copies = _copies = new CopyWatch(_kind.State as SessionHost, _store!, Seed, _facts, Notes, own.Life)
        {
            KnownByDirectory = _options.Storage.Prepared,
        };
        if (!_remembers) _copies.BeginAtOnce();
        if (Host?.Recorded is { } present) _copies.Know(present.Configuration);
    }

    /// <summary>
    /// Before the doors give this turn's first byte: after a gap every link is pinged, and what comes before the answer is old (DESIGN §3,
    /// Time).
    /// </summary>
    public void BeginTurn(Instant now)
    {
        if (Host is not null && now.Micros - _now.Micros > Limits.MaxJudgedGapMicros
            && now.Micros - _wakeAsked > Limits.MaxJudgedGapMicros) _mesh!.AfterGap();
        _now = now;
        _mesh!.BeginTurn(now);
        if (!_closing) _kind.BeginReading(now);
    }

    /// <summary>One turn, after the doors gave their bytes. Returns the monotone micros of the next thing to do.</summary>
    public long Pump(Instant now)
    {
        _now = now;
        if (_closing)
        {
            _store!.Pump(now);
            return _store.NextWake;
        }
        if (_unsaved is null) _formation?.Pump(now);
        if (_unsaved is not null) return Instant.Never; // whoever pumps sees that it Failed
        BeginWhenFormed();
        if (Host is not { } host) _store!.Pump(now);
        else
        {
            _kind.BeginTurn(now);
            _unsaved = _copies?.Pump(now, host, _kind.Newest);
            if (_unsaved is not null) return Instant.Never; // an older copy
            _kind.Pump(now);
            _memory?.Pump(now);
        }
        _kind.PumpClients(now);
        _mesh!.Pump(now); // last: chunks of bodies stand behind the turn's urgent frames
        return _wakeAsked = NextWake;
    }

    private long NextWake
    {
        get
        {
            long wake = Math.Min(_mesh!.NextWake, _kind.NextWake);
            if (_formation is not null) wake = Math.Min(wake, _formation.NextWake);
            if (Host is not null && _copies is not null) wake = Math.Min(wake, _copies.NextWake);
            if (_memory is not null) wake = Math.Min(wake, _memory.NextWake);
            return Math.Min(wake, _store!.NextWake);
        }
    }

    /// <summary>Begins to stop: leadership is handed over when this member has it. Go on pumping until <see cref="Retired"/>.</summary>
    public void Retire()
    {
        if (_stopping) return;
        _stopping = true;
        _kind.Retire(_now);
    }

    /// <summary>Nothing of this member is needed any more: it does not lead, or nobody else could.</summary>
    public bool Retired => _stopping && _kind.Retired;

    /// <summary>
    /// Whoever waits is told so; what was gathered goes to the disk, and the empty batch behind it (storage.md §1.6). Go on pumping until
    /// <see cref="Closed"/>.
    /// </summary>
    public void BeginClose()
    {
        if (_closing) return;
        _closing = true;
        _kind.Stop();
        _store!.BeginClose();
    }

    public bool Closed => _closing && _store!.IsClosed;

    /// <summary>Lets everybody and the files go; a clean stop calls <see cref="BeginClose"/> before.</summary>
    public void Dispose()
    {
        _kind.Stop();
        _store?.Dispose();
        _store = null;
    }

    /// <summary>
    /// Lets go what can be read again from the disk, but for what members that keep up still want: before a recorder copies all that a
    /// member is.
    /// </summary>
    internal void Lighten() => _store?.Journal.Lighten(LightBytes);

    bool IFormationStore.Save(ulong clusterId, ReadOnlySpan<byte> list, bool formed)
    {
        try
        {
            _store!.Identity.Save(clusterId, list, formed);
            return true;
        }
        catch (DiskException no)
        {
            _unsaved = no;
            Notes.Note(NoteKind.DiskFailed, 3, $"the identity could not be written: {no.Message}; this member stops");
            return false;
        }
    }

    private void BeginWhenFormed()
    {
        if (Host is not null || !Formed) return;
        var seed = new byte[8];
        Seed.Fill(seed);
        var host = MakeHost();
        host.Held = _remembers;
        _kind.Begin(_now, host, BitConverter.ToUInt64(seed), _formation?.Formed!.Configuration ?? Listed);
    }

    private ReplicaHost MakeHost()
    {
        var (core, codec, frames) = (_options.Protocol.MakeCore(), _options.Protocol.MakeCodec(), new PeerFrames(_mesh!));
        return core is PbftCore signing
            ? new CertifiedHost(signing, codec, Network, frames, _store!, Sessions, Notes, _options.Signatures!,
                _options.Group!) { CheckInvariants = _options.CheckInvariants, Links = _options.Links }
            : new ReplicaHost(core, codec, Network, frames, _store!, _kind.State, Notes) { CheckInvariants = _options.CheckInvariants };
    }
}
