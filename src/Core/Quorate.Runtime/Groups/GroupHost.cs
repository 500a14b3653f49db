using Quorate.Runtime.Membership;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>The I/O interfaces and the frontend factory with which partitions are created.</summary>
internal sealed record PartitionIO(IDisk Disk, INetwork Network, IRandomSource Seed, IEventLog Notes, IFrontendFactory Frontends);

/// <summary>
/// Hosts the group partitions of a member (partitions.md §4), and does the work that they share in a turn. A partition starts from a stored
/// assignment or when the catalog assigns it. Only the catalog can end it.
/// </summary>
internal sealed partial class GroupHost
{
    private readonly Member _member;
    private readonly ICatalog _catalog;
    private readonly GroupStores _stores;
    private readonly PartitionIO _io;
    private readonly InternalClient _client;
    private readonly GroupPlanner _planner;
    private readonly TransactionResolver _transactions;
    private readonly WindowShare _window = new();
    private readonly LinkScheduler _links;
    private Instant _now;
    private readonly OpenPartitions _open = new();

    public GroupHost(Member member, ICatalog catalog, PartitionIO io)
    {
        _member = member;
        _catalog = catalog;
        _io = io;
        var (root, peers, rules) = (member.RootPartition, member.PeerView, member.Rules);
        _stores = new GroupStores(member.Store, root.Sessions, member.Linked, io);
        _stores.LoadSeeds(member.Options.MemorySeeds, member.Now);
        _links = new LinkScheduler(member.PartitionLimits.FetchedMessages);
        _client = new InternalClient(root.Sessions, rules);
        _reports = new AssignmentReports(peers.Self, rules, _client);
        _ended = new EndedReplicas(_stores, IsWritten);
        Gossip = io.Frontends.GossipOf(member, catalog);
        Losses = new PartitionLossDetector(root, peers, member.Mesh, catalog, _client, _stores);
        Primaries = new PrimaryCoordinator(root, member.Mesh, catalog, _client);
        _transactions = new TransactionResolver(root.Sessions, rules, catalog, _client, io.Notes);
        StuckDeletions = new StuckDeletions(peers, catalog, _stores, Primaries);
        _planner = new GroupPlanner(member, catalog, _client, _stores, Losses, Primaries, io.Notes)
        {
            StuckDeletions = StuckDeletions,
            Balancer = new LeaderBalancer(peers, member.Loads, this),
        };
        Admission = new GroupAdmission(member.Options, root.Sessions, peers, rules, catalog, _planner, Losses);
        Drains = new MemberDrains(root, peers, rules, member.Health.Survey, catalog, _client, Admission);
    }

    /// <summary>Gets the open partitions, ordered by number.</summary>
    public IReadOnlyList<Partition> All => _open.All;

    public ICatalog Catalog => _catalog;

    /// <summary>Gets the bytes by which the logs of the groups at storage level memory exceed their limit.</summary>
    public long ExcessLogBytes => _stores.Memory?.Journal.ExcessBytes ?? 0;

    public PrimaryCoordinator Primaries { get; }

    /// <summary>Gets the gossip groups, or <see langword="null"/> if they are not supported.</summary>
    public IGossipGroups? Gossip { get; }

    public PartitionLossDetector Losses { get; }

    public StuckDeletions StuckDeletions { get; }

    public GroupAdmission Admission { get; }

    public MemberDrains Drains { get; }

    public Partition? Find(int partition) => _open.Find(partition);

    public OpenPartitions Open => _open;

    /// <summary>Returns whether the log and the snapshots of a partition are kept in memory.</summary>
    public bool IsInMemory(Partition partition) => _stores.HasVolatile && !_stores.SurvivesRestart(_stores.StoreOf(partition.Number));

    /// <summary>Finds the stored assignment of a partition at the open storage levels, or returns <see langword="null"/>.</summary>
    public ReplicaAssignment? FindAssignment(int partition) => _stores.FindAssignment(partition);

    /// <summary>Gets the current and former assignments at all storage levels.</summary>
    public IEnumerable<ReplicaAssignment> Assignments => _stores.Assignments;

    /// <summary>Determines whether a partition has ended, so that clients can stop looking for it.</summary>
    public bool IsOver(int partition) =>
        _catalog.IsGone(partition)
        || _catalog.Groups.Any(g => g.Partitions.Any(p => p.Number == partition && p.StateIn(g) == GroupState.Leaving));

