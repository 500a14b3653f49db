using Quorate.Runtime.Frontends;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>
/// One replicated log at one member: its replica, the sessions of its clients, and their face. A member has the root, which is partition 0,
/// and those of its groups. Pumped; whoever owns it does what all partitions of a member share.
/// </summary>
internal sealed partial class Partition(int number, SessionHost sessions, IFace face, Membership.Membership membership, PeerRuns linked)
{
    /// <summary>
    /// All partitions that a member leads have their time at the lines of one grid, so that their heartbeats leave in one packet
    /// (partitions.md §2). 0: each has its own.
    /// </summary>
    public long GridMicros { get; init; }

    /// <summary>Its leader may leave every other line of the grid out while nobody has a session there.</summary>
    public bool MayRest { get; init; }

    /// <summary>So long a new leader does not rest.</summary>
    private const long SettleMicros = 1_000_000;

    private long _due, _wake, _pumpedAt;
    private bool _linksTold, _isCalled;

    public int Number => number;
    public SessionHost Sessions => sessions;
    public IFace Face => face;
    public PeerRuns Linked => linked;
    public Membership.Membership Membership => membership;

    /// <summary>Null before the root is formed.</summary>
    public ReplicaHost? Host { get; private set; }

    public Standing Standing => Host?.Standing ?? default;

    /// <param name="now">When.</param>
    /// <param name="host">Its replica.</param>
    /// <param name="seed">Of what the core does by chance.</param>
    /// <param name="formed">What stands at index 0.</param>
    public void Begin(Instant now, ReplicaHost host, ulong seed, ClusterConfiguration formed)
    {
        membership.Host = Host = host;
        host.Start(now, sessions.Self, seed, formed);
        _linksTold = linked.TellWhenBegun(now, host);
    }

    /// <summary>
    /// Before a client is read: who slept past its permission to serve hangs up first (sessions.md §6.2). True: something is to be sent at
    /// once.
    /// </summary>
    public bool BeginReading(Instant now)
    {
        if (Host is null) return false;
        bool speaks = sessions.BeginReading(now, Host.Standing);
        return Host.BeginTurn(now) || speaks;
    }

    /// <summary>After everything was read.</summary>
    public void BeginTurn(Instant now)
    {
        if (Host is not null) sessions.BeginTurn(now, Host.Standing);
    }

    /// <summary>Its directory is known to be no older copy.</summary>
    public void LetGo(Instant now)
    {
        if (Host is not { Held: true }) return;
        Host.Held = false;
        Host.BeginNow(now);
        _isCalled = true;
    }

    /// <summary>
    /// Something happened to it since its last turn: a link or a frame of another member, a client's request, a word or a question to its
    /// replica, or what the disk has done for that. The root and all others ask here alone whether they need a turn.
    /// </summary>
    private bool IsCalled => _isCalled || sessions.IsCalled || Host!.IsCalled;

    /// <summary>Something happened to it, or its time has come: a turn costs what the partitions cost that have something to do.</summary>
    /// <param name="now">When.</param>
    /// <param name="pauseMicros">
    /// So long it rests between two turns. Where many partitions are busy, each so has more to do at once: a batch costs much, and an entry
    /// in it little.
    /// </param>
    public bool IsDue(Instant now, long pauseMicros) =>
        now.Micros - _pumpedAt >= pauseMicros && (IsCalled || now.Micros >= _due);

    public long NextWake(long pauseMicros) => IsCalled ? _pumpedAt + pauseMicros : Math.Min(_wake, face.NextWake);

    /// <summary>Its face has something to do: its partition had a turn, or its own time has come.</summary>
    public bool FaceIsDue(Instant now) => _pumpedAt == now.Micros || face.NextWake <= now.Micros;

    public void Pump(Instant now)
    {
        _isCalled = sessions.IsCalled = false;
        _pumpedAt = now.Micros;
        _linksTold = _linksTold || linked.TellWhenBegun(now, Host!);
        Host!.Pump(now);
        Host.IsCalled = false;
        if (number != 0) FollowIncarnations(now);
        membership.Pump(now);
        long wanted = Math.Min(Host.NextWake, membership.NextWake);
        bool leads = Standing.Role == Role.Leader;
        if (number == 0) _due = _wake = leads ? NearLine(wanted, GridMicros) : wanted;
        else (_due, _wake) = OnGrid(now.Micros, wanted, GridMicros, leads, Rests(now));
        if (Host.Waits) _due = 0;
    }

