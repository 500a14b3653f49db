using System.Globalization;
using Microsoft.Extensions.Logging;
using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Storage;

namespace Quorate.Shell;

/// <summary>
/// The base class for members without a client port: <see cref="RegisterGroup"/> and <see cref="RingGroup"/>. This type is thread-safe.
/// </summary>
/// <typeparam name="TMember">The implementation of this kind of member.</typeparam>
public abstract class PumpedGroup<TMember> : IServed, IRunnable, IMetricsSource
    where TMember : class
{
#if DEBUG
    private const bool IsDebugBuild = true;
#else
    private const bool IsDebugBuild = false;
#endif

    private readonly MemberRunner _runner;

    private protected PumpedGroup(QuorateOptions options, ILogger logger, TMember kind)
    {
        Kind = kind;
        _runner = new MemberRunner(this, options, logger);
    }

    /// <inheritdoc/>
    public Task Serving => _runner.Serving;

    /// <inheritdoc/>
    public Task<Exception?> Ended => _runner.Ended;

    /// <summary>Gets the member's options.</summary>
    public QuorateOptions Options => _runner.Options;

    /// <inheritdoc/>
    public string Http
    {
        get => _runner.Http;
        set => _runner.Http = value;
    }

    /// <summary>Gets <c>none</c>, because this kind of member has no client port.</summary>
    public string ZooKeeper => "none";

    /// <inheritdoc/>
    public bool IsLive => _runner.IsLive;

    /// <inheritdoc/>
    public bool IsServing => _runner.IsServing;

    bool IServed.IsReady => IsServing && Published is { CaughtUp: true };

    MemberRunner IRunnable.Runner => _runner;

    /// <summary>The kind-specific part of the member. Use it only on the event loop.</summary>
    private protected TMember Kind { get; }

    private protected LoopMetrics? Published => _runner.Metrics;

    private protected abstract GroupProtocol Protocol { get; }

    /// <inheritdoc/>
    public void Start()
    {
        if (Options.Check() is { } wrong)
            throw new QuorateConfigurationException(wrong);
        var members = Options.ParseMembers();
        _runner.Start(members.Count, _runner.PeerListenAddress(members), hasClientPort: false);
    }

    /// <inheritdoc/>
    public Task<MemberStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        _runner.QueryAsync<MemberStatus>((member, answer) => answer(Describe(member)), cancellationToken);

    /// <inheritdoc/>
    public Task StopAsync() => _runner.StopAsync();

    /// <summary>Stops the member and releases its resources.</summary>
    public async ValueTask DisposeAsync()
    {
        await _runner.DisposeAsync().ConfigureAwait(false);
        GC.SuppressFinalize(this);
    }

    MemberTurn IRunnable.Open()
    {
        var members = Options.ParseMembers();
        var self = new ReplicaId((byte)Options.Id);
        var common = new StorageOptions
        {
            DataDirectory = Path.GetFullPath(Options.Data),
            Self = self,
            SegmentBytes = _runner.SegmentBytes,
            Level = Enum.Parse<StorageLevel>(Options.Storage, ignoreCase: true),
        };
        var options = new MemberOptions
        {
            Self = self,
            Members = [.. members.Select(static m => (new ReplicaId(m.Id), m.Address))],
            PeerAddress = _runner.PeerListenAddress(members),
            Peers = _runner.Tls?.ForMembers(_runner.Network),
            HttpAddress = Http,
            FormWithQuorum = Options.FormWithQuorum,
            Protocol = Protocol,
            Storage = StorageOf(common),
            CheckInvariants = IsDebugBuild,
        };
        var member = new Member(options, _runner.Disk, _runner.Network, new SystemSeed(), _runner.EventLog, (IMemberKind)Kind);
        return new MemberTurn(member, _runner.Stop.Lifecycle, new TurnClock(), this, Describe);
    }

    LoopMetrics IMetricsSource.Collect(Instant now) => CollectMetrics(_runner.Member!);

    private protected abstract StorageOptions StorageOf(StorageOptions common);

    private protected abstract MemberStatus Describe(Member member);

    private protected abstract LoopMetrics CollectMetrics(Member member);

    /// <summary>Returns the status that register groups and rings have in common: no leader and no sessions.</summary>
    private protected MemberStatus StatusOf(Member member)
    {
        var identity = member.Store.Identity;
        return new MemberStatus
        {
            Id = Options.Id,
            Protocol = Options.Protocol,
            Role = "peer",
            Serving = member.Serving,
            Term = 0,
            Leader = 0,
            Commit = member.Status.Commit,
            Applied = 0,
            Zxid = "0x0",
            Sessions = 0,
            Connections = 0,
            Watches = 0,
            Nodes = 0,
            DataBytes = 0,
            Storage = Options.Storage,
            LowSpace = false,
            Cluster = Hex(identity.ClusterId),
            Directory = Hex(identity.Directory),
            Run = identity.Starts,
            ZooKeeper = ZooKeeper,
            Peer = member.PeerAddress,
            UptimeSeconds = _runner.UptimeSeconds,
            Version = QuorateVersion.Text,
            ClusterConflict = member.ClusterConflict,
            Warnings = [.. HealthProblem.Of(ProblemKind.Membership, member.MembershipWarnings())],
            Members = [],
        };
    }

    private static string Hex(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>As <see cref="MemberRunner.QueryAsync{T}(Action{Member, Action{T}}, TimeSpan, CancellationToken)"/>.</summary>
    private protected Task<(bool Answered, T? Answer)> QueryAsync<T>(
        Action<TMember, Action<T>> query,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) => _runner.QueryAsync<T>((_, answer) => query(Kind, answer), timeout, cancellationToken);

    /// <summary>Posts an action to the event loop without waiting. It is dropped if the member has stopped.</summary>
    private protected void Post(Action<TMember> action) => _runner.Post(_ => action(Kind), static _ => { });
}