    /// <summary>Requests that replicas be moved until all members hold about the same number.</summary>
    public void Balance() => _client.Enqueue(GroupOperation.Balance, static w => w.Bool(true));

    public GroupPlanner Planner => _planner;

    /// <summary>Restarts the stored partitions, even if the root is unavailable.</summary>
    public void Start(Instant now)
    {
        foreach (var assignment in _stores.Assignments)
            if (assignment.State == AssignmentState.Begun)
                Begin(now, assignment, _stores.StoreOf(assignment.Partition));
    }

    /// <summary>Checks each partition's permission to serve before any request is read (sessions.md §6.2).</summary>
    public void BeginReading(Instant now)
    {
        if (All.Count == 0)
        {
            _member.Sessions.Share = null; // without partitions, the root has the whole window
            return;
        }
        CountWindows();
        bool isProven = now.Micros < _servesUntil;
        Mutants.Swap(Mutant.PartitionsReadUnproven, ref isProven, true);
        if (isProven)
            return;
        _servesUntil = Instant.Never;
        for (int i = 0; i < All.Count; i++)
        {
            All[i].Guarded(now, static (p, now) => p.BeginReading(now), false);
            _servesUntil = Math.Min(_servesUntil, All[i].Sessions.ServesUntil);
        }
    }

    /// <summary>The earliest time at which a partition's permission to serve ends.</summary>
    private long _servesUntil;

    private void CountWindows()
    {
        bool isNew = _member.Sessions.Share is null;
        if (!isNew && _window.Used == 0)
            return; // adding a request updates the count
        _member.Sessions.Share = _window;
        _window.Used = _window.Stalled = 0;
        CountWindow(_member.Sessions);
        foreach (var partition in _open.Active)
            CountWindow(partition.Sessions);
    }

    private void CountWindow(SessionHost sessions)
    {
        _window.Used += sessions.WindowBytes;
        if (!sessions.Serving)
            _window.Stalled += sessions.WindowBytes;
    }

    public void Poll(Instant now)
    {
        _now = now;
        _stores.Poll(now);
        if (_member.Options.CheckInvariants)
            _open.CheckInvariants();
        _open.ActivateDue(now);
        CloseBroken(); // partitions that failed while input was read
        Reconcile(now);
        KeepSpares(_member.Store.Journal);
        KeepSpares(_member.Store.Mapped?.Journal);
        AnnounceDirectoryFormat();
        Primaries.NotifyReplicas(now, All);
        if (_member.Directories.Own.MayBegin)
        {
            foreach (var partition in _open.Active)
                if (partition.Host is { Held: true })
                    partition.Guarded(now, static (p, now) => p.Release(now));
        }
        _links.Poll();
        for (int round = 0; round < 4 && PollDue(now); round++)
        {
            // Without a disk wait, a batch becomes durable at once and may let a partition continue.
        }
        foreach (var partition in _open.Active)
            if (partition.FrontendIsDue(now))
                partition.Guarded(now, static (p, now) => p.Frontend.Poll(now));
        Gossip?.Poll(now);
        Losses.Poll(now, All);
        _planner.Poll(now, All);
        Primaries.Poll(now);
        _transactions.Poll(now, _open);
        CloseBroken();
        _client.Poll(now);
        _open.ParkIdle();
    }

    /// <summary>
    /// Makes a journal of small segments reserve space for all numbered writes. The leaders of its partitions propose independently, so no
    /// leader's limit protects it (storage.md §3.1).
    /// </summary>
    private void KeepSpares(Journal? journal)
    {
        if (journal is not { Options.SegmentBytes: StorageOptions.SmallSegmentBytes, Partitions.Count: var partitions })
            return;
        journal.Ring.KeepSparesFor(partitions > 1 ? _member.Options.Windows.MaxNumberedBytes(_window.Members, partitions) : 0);
    }

    /// <summary>Announces that the directory's format includes groups. The first group waits for this.</summary>
    private void AnnounceDirectoryFormat()
    {
        if (IsBound)
            return;
        bool isBound = _member.Store.Identity.KnowsGroups;
        Mutants.Swap(Mutant.FormatRaisedByHolders, ref isBound, true);
        if (!isBound)
            return;
        IsBound = true;
        _member.Facts.Announce(MemberFeatures.DirectoryOfGroups);
    }

    /// <summary>Gets a value indicating whether releases without groups now refuse this directory.</summary>
    public bool IsBound { get; private set; }

