using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Quorate.Custom;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Recorder;
using Quorate.Transport.Sockets;

namespace Quorate.Shell;

/// <summary>
/// A member with ZooKeeper's face in this process. Two of them in one process do not know of each other. Safe from any thread.
/// This part: what it can be asked. The other, .Opening: what it is made of.
/// </summary>
public sealed partial class QuorateMember : IServed
{
    private readonly MemberRunner _runner;

    private readonly Lazy<Task> _starting;
    private List<OwnKind> _own = [];
    private volatile bool _isStarted;

    public QuorateMember(QuorateOptions options, ILogger logger)
    {
        _runner = new MemberRunner(this, options, logger);
        _starting = new(TryStart);
    }

    /// <summary>Primitives that the application has written itself.</summary>
    internal IReadOnlyList<OwnKind> Own
    {
        get => _own;
        init => _own = [.. value];
    }

    /// <summary>Gets whether a host starts it. Code that waits for it before the host has started then starts it.</summary>
    internal bool IsHosted { get; init; }

    /// <summary>Gets the id of the cluster if this member serves it alone.</summary>
    internal ulong? SoleMemberOf =>
        IsServing && _runner.Member is { Sessions.Configuration.Members.Length: 1 } sole ? sole.ClusterId : null;

    /// <summary>
    /// Gets a task that completes when the member first serves clients. A member of AddQuorate is started if its host has not done so yet.
    /// </summary>
    public Task Serving => StartFailure ?? _runner.Serving;

    /// <summary>
    /// Gets a task that completes when the member serves and has caught up: no reachable member has data or a vote for it any more, in
    /// any group. In a rolling restart, wait for this task before you stop the next member.
    /// </summary>
    public Task Ready => StartFailure ?? _runner.Ready;

    private Task? StartFailure => IsHosted && _starting.Value.IsFaulted ? _starting.Value : null;

    /// <summary>Completes when the member has stopped; with what stopped it, or null when it was asked to.</summary>
    public Task<Exception?> Ended => _runner.Ended;

    public QuorateOptions Options => _runner.Options;

    /// <summary>
    /// HOST:PORT where operators may ask this member over HTTP, with the prefix under which an application has mapped it. The other members
    /// are told. Empty: nowhere.
    /// </summary>
    public string Http
    {
        get => _runner.Http;
        set => _runner.Http = value;
    }

    /// <summary>Its first line, its last one, and why it stops.</summary>
    internal LifeLog Life => _runner.Life;

    /// <summary>HOST:PORT of the client port as bound.</summary>
    public string ZooKeeper => _runner.Member?.ClientAddress ?? "";

    /// <summary>The same of the port that speaks TLS; empty: there is none.</summary>
    public string SecureClients => _runner.Member?.SecureClientAddress ?? "";

    /// <summary>By which this process is let in at its own client port, where only users are.</summary>
    internal string? OwnPassword => _users?.Password;

    internal MemberFigures Figures => _runner.Figures as MemberFigures ?? MemberFigures.Nothing;

    /// <summary>The main loop has turned within so long: it is alive (a watcher asks it to every second).</summary>
    public bool IsLive => _runner.IsLive;

    /// <summary>In a quorum, and caught up, and new clients can connect.</summary>
    public bool IsServing => _runner.IsServing && Figures.TakesClients;

    /// <summary>Gets a value indicating whether <see cref="IsServing"/> holds and the member has caught up since it started.</summary>
    public bool IsReady => IsServing && Figures.CaughtUp;

    /// <summary>Who leads; 0 when that is not known here.</summary>
    public int Leader => Figures.Leader;

