using Quorate.Runtime.Frontends;
using Quorate.Storage;

namespace Quorate.Runtime.Joining;

/// <summary>
/// One process that finds its cluster by itself (joining.md). Its host polls it until it has an <see cref="Id"/>, and then starts a member
/// with it, which polls it from then on. The <see cref="MemberLifecycle"/> decides when it ends, and whether a new one follows.
/// </summary>
internal sealed class Instance : ICardHandler, IDisposable
{
    private const long PollMicros = 50_000;

    private readonly CardPort _port;
    private readonly Candidate? _candidate;
    private readonly HashSet<string> _notifiedOfStop = [];
    private long _now;

    /// <exception cref="StorageRefusal">The data directory cannot be used.</exception>
    /// <exception cref="NetworkException">The peer address cannot be bound.</exception>
    public Instance(
        JoinSettings settings,
        MemberLifecycle lifecycle,
        JoinDirectory directory,
        INetwork network,
        IEventLog eventLog,
        Instant now
    )
    {
        (Settings, Directory, EventLog, _now) = (settings, directory, eventLog, now.Micros);
        (Lifecycle, Access) = (lifecycle, new ClusterAccess(this));
        View = new InstanceView(settings, eventLog);
        Clusters = new KnownClusters(directory, eventLog);
        _port = new CardPort(network, this);
        _port.Open(settings.ListenAddress);
        _port.Poll(now);
        if (directory.Id.IsNone)
            _candidate = new Candidate(this, now.Micros);
        lifecycle.Begin(this);
        _port.IsSuspended = lifecycle.IsSuspended;
        if (IsSuspended)
            directory.Dispose(); // unlocks it for the recovery
    }

    public JoinSettings Settings { get; }

    public JoinDirectory Directory { get; }

    public IEventLog EventLog { get; }

    public IAudit? Audit { get; set; }

    public InstanceView View { get; }

    public MemberLifecycle Lifecycle { get; }

    public bool IsStopping => Lifecycle.Stage != StopStage.None;

    /// <summary>Gets or sets the writer of a departure's backups, which is <see langword="null"/> without a backup directory.</summary>
    public IDepartureBackups? Backups { get; set; }

    public ClusterAccess Access { get; }

    public KnownClusters Clusters { get; }

    /// <summary>Gets the wall-clock time of the last poll.</summary>
    public long WallMillis { get; private set; }

    /// <summary>Gets a value indicating whether the instance only answers the recovery command (joining.md §8).</summary>
    public bool IsSuspended => _port.IsSuspended;

    /// <summary>Gets the state in which the instance waits for its member to start.</summary>
    public Candidacy Candidacy =>
        IsSuspended ? Candidacy.Suspended
        : IsStopping ? Candidacy.Stopping
        : _candidate?.Candidacy ?? Candidacy.Searching;

    /// <summary>Gets the candidate's part, or <see langword="null"/> if the instance has an id.</summary>
    public Candidate? Candidate => Id.IsNone ? _candidate : null;

    /// <summary>Gets the network for the member's links.</summary>
    public INetwork Peers => _port;

    /// <summary>Gets the member id, which is none while the instance is a candidate.</summary>
    public ReplicaId Id => Directory.Id;

    /// <summary>Gets the member's part, or <see langword="null"/> until the member has started.</summary>
    public ManagedMember? Managed { get; private set; }

    /// <summary>Gets what the instance is doing or waiting for, or an empty string.</summary>
    public string Activity => Managed?.Activity ?? Candidacy.Activity;

    public long NextWake { get; private set; }

    /// <summary>Gets the settings that all members must share. A member reports the request limit that its cluster uses.</summary>
    public InstanceKind Kind => InstanceKind.Of(Settings.Protocol, Managed?.UsesLargeRequests ?? Settings.LargeRequests);

    /// <inheritdoc cref="InstanceView.Discover"/>
    public void Discover(Discovery discovery) => View.Discover(discovery, _now);