    /// <summary>Gets the pause between two turns of a partition. It is zero for up to two busy partitions, and 0.8 ms for 32.</summary>
    private long PauseMicros => _busy / BusyParts is var busy && busy > 2 ? 25 * busy : 0;

    /// <summary>The scale of <see cref="_busy"/>, a moving average of the number of partitions that write in a turn.</summary>
    private const int BusyParts = 16;

    private long _busy;

    /// <summary>Polls the partitions that are due, and then flushes and writes once for all. Returns false if none was due.</summary>
    private bool PollDue(Instant now)
    {
        int count = 0;
        int writing = 0;
        long pause = PauseMicros;
        foreach (var partition in _open.Active)
        {
            if (!partition.IsDue(now, pause))
                continue;
            count++;
            partition.Guarded(now, static (p, now) =>
            {
                p.BeginTurn(now);
                p.Poll(now);
            });
            _servesUntil = Math.Min(_servesUntil, partition.Sessions.ServesUntil);
            if (partition.Host!.IsWriting)
                writing++;
            if (partition.Host.HasDelayed)
                _links.Join(partition);
        }
        _busy += writing - _busy / BusyParts;
        if (count == 0)
            return false;
        _io.Network.FlushPeers();
        _member.Store.Poll(now);
        _stores.Poll(now);
        return true;
    }

    public long NextWake
    {
        get
        {
            long wake = Math.Min(Math.Min(_client.NextWake, _planner.NextWake), Math.Min(Primaries.NextWake, _reconcileAt));
            wake = Math.Min(wake, Math.Min(_stores.NextWake, _transactions.NextWake));
            if (Gossip is not null)
                wake = Math.Min(wake, Gossip.NextWake);
            return Math.Min(wake, _open.NextWake(PauseMicros));
        }
    }

