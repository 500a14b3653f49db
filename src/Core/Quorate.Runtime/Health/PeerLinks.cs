using Quorate.Runtime.Joining;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime.Health;

/// <summary>
/// Exchanges with which members each member is linked in both directions (partitions.md §9.1). The frame also names the sender's cluster,
/// because a link may be older than its bootstrap (storage.md §6.6).
/// <code>
/// UInt64 the cluster, or 0; Sized the ids of the linked members; Bool whether it has a proof (sessions.md §6.2); Byte ConflictFindings
/// </code>
/// </summary>
internal sealed class PeerLinks(Member member, OtherClusters otherClusters, SessionMember? root)
{
    /// <summary>The minimum time between two reports in a large cluster, where many links change together.</summary>
    private const long LargeIntervalMicros = 250_000;

    /// <summary>How long the links of two members must be unchanged before a missing link between them is a warning.</summary>
    private const long SettleMicros = 3_000_000;

    private readonly (byte[]? Linked, long Since)[] _reports = new (byte[]?, long)[256];
    private readonly bool[] _hasProof = new bool[256];
    private ulong _sentCluster;
    private (bool HasProof, ConflictFindings Conflict) _sentState;
    private long _seenChanges;
    private long _next;
    private bool _isIncomplete;

    public long NextWake =>
        otherClusters.Findings != _sentState.Conflict ? 0
        : Mesh.LinkChanges == _seenChanges ? Instant.Never
        : _next;

    private Mesh Mesh => member.Mesh;

    private ReplicaId Self => member.Options.Self;

    /// <summary>Reports changes. It runs before the core, so that a new cluster id precedes the first frame of that cluster.</summary>
    public void Poll(Instant now)
    {
        var state = (now.Micros < member.Status.MayServeUntilMicros, otherClusters.Findings);
        bool isUrgent = Mesh.Identity.ClusterId != _sentCluster || state != _sentState;
        if (!isUrgent && now.Micros < NextWake)
            return;
        _seenChanges = Mesh.LinkChanges;
        _sentCluster = Mesh.Identity.ClusterId;
        _sentState = state;
        byte[] linked = FindLinked();
        if (!Record(Self, linked) && !isUrgent && !_isIncomplete)
            return;
        _isIncomplete = false;
        _next = now.Micros + (linked.Length > Limits.MaxVoters ? LargeIntervalMicros : 0);
        foreach (var (peer, _, _) in member.Linked.ActiveLinks)
            Send(peer, linked);
    }

    /// <summary>Sends the first frame on a new link.</summary>
    public void OnLinkUp(ReplicaId peer) => Send(peer, _reports[Self.Value].Linked ?? []);

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        ulong cluster = r.UInt64();
        var linked = r.Sized();
        _hasProof[from.Value] = r.Bool();
        var conflict = (ConflictFindings)r.Byte();
        if (r.Failed || linked.Length > byte.MaxValue)
            return false;
        Record(from, linked.ToArray());
        otherClusters.OnReport(from, conflict);
        Mesh.OnJoined(from, cluster);
        return true;
    }

    /// <summary>Determines whether two members are linked in both directions. The links of an older release are assumed to work.</summary>
    public bool AreLinked(ReplicaId first, ReplicaId second) => Reports(first, second) && Reports(second, first);

    /// <summary>Determines whether a member is running: it has some link with this member, or another member reports one.</summary>
    public bool IsAlive(ReplicaId id) =>
        Mesh.IsUp(id)
        || Mesh.AdvertisedBy(id) is not null
        || member.KnownConfiguration.Members.Any(m => SendsReports(m.Id) && Reports(m.Id, id));

    /// <summary>Determines whether another member is reachable and may be in a quorum, because it does not report otherwise.</summary>
    public bool MayHaveQuorum(ReplicaId peer) => Mesh.IsUp(peer) && (_hasProof[peer.Value] || !SendsReports(peer));

    /// <summary>Determines whether two members need a link. Two learners do only if they may share a partition of a group.</summary>
    public bool NeedLink(ReplicaId first, ReplicaId second) =>
        root?.Groups is { Catalog.Groups.Count: > 0 } || MayVote(first) || MayVote(second);

    /// <summary>Lists the pairs of reachable members that need a link, but are not linked in both directions.</summary>
    public IEnumerable<(ReplicaId First, ReplicaId Second)> BrokenPairs()
    {
        ReplicaId[] reachable = [.. member.KnownConfiguration.Members.Select(static m => m.Id).Where(member.PeerView.IsLinked)];
        for (int i = 0; i < reachable.Length; i++)
        for (int j = i + 1; j < reachable.Length; j++)
            if (!AreLinked(reachable[i], reachable[j]) && NeedLink(reachable[i], reachable[j]))
                yield return (reachable[i], reachable[j]);
    }

    /// <summary>Describes the missing links that are not merely being established. Only those with a current report count.</summary>
    public IEnumerable<string> Warnings() =>
        BrokenPairs()
            .Where(pair => IsSettled(pair.First) && IsSettled(pair.Second))
            .Where(pair => pair.First == Self || pair.Second == Self || (Mesh.IsUpBothWays(pair.First) && Mesh.IsUpBothWays(pair.Second)))
            .Select(Describe);

    public static string Describe((ReplicaId First, ReplicaId Second) pair) =>
        $"members {pair.First.Value} and {pair.Second.Value} do not reach each other in both directions";

    private bool MayVote(ReplicaId id) => member.KnownConfiguration.Find(id) is { Voter: true } or { Returning: true };

    private bool IsSettled(ReplicaId id) => member.Now.Micros - _reports[id.Value].Since >= SettleMicros;

    private bool SendsReports(ReplicaId id) =>
        _reports[id.Value].Linked is not null && !member.Facts.Lacks(id, MemberFeatures.Of(Since.LinkReports));

    private bool Reports(ReplicaId reporter, ReplicaId other) =>
        reporter == Self
            ? Mesh.IsUpBothWays(other)
            : Mesh.IsUpBothWays(reporter) && (!SendsReports(reporter) || _reports[reporter.Value].Linked.AsSpan().Contains(other.Value));

    private byte[] FindLinked() =>
        [.. member.Linked.ActiveLinks.Where(link => Mesh.IsUpBothWays(link.Peer)).Select(static link => link.Peer.Value)];

    /// <summary>Stores a member's links, and returns whether they have changed.</summary>
    private bool Record(ReplicaId id, byte[] linked)
    {
        if (_reports[id.Value].Linked is { } known && linked.AsSpan().SequenceEqual(known))
            return false;
        _reports[id.Value] = (linked, member.Now.Micros);
        return true;
    }

    private void Send(ReplicaId peer, byte[] linked)
    {
        if (Mesh.Begin(peer, FrameKind.Links) is not { } w)
        {
            Resend();
            return;
        }
        w.UInt64(Mesh.Identity.ClusterId);
        w.Sized(linked);
        w.Bool(_sentState.HasProof);
        w.Byte((byte)_sentState.Conflict);
        Mesh.End(peer);
    }

    /// <summary>Repeats the report later, because a link is full.</summary>
    private void Resend()
    {
        _seenChanges = -1;
        _isIncomplete = true;
        _next = member.Now.Micros + LargeIntervalMicros;
    }
}
