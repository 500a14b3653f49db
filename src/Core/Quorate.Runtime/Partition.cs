using Quorate.Runtime.Frontends;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime;

/// <summary>
/// One replicated log at one member, with its replica, its client sessions and their frontend. A member holds the root, which is partition
/// 0, and partitions of groups. The owner polls each partition and does the work that they share.
/// </summary>
internal sealed partial class Partition(
    int number,
    SessionHost sessions,
    IFrontend frontend,
    Membership.Membership membership,
    PeerRuns linked
)
{
    /// <summary>
    /// Gets the interval to which the timers of all led partitions are aligned, so that their heartbeats share one packet (partitions.md
    /// §2). Zero disables the alignment.
    /// </summary>
    public long GridMicros { get; init; }

    /// <summary>Gets a value indicating whether the leader may skip every second heartbeat while no session has written.</summary>
    public bool MayIdle { get; init; }

    /// <summary>How long a new leader keeps the full heartbeat rate.</summary>
    private const long SettleMicros = 1_000_000;

    private long _due;
    private long _wake;
    private long _polledAt;
    private bool _linksNotified;
    private bool _needsPoll;
    private CommitTimer? _commits;

    public int Number => number;
    public SessionHost Sessions => sessions;
    public IFrontend Frontend => frontend;
    public PeerRuns Linked => linked;
    public Membership.Membership Membership => membership;

    /// <summary>Gets the replica, or null before bootstrap.</summary>
    public ReplicaHost? Host { get; private set; }

    /// <summary>Gets or sets the verifier of the replica's history, which exists once the replica has started.</summary>
    public History.HistoryVerifier? History { get; set; }

    public ReplicaStatus Status => Host?.Status ?? default;

    /// <inheritdoc cref="IMeasuredState.DataBytes"/>
    public long DataBytes => (sessions.Machine as IMeasuredState)?.DataBytes ?? 0;

    /// <summary>Starts the replica.</summary>
    /// <param name="formed">The configuration at index 0.</param>
    public void Begin(Instant now, ReplicaHost host, ulong seed, ClusterConfiguration formed)
    {
        membership.Host = Host = host;
        _commits = new CommitTimer(host.Store.Journal.Partition(number).Map);
        host.Start(now, sessions.Self, seed, formed);
        _linksNotified = linked.TryNotifyLinks(now, host);
    }

    /// <summary>
    /// Disconnects the clients if the permission to serve has expired, before any request is read (sessions.md §6.2). Returns true if
    /// output must be sent immediately.
    /// </summary>
    public bool BeginReading(Instant now)
    {
        if (Host is null)
            return false;
        bool mustFlush = sessions.BeginReading(now, Host.Status);
        return Host.BeginTurn(now) || mustFlush;
    }

    /// <summary>Runs after all input of the turn has been read.</summary>
    public void BeginTurn(Instant now)
    {
        if (Host is not null)
            sessions.BeginTurn(now, Host.Status);
    }

    /// <summary>Starts the core, because the data directory is known not to be stale.</summary>
    public void Release(Instant now)
    {
        if (Host is not { Held: true })
            return;
        Host.Release(now);
        _needsPoll = true;
    }

    /// <summary>
    /// Gets a value indicating whether a link event, frame, client request, host message or disk completion has occurred since the last
    /// turn. This is the only place that decides it, for the root and for all other partitions.
    /// </summary>
    private bool NeedsPoll => _needsPoll || sessions.HasNewRequests || Host!.NeedsPoll;

    /// <summary>
    /// Gets a value indicating whether turns may skip the partition until its <see cref="Deadlines"/>. Whatever makes this false outside
    /// the partition's own turn must raise its signal.
    /// </summary>
    public bool OnlyWaits =>
        !NeedsPoll
        && Failure is null
        && Host is { IsWriting: false, Held: false }
        && sessions.WindowBytes == 0
        && frontend.NextWake == Instant.Never
        && sessions.Machine is not IPreparingMachine { HasPrepared: true };

    /// <summary>Gets the time from which a turn polls the partition, and the time at which the member must wake for it.</summary>
    public (long Due, long Wake) Deadlines => (_due, _wake);

    /// <summary>Gets or sets the memory use, or <see langword="null"/> if the state may have changed since it was measured.</summary>
    public MemoryUse? Measured { get; set; }

    /// <summary>Determines whether the partition has work or a deadline.</summary>
    /// <param name="pauseMicros">The minimum time between two turns. With many busy partitions, it makes batches larger and so cheaper per
    /// entry.</param>
    public bool IsDue(Instant now, long pauseMicros) => now.Micros - _polledAt >= pauseMicros && (NeedsPoll || now.Micros >= _due);

    public long NextWake(long pauseMicros) => NeedsPoll ? _polledAt + pauseMicros : Math.Min(_wake, frontend.NextWake);

    /// <summary>Determines whether the frontend must be polled, because the partition had a turn or a frontend deadline is due.</summary>
    public bool FrontendIsDue(Instant now) => _polledAt == now.Micros || frontend.NextWake <= now.Micros;

    public void Poll(Instant now)
    {
        _needsPoll = sessions.HasNewRequests = false;
        _polledAt = now.Micros;
        _linksNotified = _linksNotified || linked.TryNotifyLinks(now, Host!);
        var applied = sessions.AppliedIndex;
        var hadWork = Host!.IsReshaping;
        Host.Poll(now);
        Host.NeedsPoll = false;
        if (hadWork || Host.IsReshaping || applied != sessions.AppliedIndex)
            Measured = null;
        _commits!.Observe(now, Status.Leader == sessions.Self, Status.Commit);
        if (number != 0)
            FollowIncarnations(now);
        membership.Poll(now);
        long wanted = Math.Min(Host.NextWake, membership.NextWake);
        bool leads = Status.Role == Role.Leader;
        // The sweep of TTL nodes is not aligned, because its configured interval may be shorter than a heartbeat.
        if (number == 0)
            _due = _wake = leads && wanted > now.Micros ? Math.Min(AlignRootToGrid(wanted, GridMicros), sessions.NextSweepWake) : wanted;
        else
            (_due, _wake) = AlignToGrid(now.Micros, wanted, GridMicros, leads, IsIdle(now));
        if (Host.HasPendingWork)
            _due = 0;
    }

    /// <summary>
    /// Determines whether heartbeats may be skipped (partitions.md §2). Three of them still fit into an election timeout.
    /// </summary>
    private bool IsIdle(Instant now)
    {
        bool isUnused = sessions.Table.HasOnlyFewReaders;
        Mutants.Swap(Mutant.RestsWithClients, ref isUnused, true);
        return MayIdle && isUnused && IsSettled && now.Micros - sessions.LeaderSince > SettleMicros;
    }

    /// <summary>Rounds a deadline of the root up to the next grid line, if that is at most half an interval away.</summary>
    internal static long AlignRootToGrid(long wanted, long grid)
    {
        if (grid == 0 || wanted == Instant.Never)
            return wanted;
        long line = (wanted + grid - 1) / grid * grid;
        return line - wanted <= grid / 2 ? line : wanted;
    }

    /// <summary>
    /// Aligns a deadline of a group's partition to the grid. The member wakes half an interval later at the latest, because it usually
    /// wakes earlier for other work.
    /// </summary>
    internal static (long Due, long Wake) AlignToGrid(long now, long wanted, long grid, bool leads, bool rests = false)
    {
        // A follower's near deadline is its election timeout. Aligning it would make all followers campaign at once and split the vote.
        if (wanted <= now || wanted == Instant.Never || (!leads && wanted - now < grid / 2))
            return (wanted, wanted);
        long step = rests ? 2 * grid : grid;
        long line = (wanted + step - 1) / step * step;
        return (line, line + grid / 2);
    }

    /// <summary>A peer has taken this partition back. From now on it counts as a peer that reconnected with a new directory.</summary>
    public void OnIncarnation(Instant now, ReplicaId peer, uint incarnation)
    {
        linked.SetIncarnation(peer, incarnation);
        if (linked.RunOf(peer) is not { } run)
            return;
        OnLinkDown(now, peer);
        Link(now, peer, linked.DirectoryOf(peer), run);
    }

    /// <summary>Adopts the incarnations in the configuration. Otherwise a leader would mistake a returned replica for a new disk.</summary>
    private void FollowIncarnations(Instant now)
    {
        foreach (var m in sessions.Configuration.Members)
        {
            var named = linked.IncarnationIn(m);
            if (named > linked.IncarnationOf(m.Id))
                OnIncarnation(now, m.Id, named);
        }
    }

    public void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run) =>
        Link(now, peer, linked.NameOf(directory, run) + linked.IncarnationOf(peer), run);

    private void Link(Instant now, ReplicaId peer, ulong directory, ulong run)
    {
        _needsPoll = true;
        membership.OnLinkUp(peer, directory);
        Host?.OnLinkUp(now, peer, directory, run);
        LinkChanged(now, peer);
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        _needsPoll = true;
        membership.OnLinkDown(peer);
        Host?.OnLinkDown(now, peer);
        LinkChanged(now, peer);
    }

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(Instant now, in Sender sender, FrameKind kind, ReadOnlySpan<byte> body)
    {
        if (Host is null || History?.Ignores(sender.Id) == true)
            return true;
        bool isRead = true;
        var from = linked.Named(sender);
        if (kind == FrameKind.Protocol)
            isRead = Host.OnFrame(now, from, body);
        else if (kind == FrameKind.Session)
        {
            sessions.OnStatus(Host.Status);
            isRead = sessions.OnFrame(from, body);
            Host.NotifyAnswered(now);
        }
        _needsPoll = _needsPoll || !IsSettled;
        return isRead;
    }

    /// <summary>Gets whether this is an idle leader. Most frames then only acknowledge a heartbeat and need no turn.</summary>
    private bool IsSettled => sessions.IsIdleLeader && Host is { Status.Role: Role.Leader, HasPendingWork: false };

    /// <summary>
    /// Tells the core that reports to the leader may have been lost with the link, before another frame in this turn causes an
    /// acknowledgment that claims them (sessions.md §6.1, decision 0005).
    /// </summary>
    private void LinkChanged(Instant now, ReplicaId peer)
    {
        if (Host is null)
            return;
        sessions.OnLink(peer);
        if (peer == Host.Status.Leader)
            Host.Notify(now, new Answered(0));
    }
}