    public void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run)
    {
        foreach (var partition in All)
            partition.Guarded((now, peer, directory, run), static (p, link) => p.OnLinkUp(link.now, link.peer, link.directory, link.run));
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        foreach (var partition in All)
            partition.Guarded((now, peer), static (p, link) => p.OnLinkDown(link.now, link.peer));
        Primaries.OnLinkDown(peer);
        Losses.OnLinkDown(peer);
    }

    /// <summary>Handles a frame, and returns false if it is malformed. Frames for partitions that are not held here are ignored.</summary>
    public bool OnFrame(Instant now, in Sender from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        int number = r.Int32();
        var kind = PeerFrames.ReadKind(ref r, out uint incarnation);
        if (r.Failed)
            return false;
        if (Find(number) is not { } partition)
            return true;
        Mutants.Swap(Mutant.IncarnationVotesAsFormer, ref incarnation, 0u);
        uint known = partition.Linked.IncarnationOf(from.Id);
        if (incarnation < known)
            return true; // from a replica that has ended, and does not know it yet
        if (incarnation > known)
            partition.Guarded((now, from.Id, incarnation), static (p, a) => p.OnIncarnation(a.now, a.Id, a.incarnation));
        var frame = new PeerFrame(now, from, kind, r.Bytes(r.Remaining));
        return partition.Guarded(frame, static (p, f) => p.OnFrame(f.Now, f.From, f.Kind, f.Body), true);
    }

    public void Retire(Instant now)
    {
        Gossip?.Retire();
        foreach (var partition in All)
            partition.Guarded(now, static (p, now) => p.Host!.Notify(now, new Retire()));
    }

    /// <summary>Gets a value indicating whether this member leads a partition that another member could lead.</summary>
    public bool LeadsOthers => All.Any(static p => p.Status.Role == Role.Leader && p.Sessions.Configuration.VoterCount > 1);

    public void Stop()
    {
        Gossip?.Stop();
        foreach (var partition in All)
            DisconnectClients(partition);
        _stores.Close();
    }

    /// <summary>
    /// Gets the heartbeat interval. It stays slow under load, because there may be many partitions, and links detect a dead leader.
    /// </summary>
    private long HeartbeatMicros
    {
        get
        {
            long heartbeat = _member.Options.Agreement.IdleHeartbeatMicros;
            Mutants.Swap(Mutant.PartitionsBeatSlowly, ref heartbeat, 400_000);
            return heartbeat;
        }
    }

    private void Begin(Instant now, ReplicaAssignment assignment, MemberStore store)
    {
        var options = _member.Options;
        var notes = new PartitionEventLog(_io.Notes, $"group {assignment.Group}, partition {assignment.Partition}");
        if (
            GroupProtocol.FindForGroup(
                assignment.Protocol,
                options.Agreement with
                {
                    ElectionTimeoutMicros = Math.Max(options.Agreement.ElectionTimeoutMicros, 6 * HeartbeatMicros),
                    HeartbeatMicros = HeartbeatMicros / 2, // one per grid interval, even if the previous one was late
                    IsDurable = options.Agreement.IsDurable && _stores.IsComplete(store, assignment.Partition),
                    Rotation = assignment.Partition,
                    InflightBytes = _member.PartitionLimits.InflightBytes,
                }
            )
            is not { } protocol
        )
        {
            CloseUnread(
                assignment,
                $"it needs the protocol {assignment.Protocol}, which this release does not know: install a newer one",
                null
            );
            return;
        }
        var bulkhead = new Bulkhead(assignment.Partition, store, _member.Mesh, _io.Frontends);
        try
        {
            Begin(now, assignment, store, protocol, notes, bulkhead);
        }
        catch (StorageRefusal refusal)
        {
            CloseUnread(assignment, refusal.Message, null); // damage closes only this partition
        }
        catch (Exception broken) when (bulkhead.TryContain(broken))
        {
            CloseUnread(assignment, bulkhead.Failure ?? broken.Message, bulkhead);
        }
    }

    private void Begin(
        Instant now,
        ReplicaAssignment assignment,
        MemberStore store,
        GroupProtocol protocol,
        PartitionEventLog notes,
        Bulkhead bulkhead
    )
    {
        var options = _member.Options;
        var mesh = _member.Mesh;
        var linked = _stores.LinkedOf(store).ForPartition();
        var frames = new PeerFrames(mesh, assignment.Partition, assignment.Incarnation)
        {
            Progress = store.Journal.IsInMemory ? null : _member.Progress,
        };
        var machine = _io.Frontends.CreatePartitionMachine();
        var settings = options.Sessions with
        {
            CheckInvariants = options.Sessions.CheckInvariants || options.CheckInvariants,
            HeartbeatMicros = HeartbeatMicros,
            TotalWindowBytes = options.Windows.TotalBytes,
            EntryLimit = _member.EntryLimit,
            Meter = _member.Meter,
        };
        ulong directory = store.DirectoryOf(assignment.Partition);
        var sessions = new SessionHost(options.Self, directory, store.Identity.Run, settings, machine, frames, _io.Seed, notes)
        {
            Group = assignment.Group,
            Share = _window,
            Time = _member.Sessions.Time,
            Veto = _member.Sessions.Veto,
            Bulkhead = bulkhead,
            Signal = bulkhead.Signal,
        };
        store.Journal.Partition(assignment.Partition).Signal = bulkhead.Signal;
        sessions.SetFirstEpoch(assignment.Epoch);
        var frontend = _io.Frontends.CreatePartitionFrontend(machine, sessions, _member, assignment.Partition, assignment.Keys);
        sessions.SetFrontend(frontend);
        bool isHeld = !_member.Directories.Own.MayBegin; // an older copy would vote twice
        Mutants.Swap(Mutant.PartitionsBeginUnasked, ref isHeld, false);
        var host = new ReplicaHost(protocol.MakeCore(), protocol.MakeCodec(), _io.Network, frames, store, sessions, notes, _member.Meter)
        {
            CheckInvariants = options.CheckInvariants,
            Held = isHeld,
            SharesTurn = true,
            Asks = query => Primaries.Ask(_now, assignment.Partition, query),
        };
        host.Sends.MayRead = _links.MayRead;
        var membership = new Membership.Membership(sessions, notes, options.Windows, store, "")
        {
            IsRoot = false,
            IsDecidedElsewhere = assignment.Protocol == GroupRow.PrimaryBackup,
        };
        foreach (var link in linked.ActiveLinks)
            membership.OnLinkUp(link.Peer, link.Directory);
        var partition = new Partition(assignment.Partition, sessions, frontend, membership, linked)
        {
            GridMicros = HeartbeatMicros,
            Bulkhead = bulkhead,
            MayIdle = assignment.Protocol != GroupRow.PrimaryBackup, // its backups time out sooner
        };
        Span<byte> seed = stackalloc byte[8];
        _io.Seed.Fill(seed);
        partition.Begin(now, host, BitConverter.ToUInt64(seed), assignment.Formed);
        _member.History.Attach(partition);
        _open.Add(partition);
        foreach (var each in All)
            each.Host!.BufferBytes = _member.PartitionLimits.BufferBytes(All.Count);
    }
}
