using Quorate.Protocols.Gossip;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Messages;
using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// The kind of member whose root partition holds client sessions. It opens the client ports, connects to the configured peers, and runs the
/// disk space checks and the partitions of other groups.
/// </summary>
internal sealed class SessionMember(IFrontendFactory frontends) : IMemberKind
{
    private Member? _member;
    private Partition? _partition;
    private GroupHost? _groups;
    private RemovalNotifier? _notifier;
    private PeerLoads? _loads;
    private RulesMonitor? _rules;
    private AgeExchange? _ages;
    private DiskMonitor? _diskSpace;
    private FailureDetectorHost? _peers;
    private Messenger? _messages;
    private long _peersIndex = -1;
    private IReadOnlyList<(ReplicaId Id, string Address)>? _foundPeers;
    private bool _peersCurrent;
    private bool _listCompared;

    public Partition Partition => _partition!;
    public GroupHost? Groups => _groups;
    public FenceLookups? Fences { get; private set; }
    public FamilyLookups? Families { get; private set; }
    public RemovalNotifier Farewell => _notifier!;
    public PeerLoads Loads => _loads!;
    public RulesMonitor Rules => _rules!;
    public ulong Features => frontends.Features;
    public DiskMonitor DiskSpace => _diskSpace!;

    /// <summary>Gets the advisory view of which members and clients are alive, or null if this member keeps none.</summary>
    public FailureDetectorHost? Peers => _peers;

    /// <summary>Gets the router for messages between clients, or null if this member forwards none.</summary>
    public Messenger? Messages => _messages;

    public string ClientAddress { get; private set; } = "";
    public string SecureClientAddress { get; private set; } = "";

    public ReplicaHost? Host => _partition?.Host;
    public IReplicaState State => Sessions;
    public bool Serving => Sessions.Serving;
    public bool HasCaughtUp => _member!.Health.Readiness.HasCaughtUp;
    public bool HasConflict => _member!.History.ConflictCount > 0;
    public ClusterConfiguration Configuration => Sessions.Configuration;

    /// <summary>Gets the newer of the applied configuration and the latest one in this member's log.</summary>
    public ClusterConfiguration Newest =>
        Host is { } host && (host.Held || host.Recorded!.Index > Sessions.ConfigurationIndex)
            ? host.Recorded!.Configuration
            : Configuration;

    public ClusterConfiguration? Reported => _partition?.History?.Succession.Newer;

    private SessionHost Sessions => _partition!.Sessions;
    private MemberOptions Options => _member!.Options;

    public string? Validate(MemberOptions options) => options.Windows.Validate(options.Members.Count);

    public ClusterConfiguration? Recorded(MemberStore store, BootstrapRecord? stored) =>
        store.LatestConfiguration(0) ?? stored?.Configuration;

    public void Open(Instant now, Member member, BootstrapRecord? stored, string ownAddress)
    {
        _member = member;
        if (Options.Group is { } group)
        {
            if (ValidateDirectory(group, stored) is { } foreign)
                throw new StorageRefusal(foreign);
            foreach (var m in group.Formed.Members.Concat(group.Later.SelectMany(static e => e.Configuration.Members)))
                Options.Signatures?.AddKey(new Signer(m.Id, m.Directory), m.Key);
        }
        var identity = member.Store.Identity;
        var machine = frontends.CreateMachine();
        var settings = Options.Sessions with
        {
            MaxEntryBytes = Options.Sessions.MaxEntryBytes - Options.Protocol.ProofBytes,
            TotalWindowBytes = Options.Windows.TotalBytes,
            EntryLimit = member.EntryLimit,
            Meter = member.Meter,
            CheckInvariants = Options.Sessions.CheckInvariants || Options.CheckInvariants,
        };
        var sessions = new SessionHost(
            Options.Self,
            identity.Directory,
            identity.Run,
            settings,
            machine,
            new PeerFrames(member.Mesh),
            member.Seed,
            member.Notes
        );
        _rules = new RulesMonitor(sessions, member);
        var frontend = frontends.CreateFrontend(machine, sessions, member);
        sessions.SetFrontend(frontend);
        var membership = new Membership.Membership(sessions, member.Notes, Options.Windows, member.Store, ownAddress)
        {
            Levels = _rules,
            Servers = Options.Servers,
            KeepsDirectories = Options.Instance is not null,
        };
        _partition = new Partition(0, sessions, frontend, membership, member.Linked) { GridMicros = Options.Agreement.RootsGridMicros };
        _notifier = new RemovalNotifier(sessions, member.Mesh, member.Notes) { AdmittedAt = Options.Instance?.Directory.AdmittedAt };
        _loads = new PeerLoads(member.Mesh, sessions, now);
        _ages = new AgeExchange(member.Mesh, _rules, identity, sessions);
        if (!Options.WatchesPeers)
            return;
        _peers = new FailureDetectorHost(member.Mesh, Options.Self, Options.CheckInvariants);
        _messages = new Messenger(now, new MeshRoutes(member.Mesh, _peers), Options.Self, (ulong)now.WallMillis, Options.CheckInvariants)
        {
            Meter = member.Meter,
        };
    }