    /// <summary>
    /// No client would be hung up for a proof that comes later (partitions.md §2). Three heartbeats still fit into an election time-out.
    /// </summary>
    private bool Rests(Instant now)
    {
        bool isUnused = sessions.Table.Sessions.Count == 0;
        Mutants.Swap(Mutant.RestsWithClients, ref isUnused, true);
        return MayRest && isUnused && IsSettled && now.Micros - sessions.LeadsSince > SettleMicros;
    }

    /// <summary>
    /// When the root has a turn that it wants at this time: at the line of the grid that follows within half of it, or at once.
    /// </summary>
    internal static long NearLine(long wanted, long grid)
    {
        if (grid == 0 || wanted == Instant.Never) return wanted;
        long line = (wanted + grid - 1) / grid * grid;
        return line - wanted <= grid / 2 ? line : wanted;
    }

    /// <summary>
    /// When a group's partition that wants a turn at this time has one, and when its member wakes for that at the latest: half a grid
    /// later, for until then it mostly was awake for something else.
    /// </summary>
    internal static (long Due, long Wake) OnGrid(long now, long wanted, long grid, bool leads, bool rests = false)
    {
        // Who follows and wants it soon stands for election: on a grid all would stand at once, and nobody win.
        if (wanted <= now || wanted == Instant.Never || (!leads && wanted - now < grid / 2)) return (wanted, wanted);
        long step = rests ? 2 * grid : grid, line = (wanted + step - 1) / step * step;
        return (line, line + grid / 2);
    }

    /// <summary>A peer has taken this partition back. From now on it counts as a peer that reconnected with a new directory.</summary>
    public void OnIncarnation(Instant now, ReplicaId peer, uint incarnation)
    {
        linked.SetIncarnation(peer, incarnation);
        if (linked.RunOf(peer) is not { } run) return;
        OnLinkDown(now, peer);
        Link(now, peer, linked.DirectoryOf(peer), run);
    }

    /// <summary>Without this, a leader would take a silent replica that its member took back for one whose disk was replaced.</summary>
    private void FollowIncarnations(Instant now)
    {
        foreach (var m in sessions.Configuration.Members)
            if (linked.IncarnationIn(m) is var named && named > linked.IncarnationOf(m.Id)) OnIncarnation(now, m.Id, named);
    }

    public void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run) =>
        Link(now, peer, linked.NameOf(directory, run) + linked.IncarnationOf(peer), run);

    private void Link(Instant now, ReplicaId peer, ulong directory, ulong run)
    {
        _isCalled = true;
        membership.OnLinkUp(peer, directory);
        Host?.OnLinkUp(now, peer, directory, run);
        LinkChanged(now, peer);
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        _isCalled = true;
        membership.OnLinkDown(peer);
        Host?.OnLinkDown(now, peer);
        LinkChanged(now, peer);
    }

    /// <summary>The sender as this partition counts it: with its directory at this storage level.</summary>
    public Sender Named(in Sender sender) => linked.Named(sender);

    /// <summary>False when it cannot be read.</summary>
    public bool OnFrame(Instant now, in Sender sender, FrameKind kind, ReadOnlySpan<byte> body)
    {
        if (Host is null) return true;
        bool isRead = true;
        var from = Named(sender);
        if (kind == FrameKind.Protocol) isRead = Host.OnFrame(now, from, body);
        else if (kind == FrameKind.Session)
        {
            sessions.NoteStanding(Host.Standing);
            isRead = sessions.OnFrame(from, body);
            Host.TellAnswered(now);
        }
        _isCalled = _isCalled || !IsSettled;
        return isRead;
    }

    /// <summary>
    /// It leads, and nothing waits: to such a partition most frames say that its heartbeat was heard, for which it needs no turn.
    /// </summary>
    private bool IsSettled => sessions.IsSettled && Host is { Standing.Role: Role.Leader, Waits: false };

    /// <summary>
    /// What was reported to the leader may be lost with the link: the core hears of it before the next frame of the same turn makes an
    /// acknowledgement that claims it (sessions.md §6.1, decision 0005).
    /// </summary>
    private void LinkChanged(Instant now, ReplicaId peer)
    {
        if (Host is null) return;
        sessions.OnLink(peer);
        if (peer == Host.Standing.Leader) Host.Tell(now, new Answered(0));
    }
}