    /// <summary>
    /// Opens everything and begins. Throws <see cref="QuorateConfigurationException"/> with one clear line; then nothing is left open.
    /// </summary>
    public void Start()
    {
        if (Options.Check() is { } wrong) throw new QuorateConfigurationException(wrong);
        if (!GroupProtocol.Names.Contains(Options.Protocol)) throw new QuorateConfigurationException(
            $"protocol: {Options.Protocol} is no protocol of a member with ZooKeeper's face; " +
            $"`quorate serve --protocol {Options.Protocol}` runs its own");
        if (Options.IsRingAlone) throw new QuorateConfigurationException(
            $"totem: '{Options.Totem}' has no tree: {nameof(RingGroup)} runs it, and so does `quorate serve`");
        _place = OpenPlace();
        var members = Members;
        MemberRunner.Refuse("zookeeper", Options.ZooKeeper);
        string? peer = _runner.PeerOf(members);
        if (Options.SecureAddress() is { } secure) MemberRunner.Refuse("secureClientPort", secure.ToString());
        try
        {
            _runner.Start(members.Count, peer, hasClientPort: true);
            _isStarted = true;
        }
        catch
        {
            _audit?.EndAsync().GetAwaiter().GetResult();
            throw;
        }
    }

    /// <summary>Adds a primitive of your own before <see cref="Start"/>. All members need it, because any of them may lead.</summary>
    [Experimental("QUORATE001")]
    public void AddPrimitive<TRequest, TAnswer>(string kind, CustomPrimitive<TRequest, TAnswer> primitive)
    {
        if (_isStarted) throw new InvalidOperationException($"Cannot add the primitive \"{kind}\": the member has been started.");
        _own.Add(OwnKind.Of(kind, primitive));
    }

    /// <summary>Starts the member unless it has been started, and throws if that has failed.</summary>
    internal void StartOnce() => _starting.Value.GetAwaiter().GetResult();

    private Task TryStart()
    {
        try
        {
            if (!_isStarted) Start();
            return Task.CompletedTask;
        }
        catch (Exception failed)
        {
            return Task.FromException(failed);
        }
    }

    /// <summary>Asks the member something; the answer is made inside a turn of the main loop.</summary>
    internal Task<T> AskAsync<T>(Func<Member, T> question, CancellationToken cancellationToken = default) =>
        _runner.AskAsync<T>((member, answer) => answer(question(member)), cancellationToken);

    /// <summary>The member's own view.</summary>
    public async Task<MemberStatus> StatusAsync(CancellationToken cancellationToken = default)
    {
        var (status, configuration) = await AskAsync(member => (Describe(member), member.Formed ? member.Sessions.Configuration : null),
            cancellationToken).ConfigureAwait(false);
        return configuration is null ? status : MemberViews.WithQuorum(status, configuration);
    }

    /// <summary>Adds a learner at HOST:PORT of its mesh; it votes after <see cref="PromoteAsync"/>.</summary>
    public Task AddAsync(byte id, string address, CancellationToken cancellationToken = default) =>
        ChangeAsync(MembershipChange.Add, id, address, cancellationToken);

    public Task RemoveAsync(byte id, CancellationToken cancellationToken = default) =>
        ChangeAsync(MembershipChange.Remove, id, "", cancellationToken);

    /// <summary>Cancels the drain that <see cref="RemoveAsync"/> started for a member that holds replicas of groups.</summary>
    public Task KeepAsync(byte id, CancellationToken cancellationToken = default) =>
        ChangeAsync(MembershipChange.Keep, id, "", cancellationToken);

    /// <summary>Gives a learner that has caught up its vote.</summary>
    public Task PromoteAsync(byte id, CancellationToken cancellationToken = default) =>
        ChangeAsync(MembershipChange.Promote, id, "", cancellationToken);

    /// <summary>
    /// Gives exactly these members a vote, in one step; whoever else had one stays as a learner. ZAB alone changes more than one voter at
    /// once.
    /// </summary>
    public Task SetVotersAsync(IReadOnlyList<byte> ids, CancellationToken cancellationToken = default) =>
        AuditLog.AroundAsync(_audit, "member voters", string.Join(',', ids), ChangeAsync((member, answer) =>
        {
            _recording?.Ask(RecordAsk.Voters, [.. ids.Select(static id => (long)id)]);
            member.Membership.SetVoters([.. ids.Select(static id => new ReplicaId(id))], answer);
        }, cancellationToken));