    /// <summary>Determines whether a candidate with a sighting may join a cluster (joining.md §4).</summary>
    public bool MayJoin(ClusterSighting cluster, ClusterSighting? seen)
    {
        Mutants.Swap(Mutant.CandidateJoinsLaterCluster, ref seen, null);
        return Settings.ReplacesLostCluster || !cluster.WasFormedBeside(seen);
    }

    /// <summary>Determines whether another instance has the settings and the release that this one's cluster needs.</summary>
    public bool CouldAdmit(InstanceCard card) => card.Kind.Fits(Kind) && Managed?.ValidateRelease(card) is null;

    public void AcceptCalls(Transport.FrameKind kind, Func<Connection, IConnectionOwner?> accept) => _port.Calls[kind] = accept;

    /// <summary>Forgets a cluster that an operator has retired, and of which this instance is no member (joining.md §8).</summary>
    public void Forget(ulong retired, ClusterSighting kept)
    {
        Clusters.Replace(retired, kept);
        foreach (var contact in View.Contacts.Where(c => c.Card?.Sighting?.Cluster == retired))
            contact.ForgetCard();
    }

    /// <summary>Takes over a member that has just opened its store.</summary>
    public void Attach(Member member) => Managed = new ManagedMember(this, member);

    /// <summary>Sets the time, before the turn reads its input.</summary>
    public void BeginTurn(Instant now) => _now = now.Micros;

    /// <exception cref="DiskException">The file `join` or the identity cannot be written.</exception>
    public void Poll(Instant now)
    {
        (_now, WallMillis) = now;
        if (_now < NextWake)
            return;
        NextWake = _now + (Managed is { IsIdle: true } ? InstanceView.AskMicros : PollMicros);
        _port.Poll(now);
        if (IsSuspended)
            return;
        if (Managed is null)
            Access.Update();
        if (Managed is { } managed)
        {
            managed.Poll(now);
            View.Ask(_port, managed.UrgencyOf, _now);
        }
        else if (IsStopping)
            View.Ask(_port, c => _notifiedOfStop.Add(c.Address) ? Urgency.Urgent : Urgency.Background, _now);
        else if (Id.IsNone)
        {
            _candidate!.Poll(_now);
            if (Id.IsNone)
                View.Ask(_port, _candidate.UrgencyOf, _now);
        }
    }

    public void Dispose() => Directory.Dispose();

    public InstanceCard CreateCard()
    {
        var card = new InstanceCard(Settings.ClusterName, Directory.Directory, Settings.Address)
        {
            Kind = Kind,
            Zone = Settings.Zone,
            Acquaintances = View.Acquaintances,
            Clients = new(Access.Login),
            Sighting = Clusters.Sighting,
        };
        return Managed?.Describe(card) ?? (IsStopping ? DescribeStopping(card) : _candidate!.Describe(card));
    }

    /// <summary>A stopping candidate has a kind of its own, so that no leader of any release admits it.</summary>
    private static InstanceCard DescribeStopping(InstanceCard card)
    {
        var kind = new InstanceKind("stopping");
        Mutants.Swap(Mutant.StoppingCandidateAdmitted, ref kind, card.Kind);
        return card with { IsDeparting = true, Kind = kind };
    }

    /// <summary>An outdated instance gets a kind that it does not fit, because every release then stays unready and shows both kinds.</summary>
    InstanceCard ICardHandler.CreateCard(string receiver) =>
        View.Find(receiver)?.Card is { } theirs && Managed?.ValidateRelease(theirs) is not null
            ? CreateCard() with
            {
                Kind = new($"{Kind} with the rules of {Releases.Describe(Managed.RulesInUse)}"),
            }
            : CreateCard();

    void ICardHandler.OnCard(string address, InstanceCard card) => View.OnCard(address, card, Directory.Directory, _now);

    InstanceCard ICardHandler.OnCall(InstanceCard card)
    {
        _candidate?.OnCall(card);
        return Managed?.Namesakes.Dismiss(card) ?? ((ICardHandler)this).CreateCard(card.Address);
    }

    void ICardHandler.OnFailure(string address, CloseReason reason) => View.OnFailure(address, reason, _now);
}