    /// <summary>Returns why this data directory cannot be part of the group in the keys file, or null if it can.</summary>
    private string? ValidateDirectory(Signatures.KeyedGroup group, BootstrapRecord? stored)
    {
        if (stored is not null)
            return stored.ClusterId == group.Formed.ClusterId
                ? null
                : "this data directory belongs to a different cluster from the one in the keys file: check --data and the keys file";
        ulong directory = _member!.Store.Identity.Directory;
        if (group.Latest.Names(Options.Self, directory))
            return null;
        string there = group.Latest.Find(Options.Self) is { } named ? $"lists {named.Directory:x16}" : "has no entry for that member";
        return $"the keys file does not name this data directory: member {Options.Self.Value} has the directory id {directory:x16}, "
            + $"but the file {there}";
    }

    public void Begin(Instant now, ReplicaHost host, ulong seed, ClusterConfiguration formed)
    {
        _partition!.Begin(now, host, seed, formed);
        _member!.History.Attach(_partition);
        UpdatePeers();
    }

    public void Listen()
    {
        if (Options.Windows.Validate(Configuration.Members.Length) is { } tooMany)
            throw new StorageRefusal(tooMany);
        if (Options.ClientAddress is { } clients)
            ClientAddress = _member!.Network.Listen(clients, Partition.Frontend.Accept);
        Options.ClientPortKeys?.Listen(ClientAddress, Partition.Frontend.Accept);
        if (Options.ClientPortTls is { } shared)
            SecureClientAddress = shared.Listen(ClientAddress, AcceptSecure);
        if (Options.SecureClients is { } secure)
            SecureClientAddress = secure.Doors.Listen(secure.Address, AcceptSecure);
        _member!.Facts.AnnouncePorts(ClientAddress, SecureClientAddress);
    }

    private IConnectionOwner? AcceptSecure(Connection connection)
    {
        connection.IsSecure = true;
        return Partition.Frontend.Accept(connection);
    }

    public void Start(Instant now)
    {
        var member = _member!;
        _diskSpace = new DiskMonitor(Sessions, member.Facts, member.Notes);
        if (Options.Group is not null || frontends.CatalogOf(Sessions.Machine) is not { } catalog)
            return;
        _groups = new GroupHost(member, catalog, new PartitionIO(member.Disk, member.Network, member.Seed, member.Notes, frontends));
        Fences = new FenceLookups(new(member.Mesh, FrameKind.Fences, member.Store.Identity), Partition, _groups);
        Families = new FamilyLookups(new(member.Mesh, FrameKind.Families, member.Store.Identity), Sessions, Rules, _groups);
        if (Options.Instance is { Settings.ReplaceAfterMicros: var replaceAfter })
            _groups.Planner.Automate(replaceAfter);
        _groups.Start(now);
        member.Directories.Peers.HoldsPartitions = _groups.Assignments.Any(static a => a.State == AssignmentState.Begun);
    }

    public void BeginReading(Instant now)
    {
        if (Partition.BeginReading(now))
            _member!.Network.FlushPeers();
        _groups?.BeginReading(now);
        if (Sessions.Share is { } share)
            share.Members = Configuration.Members.Length;
        _messages?.BeginTurn(now);
        Partition.Frontend.BeginReading(); // last, when every partition knows whether it may still serve
    }

    public void BeginTurn(Instant now)
    {
        if (!Sessions.Veto.ForgottenStartWitness.IsNone)
            _member!.Directories.Own.OnForgottenStart(Sessions.Veto.ForgottenStartWitness);
        Partition.BeginTurn(now);
        Options.Instance?.Poll(now);
    }