    /// <summary>
    /// This member's approval of a change of the voters, in a group whose members have keys: f + 1 of them have to say the same (pbft.md
    /// §17 H7). <paramref name="line"/> is the new member's line as `quorate keys new` prints it, in the place of whoever has its id; null:
    /// the group without <paramref name="without"/>. Returns what came of it.
    /// </summary>
    public async Task<string> ApproveAsync(string? line, byte without = 0, CancellationToken cancellationToken = default)
    {
        ConfiguredMember? with = null;
        if (line is not null && KeysFile.ReadLine(line, out with) is { } wrong) throw new QuorateException(wrong);
        var (counts, said) = await _runner.AskAsync<(bool, string)>((member, answer) =>
            member.Approve(with, new ReplicaId(without), (counts, said) => answer((counts, said))), cancellationToken)
            .ConfigureAwait(false);
        return counts ? said : throw new QuorateException(said);
    }

    /// <summary>The keys file for a member that joins now, as this one knows the group.</summary>
    public async Task<string> KeysAsync(CancellationToken cancellationToken = default) =>
        await AskAsync(static member => member.DescribeGroup(), cancellationToken).ConfigureAwait(false) is { } group
            ? KeysFile.Write(group) : throw new QuorateException("the members of this group have no keys");

    /// <summary>Hands leadership to a member, or to the best one when none is named (0).</summary>
    public Task TransferAsync(byte to, CancellationToken cancellationToken = default) => DoAsync((member, answer) =>
    {
        if (member.Standing.OrdersRequests) answer($"nobody leads with the protocol {Options.Protocol}: there is nothing to hand over");
        else if (NoLeader(member) is { } nobody) answer(nobody);
        else if (member.Host is null || member.Standing.Role != Kernel.Role.Leader) answer("this member does not lead");
        else
        {
            _recording?.Ask(RecordAsk.Transfer, [to]);
            member.Host.Ask(ProposalKind.Transfer, null, new ReplicaId(to),
                (kind, reason) => answer(ChangeOutcome.WhyNotDone(kind, reason)));
        }
    }, cancellationToken);

    /// <summary>
    /// Accepts that these damaged entries of this very member are lost, and with them everything of its log above the lowest (storage.md
    /// §2.4).
    /// </summary>
    public Task AcceptLossAsync(long[] indexes, CancellationToken cancellationToken = default) => DoAsync((member, answer) =>
    {
        if (member.Host is null)
        {
            answer("nothing is damaged at this member");
            return;
        }
        var now = BootClock.Now();
        _recording?.Ask(RecordAsk.AcceptLoss, [now.Micros, now.WallMillis, .. indexes]);
        member.Host.AcceptLoss(now, indexes, (kind, reason) => answer(ChangeOutcome.WhyNotDone(kind, reason)));
    }, cancellationToken);

    /// <summary>Hands leadership over, flushes, ends. Safe to call again.</summary>
    public async Task StopAsync()
    {
        await _runner.StopAsync().ConfigureAwait(false);
        if (_audit is not null) await _audit.EndAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await _runner.DisposeAsync().ConfigureAwait(false);
    }

    private Task ChangeAsync(MembershipChange change, byte id, string address, CancellationToken cancellationToken) =>
        AuditLog.AroundAsync(_audit, "member " + change.ToString().ToLowerInvariant(), $"{id} {address}".TrimEnd(),
            ChangeAsync((member, answer) =>
            {
                var ask = change switch
                {
                    MembershipChange.Add => RecordAsk.Add,
                    MembershipChange.Remove => RecordAsk.Remove,
                    MembershipChange.Keep => RecordAsk.Keep,
                    _ => RecordAsk.Promote,
                };
                _recording?.Ask(ask, [id], address);
                member.Change(change, new ReplicaId(id), address, answer);
            }, cancellationToken));

    private Task ChangeAsync(Action<Member, Action<string?>> change, CancellationToken cancellationToken) => _place is null
        ? DoAsync((member, answer) =>
        {
            if (NoLeader(member) is { } nobody) answer(nobody);
            else change(member, answer);
        }, cancellationToken)
        : Task.FromException(new QuorateException(
            "no single member changes a group in which some may lie: see `quorate members approve`"));

