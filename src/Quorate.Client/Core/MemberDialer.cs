namespace Quorate.Client.Core;

/// <summary>Connects to the members in turn. After a whole round of failed attempts it backs off, twice as long after each round.</summary>
internal sealed class MemberDialer
{
    /// <summary>The fractional parts of the square roots of 5, 2, 3, 13, 7 and 11, in units of 2^-64. Their multiples fill the range evenly.</summary>
    private static readonly ulong[] s_multipliers =
    [
        0x3C6EF372FE94F82B,
        0x6A09E667F3BCC908,
        0xBB67AE8584CAA73B,
        0x9B05688C2B3E6C1F,
        0xA54FF53A5F1D36F1,
        0x510E527FADE682D1,
    ];

    private readonly INetwork _network;
    private readonly ServerList? _root;
    private readonly Func<string[]>? _findServers;
    private readonly ClusterIdentity _identity;
    private readonly ReplicaRoute _replicas;
    private Prng _prng;
    private bool _redials;
    private int _losses;

    /// <summary>The working member that the session has left for its own one, until it is served again or has tried to go back.</summary>
    private string? _left;

    public MemberDialer(INetwork network, ClientSettings settings)
    {
        _network = network;
        _root = settings.Root;
        _findServers = settings.FindServers;
        _identity = settings.Identity;
        Own = settings.Own is { } own ? new(own, settings) : null;
        _prng = new Prng(settings.Seed);
        Servers = new ServerList(settings.Servers, (int)_prng.Below(settings.Servers.Count)) { RankSeed = settings.Seed };
        _replicas = new ReplicaRoute((_root ?? Servers).RankSeed);
    }

    public ServerList Servers { get; }

    public OwnMemberRoute? Own { get; }

    /// <summary>Gets whether the session is on its way from a working member to its own one.</summary>
    public bool IsMoving => _left is not null;

    /// <summary>Gets the network if the sessions of this client share their connections, or null.</summary>
    public SharedConnections? Shared => _network as SharedConnections;

    /// <summary>Gets the address of the current connection, or of the last attempt.</summary>
    public string Server => Servers.Current;

    /// <summary>Gets or sets the number of connections that have failed since a member last answered a request.</summary>
    public int Failures { get; set; }

    /// <summary>Gets the factor for an attempt's timeout. It grows with each failed round, or no attempt at a slow cluster could succeed.</summary>
    public int TimeoutFactor => Math.Min(1 + Failures / Servers.Count, 6);

    /// <summary>Gets the monotonic time, in microseconds, at which the next attempt is due.</summary>
    public long DialAt { get; private set; }

    /// <summary>Gets or sets the longest <see cref="Pause"/>, as the last member has advised.</summary>
    public long IdlePauseMicros { get; set; }

    /// <summary>Gets whether the next attempt waits only because the client is idle.</summary>
    public bool IsPausing { get; private set; }

    /// <summary>Adds the addresses that the root partition's client, or else an embedded instance, has learned.</summary>
    public void AddKnownAddresses()
    {
        if (_root is not null)
            Servers.Add(_root.All, isComplete: true);
        else if (_findServers is not null)
            Servers.Add(_findServers());
    }

    /// <summary>Records a refused handshake, and the comma-separated replicas to which the member has referred the client.</summary>
    public void OnRefused(string replicas)
    {
        if (replicas.Length > 0 && Servers.Learn(replicas, Server) is { Count: > 0 } usable)
            _replicas.Learn(usable);
        _replicas.OnAnswered(Server);
    }

    /// <summary>Records the replicas that the serving member has reported. They are not needed if every member is one.</summary>
    public void OnServed(IReadOnlyList<string> replicas)
    {
        if (_replicas.Count > 0 || replicas.Count < _identity.MemberCount)
            _replicas.Learn(replicas);
        _replicas.OnServed(Server);
    }

    /// <summary>
    /// Connects to the next address. An address that no member has reported may be that of a load balancer. Every second round of failed
    /// attempts dials such an address again, because the member that it is connected to may never serve this partition. Sessions that share
    /// connections begin at the root's member, so that their requests and responses also share packets.
    /// </summary>
    public Connection Dial(IConnectionOwner owner)
    {
        if (Server.Length == 0 && Shared is not null && _root is not null)
            Servers.ContinueAt(_root.Current);
        Servers.Current = NextServer();
        _redials = IsPausing = false;
        return Shared is not { } shared
            ? _network.Connect(Server, owner)
            : shared.Connect(Server, owner, dialsAgain: Failures / Servers.Count % 2 == 1 && !_identity.IsReported(Server));
    }

    private string NextServer()
    {
        if (!_redials && Own?.TryDial() == true)
        {
            Servers.ContinueAt(Own.Address);
            return Servers.Next();
        }
        string? left = _left;
        _left = null;
        return left ?? (_redials ? null : _replicas.Next(Servers.Count)) ?? Servers.Next();
    }

    /// <summary>Sends the next attempt to the local member at once. If it fails, the one after it returns to the current member.</summary>
    public void BeginMove(long now)
    {
        _left = Server;
        RetryImmediately(now);
    }

    public void EndMove() => _left = null;

    /// <summary>
    /// Chooses the order of the attempts after the next loss (partitions.md §3.4). Session ids are consecutive, so their multiples divide
    /// clients more evenly than random numbers. Each loss has another multiplier, or the clients that have moved together would stay together.
    /// </summary>
    public void OnAttached(long session) => Servers.NextOrder = (ulong)session * s_multipliers[_losses % s_multipliers.Length];

    /// <summary>Begins that order when the first member in a row fails. Sessions that share connections go where the root's goes.</summary>
    public void OnMemberFailed()
    {
        if (Failures > 0)
            return;
        var leading = Shared is null ? Servers : _root ?? Servers;
        _losses += Servers.NextOrder is null ? 0 : 1;
        Servers.LeaveCurrent(leading.NextOrder ?? _prng.Next());
        if (leading.Current != Server)
            Servers.ContinueAt(leading.Current);
    }

    /// <summary>Schedules the next attempt after a connection has ended, on purpose or by a failure.</summary>
    public void ScheduleRetry(long now, bool failed)
    {
        Own?.OnDisconnected(now);
        Failures = failed ? Failures + 1 : 0;
        int round = _replicas is { IsReachable: true, Count: > 0 } ? _replicas.Count + 1 : Servers.Count;
        long pause =
            Failures == 0 || Failures % round != 0 ? 0 : Math.Min(ClientLimits.MaxBackoffMicros, 25_000L << Math.Min(Failures / round, 10));
        DialAt = now + Jitter(pause);
    }

    /// <summary>Postpones an attempt that is due, so that the clients of a failed member do not all arrive during the election.</summary>
    public void Pause(long now)
    {
        IsPausing = IdlePauseMicros > 0 && DialAt <= now;
        if (IsPausing)
            DialAt = now + Jitter(IdlePauseMicros);
    }

    /// <summary>Makes the next attempt return to the current member, at once.</summary>
    public void Redial(long now)
    {
        Servers.ContinueAt(Server);
        _redials = true;
        RetryImmediately(now);
    }

    public void RetryImmediately(long now)
    {
        Failures = 0;
        DialAt = now;
    }

    /// <summary>Returns a random delay between half of <paramref name="pause"/> and all of it.</summary>
    public long Jitter(long pause) => pause / 2 + _prng.Below(pause / 2 + 1);
}