    public void Poll(Instant now)
    {
        if (!Partition.IsDue(now, 0))
            _member!.Store.Poll(now); // completed disk I/O may make it due
        if (Partition.IsDue(now, 0))
            Partition.Poll(now);
        Rules.Poll(now);
        _diskSpace!.Poll(now, Host!);
        if (_notifier!.Poll(now))
            _peersCurrent = false;
        UpdatePeers();
        CheckMemberList();
        _groups?.Poll(now);
        if (_groups is { All.Count: > 0 })
            _member!.Directories.Peers.HoldsPartitions = true;
        Fences?.Poll(now);
        Families?.Poll(now);
        _member!.History.Poll(now);
        _member.Health.Poll(now);
        _member.Hold.Poll(now);
        _ages!.Poll(now);
        if (_peers is { HasBegun: false })
            BeginWatching(now);
        _peers?.Poll(now);
        _messages?.Poll(now);
    }

    public void PollClients(Instant now) => Partition.Frontend.Poll(now);

    public long NextWake
    {
        get
        {
            long wake = Partition.Frontend.NextWake;
            if (_groups is not null)
                wake = Math.Min(Math.Min(wake, _groups.NextWake), Math.Min(Fences!.NextWake, Families!.NextWake));
            if (_peers is not null)
                wake = Math.Min(wake, Math.Min(_peers.NextWake, _messages!.NextWake));
            if (Host is null)
                return wake;
            wake = Math.Min(wake, Math.Min(_member!.Health.Quorum.NextWake, Options.Instance?.NextWake ?? Instant.Never));
            return Math.Min(Math.Min(wake, _diskSpace!.NextWake), Math.Min(Partition.NextWake(0), _notifier!.NextWake));
        }
    }