    /// <summary>Has the member do something. The answer is null when it is done, or why it was not, which is thrown.</summary>
    private async Task DoAsync(Action<Member, Action<string?>> ask, CancellationToken cancellationToken)
    {
        if (await _runner.AskAsync(ask, cancellationToken).ConfigureAwait(false) is { } wrong) throw new QuorateException(wrong);
    }

    /// <summary>ZooKeeper's `mntr` and `srvr` count the root twice; monitors compare these figures, so all of them do here.</summary>
    internal const int RootTwice = 1;

    private MemberStatus Describe(Member member)
    {
        var (sessions, standing, identity, formed) = (member.Sessions, member.Standing, member.Store.Identity, member.Formed);
        var health = ClusterHealth.Of(member);
        return new MemberStatus
        {
            Id = Options.Id, Protocol = Options.Protocol, Words = WordsOf(member), Role = MemberViews.RoleOf(member),
            Serving = formed && sessions.Serving, Term = standing.Term, Leader = standing.Leader.Value, Commit = standing.Commit,
            Applied = sessions.AppliedIndex, Zxid = "0x" + sessions.LastZxid.ToString("x", CultureInfo.InvariantCulture),
            Sessions = sessions.SessionCount, Connections = _faces!.ConnectionCount, Watches = _faces.WatchCount,
            Nodes = _tree!.NodeCount + RootTwice, DataBytes = _tree.DataBytes,
            Storage = Options.Storage, LowSpace = formed && sessions.LowSpace, WritesRefused = formed && !sessions.HasRoom,
            Damaged = standing.Marked, DamagedHighest = standing.MarkedHighest,
            Cluster = identity.ClusterId.ToString("x16", CultureInfo.InvariantCulture),
            Directory = identity.Directory.ToString("x16", CultureInfo.InvariantCulture), Run = identity.Starts,
            ZooKeeper = member.ClientAddress, Peer = member.PeerAddress, UptimeSeconds = _runner.UptimeSeconds,
            Version = QuorateVersion.Text, Time = MemberViews.TimeOf(_clock.Now.WallMillis), Members = MemberViews.Of(member, Http),
            Groups = GroupViews.Of(member, health), WaitingFor = member.Health.Readiness.WaitingFor,
            ClusterMayFail = health.MayFail, SafeToStop = health.IsSafeToStop, WhyNotSafeToStop = health.WhyNeeded,
            MemoryWarnings = [.. member.Memory.Warnings()],
            WithoutVote = [.. health.WithoutVote.Select(static id => (int)id.Value)],
        };
    }

    private static ProtocolWord[] WordsOf(Member member)
    {
        if (member.Host is not { Begun: true } host) return [];
        var words = new CoreWords();
        host.Tell(words);
        return [.. words.Words.Select(w => new ProtocolWord(w.Name, w.Text ?? w.Value.ToString(CultureInfo.InvariantCulture)))];
    }

    /// <summary>
    /// Why nothing can be changed while nobody leads: who is missing, and where it was looked for. Null when somebody does, or the protocol
    /// has no leader.
    /// </summary>
    private static string? NoLeader(Member member)
    {
        if (!member.Formed) return "no cluster is formed yet";
        if (member.Standing.OrdersRequests || !member.Standing.Leader.IsNone) return null;
        var (present, self) = (member.Sessions.Configuration, member.Options.Self);
        if (present.Find(self) is null) return "this member is not in the cluster, or not any more: ask another one";
        string[] missing =
            [.. present.Members.Where(m => m.Id != self && !member.Mesh.IsUp(m.Id)).Select(m => member.Mesh.Describe(m.Id))];
        string away = missing.Length == 0 ? "" : $"; not there: {string.Join(", ", missing)}";
        return $"nobody leads: {Attendance.Of(present, self, member.Mesh)}{away}";
    }
}