    public void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run)
    {
        _member!.History.OnLinkUp(peer, directory, run); // first, so that the peer compares before it handles anything else
        Partition.OnLinkUp(now, peer, directory, run);
        _groups?.OnLinkUp(now, peer, directory, run);
        _notifier!.OnLinkUp(peer); // also before bootstrap, because the link outlasts it
        _peers?.OnLinkUp(now, peer);
        _messages?.OnLinkUp(peer);
    }

    public string DescribeNeedOf(ReplicaId peer) => _member!.Health.Survey.DescribeNeedOf(peer);

    public void OnFacts(ReplicaId peer, in PeerFact fact)
    {
        _messages?.OnFacts(peer, (fact.Features & MemberFeatures.Messages) != 0);
        Rules.OnFacts(peer, fact);
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        Partition.OnLinkDown(now, peer);
        _groups?.OnLinkDown(now, peer);
        _notifier!.OnLinkDown(peer);
        _loads!.OnLinkDown(peer, now);
        _peers?.OnLinkDown(now, peer);
        _messages?.OnLinkDown(peer);
    }

    public bool OnFrame(Instant now, in Sender from, FrameKind kind, ReadOnlySpan<byte> body) =>
        kind switch
        {
            FrameKind.Protocol or FrameKind.Session => Partition.OnFrame(now, from, kind, body),
            FrameKind.Partition => _groups is null || _groups.OnFrame(now, from, body),
            FrameKind.Reports => _groups is null || _groups.Primaries.OnFrame(now, body),
            FrameKind.Losses => _groups is null || _groups.Losses.OnFrame(now, from.Id, body),
            FrameKind.Convergent => _groups?.Gossip is not { } gossip || gossip.OnFrame(from.Id, body),
            FrameKind.Fences => Fences is null || Fences.OnFrame(now, from.Id, body),
            FrameKind.Families => Families is null || Families.OnFrame(from.Id, body),
            FrameKind.DecisionHold => _groups is null || _member!.Hold.OnFrame(now, from.Id, body),
            FrameKind.Reconfig => Host is null || _member!.Reconfigurer.OnFrame(from.Id, body),
            FrameKind.Changes => Host is null || Options.Group is not null || _member!.Changes.OnFrame(from.Id, body),
            FrameKind.History => _member!.History.OnFrame(from.Id, body),
            FrameKind.Ages => _ages!.OnFrame(from.Id, body),
            FrameKind.Load => _loads!.OnFrame(from, body, Partition.Status.Commit),
            FrameKind.Peers => _peers is null || _peers.OnFrame(now, from, body),
            FrameKind.Messages => _messages is null || _messages.OnFrame(from.Id, body),
            FrameKind.Formation => Host is null || _notifier!.OnFrame(from, body),
            _ => true,
        };

    public Partition? PartitionOf(int number) => number == 0 ? _partition : _groups?.Find(number);

    public bool Admits(ReplicaId peer, ulong directory)
    {
        if (Options.Group is not { } group)
            return true;
        // The keys file of a member that joined late is at first newer than its applied configuration, and later older.
        var present = group.Later.Count > 0 && group.Later[^1].Above > Sessions.ConfigurationIndex ? group.Latest : Configuration;
        return present.Find(peer) is not { } configured || configured.Directory == directory;
    }

    public void Retire(Instant now)
    {
        Host?.Notify(now, new Retire());
        _peers?.Leave(now);
        _groups?.Retire(now);
    }

    public bool Retired =>
        (Partition.Status.Role != Role.Leader || Configuration.VoterCount <= 1)
        && _groups is not { LeadsOthers: true }
        && _groups?.Gossip is not { IsHandedOver: false };

    public void Stop()
    {
        if (Host is not null)
            Sessions.Stop();
        _groups?.Stop();
    }

    private void BeginWatching(Instant now)
    {
        string client = ClientAddress.Length > 0 ? ClientAddress : SecureClientAddress;
        string dialled = _member!.Mesh.Identity.Address;
        string reached = dialled.Length > 0 ? ClientEndpoints.Reachable(client, dialled, isSelf: true) : client;
        var own = new PeerProperties(PeerKind.Member, reached, Options.Release, FailureDetectorHost.Short(Options.Labels));
        ulong life = PeerFacts.NonceOf(now) ^ Options.Self.Value;
        _peers!.Begin(now, life, _member.Store.Identity.Run, own, Configuration.Members.Select(static m => m.Id));
    }

    /// <summary>
    /// Updates the peers to connect to. The recorded configuration gives members and addresses, and the command line adds further ones.
    /// Members that left recently stay on the list for a while, so that they learn of their removal.
    /// </summary>
    private void UpdatePeers()
    {
        // After a restart, the configuration in the log counts until apply has caught up with it. Otherwise a member that was bootstrapped
        // alone and lists only itself would never connect to those that joined it, and so could never apply their addition.
        long applied = Sessions.ConfigurationIndex;
        var logged = Host!.Recorded is { } r && r.Index > applied ? r : null;
        long index = logged?.Index ?? applied;
        var found = _member!.Managed?.Addresses;
        if (_peersCurrent && _peersIndex == index && found == _foundPeers)
            return;
        (_peersCurrent, _peersIndex, _foundPeers) = (true, index, found);
        var mesh = _member!.Mesh;
        var configuration = logged?.Configuration ?? Configuration;
        mesh.SetPeers(
            found is { Count: > 0 }
                ? PeerAddresses.OfDiscovered(Options.Self, found, _notifier!.RecentlyRemoved)
                : PeerAddresses.Of(Options.Self, configuration.Members, _notifier!.RecentlyRemoved, Options.Members)
        );
        if (!configuration.HasServerLines)
            return;

        // No older release can read this configuration, so an absent observer need not confirm the level.
        Rules.OnApplied(Since.Reconfig);
        if (Options.ListedAddress.Length == 0 && configuration.Find(Options.Self) is { } own)
            mesh.Identity = mesh.Identity with { Address = own.Address };
    }

    /// <summary>
    /// Warns once if the member list on the command line differs from the recorded configuration (storage.md §6.4). It waits until this
    /// member has caught up and knows what is recorded.
    /// </summary>
    private void CheckMemberList()
    {
        if (_listCompared || !Sessions.Serving)
            return;
        _listCompared = true;
        if (Options.Servers.Count > 0)
            CompareServers();
        else if (Options.ListedAddress.Length > 0 && Options.Instance is null)
            CompareLists(); // otherwise it was started without a list
    }

    private void CompareServers()
    {
        var recorded = Array.ConvertAll(Configuration.Members, ServerLine.Of);
        if (
            recorded.Length == Options.Servers.Count
            && Options.Servers.All(listed =>
                Array.Exists(recorded, s =>
                    s.MemberId == listed.MemberId && s.IsObserver == listed.IsObserver && (listed.IsWildcard || s.HasAddressOf(listed))
                )
            )
        )
            return;
        _member!.Notes.Log(
            LogEvent.Setting,
            Severity.Warning,
            "server.N: the lines that this member was started with differ from the recorded "
                + $"configuration, {string.Join(',', recorded.AsEnumerable())}. The recorded configuration applies; update the file, "
                + "or change the membership with `quorate members add`, `promote` and `remove`"
        );
    }

    private void CompareLists()
    {
        var recorded = Configuration.Members;
        var listed = Options.Members;
        if (recorded.Length == listed.Count && recorded.All(m => listed.Any(l => l.Id == m.Id && l.Address == m.Address)))
            return;
        string list = string.Join(",", listed.OrderBy(m => m.Id).Select(m => $"{m.Id.Value}={m.Address}"));
        _member!.Notes.Log(
            LogEvent.Setting,
            Severity.Warning,
            $"members: this member was started with the list {list}, but the recorded "
                + $"configuration is {Configuration}. The recorded configuration applies, and the list only supplies addresses"
        );
    }
}
