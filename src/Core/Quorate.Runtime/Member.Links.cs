using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>Dispatches the events and frames of the mesh.</summary>
internal sealed partial class Member : IMeshHandler
{
    private readonly Partition?[] _receiving = new Partition?[256]; // by sender: the partition whose snapshot is arriving

    public void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link)
    {
        Linked.Set(peer, directory, run);
        _formation?.Links.OnLinkUp(peer);
        _formation?.OtherClusters.OnLinkUp(peer);
        if (_directories is not null)
            Facts.OnLinkUp(peer, directory, run); // before the root, because its directory facts decide whether the rest is trusted
        EntryLimit?.OnFacts(); // they may have arrived before the link came up
        Progress?.OnLinkUp(peer);
        _formation?.Bootstrap.OnLinkUp(peer, directory);
        _kind.OnLinkUp(_now, peer, directory, run);
    }

    public void OnLinkDown(ReplicaId peer)
    {
        _formation?.Bootstrap.OnLinkDown(peer);
        _directories?.Peers.SaveProgress(peer);
        _memory?.OnReport(peer, Runtime.Memory.MemoryLevel.Normal, []);
        _changes?.OnLinkDown(peer);
        _kind.OnLinkDown(_now, peer);
    }

    public bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body)
    {
        if (_closing || _forcedStop is not null)
            return true;
        switch (kind)
        {
            case FrameKind.Formation when _formation is not null && !IsRemovalNotice(body):
                return OnBootstrapFrame(_formation, from, body);
            case FrameKind.Links when _formation is not null:
                return _formation.Links.OnFrame(from.Id, body);
            case FrameKind.Facts when _directories is not null:
                if (!Facts.OnFrame(from, body))
                    return false;
                _directories.Own.OnFacts(from);
                if (Facts.Of(from.Id) is not { } fact)
                    return true;
                Facts.AnnounceNeed(from.Id, PeerView.RunsOnOlderCopy(from.Id) ? _kind.DescribeNeedOf(from.Id) : null);
                _memory?.OnReport(from.Id, fact.Memory, fact.FullGroups);
                EntryLimit?.OnFacts();
                _kind.OnFacts(from.Id, fact);
                return true;
            case FrameKind.JournalProgress when _directories is not null:
                return _directories.Peers.OnProgress(from.Id, body);
            case FrameKind.Protocol or FrameKind.Session or FrameKind.Partition when _directories?.Peers.IsOlder(from.Id) == true:
                return true;
            default:
                return _kind.OnFrame(_now, from, kind, body);
        }
    }

    private bool OnBootstrapFrame(ClusterFormation formation, in Sender from, ReadOnlySpan<byte> body)
    {
        if (Formed)
        {
            // An emptied member must join the cluster that has replaced this one (storage.md §6.6).
            bool isReplaced = !Serving && formation.OtherClusters.HasSuccessor;
            Mutants.Swap(Mutant.OldClusterAdmitsEmptyMembers, ref isReplaced, false);
            bool mayLackRules = _kind is SessionMember && !Rules.HasAnnounced(from.Id, Rules.InUse); // release 0.1.0 has no facts
            Mutants.Swap(Mutant.OutdatedMemberAdmitted, ref mayLackRules, false);
            if (isReplaced || mayLackRules)
                return true;
            if (_kind is SessionMember)
                Reconfigurer.OnAnnounced(from.Id, _now);
            if (Serving)
                formation.Joiners.OnAnnounced(from.Id, _now);
            Facts.AnnounceJoinAdvice(from.Id, formation.Joiners.IsWaiting(from.Id, _now) ? formation.EditedLines?.Advice() : null);
        }
        return formation.Bootstrap.OnFrame(from, body, _kind.Configuration);
    }

    private static bool IsRemovalNotice(ReadOnlySpan<byte> body) => !body.IsEmpty && (BootstrapFrame)body[0] == BootstrapFrame.Removed;

    public bool AcceptsPieces(ReplicaId peer) => Facts.Has(peer, MemberFeatures.Of(Since.FramePieces));

    /// <summary>Only the protocols without a trusted leader fetch with timeouts, and they run only in the root.</summary>
    public void OnArriving(ReplicaId peer)
    {
        if (!_closing && _forcedStop is null && Status.OrdersRequests)
            Host!.Notify(_now, new Arriving(peer));
    }

    public void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length)
    {
        if (_directories?.Peers.IsOlder(from.Id) == true)
            return;
        var partition = _receiving[from.Id.Value] = _kind.PartitionOf(PeerFrames.PartitionOf(ref header));
        partition?.Guarded(new BodyPart(from, header) { Now = _now, Length = length }, static (p, body) => p.OnBulkBegin(body), true);
    }

    public void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes) =>
        _receiving[from.Id.Value]?.Guarded(new BodyPart(from, bytes), static (p, body) => p.OnBulkBytes(body), true);

    public void OnBulkEnd(Sender from, bool whole) =>
        _receiving[from.Id.Value]?.Guarded((from, whole), static (p, end) => p.Host?.OnBulkEnd(end.from, end.whole));

    public long BulkBacklog(ReplicaId from) =>
        _receiving[from.Value]?.Guarded(from, static (p, id) => p.Host?.BulkBacklog(id) ?? 0, 0L) ?? 0;

    public string? DescribeQuorum(ReplicaId peer) => VoterReachability.With(peer, _kind.Configuration, _options.Self, Mesh);

    public bool Admits(ReplicaId peer, ulong directory) => _kind.Admits(peer, directory) && !IsReplaced(peer, directory);

    public bool AssignsIds => Managed is not null;

    public bool IsReplaced(ReplicaId peer, ulong directory) => Managed?.IsReplaced(peer, directory) == true;

    public ClusterClaim Describe(ClusterClaim claim) => _formation?.OtherClusters.Describe(claim) ?? claim;

    public bool IsOlderCopy(ReplicaId peer) => _directories?.Peers.IsOlder(peer) == true;

    public bool IsOutdated(in HandshakeMessage process)
    {
        bool isOutdated = _directories?.Peers.IsOutdated(process.Id, process.Directory, process.Run) == true;
        Mutants.Swap(Mutant.FormerProcessDisplacesCurrent, ref isOutdated, false);
        return isOutdated;
    }

    public bool CountsOn(ReplicaId peer) =>
        KnownConfiguration.Find(peer) is { Directory: not 0 }
        && KnownConfiguration.Names(_options.Self, Store.Identity.Directory)
        && !(_kind is SessionMember && Removed);

    public void OnRefusedBy(ReplicaId dialed, ClusterClaim claim) => _directories?.Duplicates.OnRefusedBy(dialed, claim);

    public void OnRefusing(in HandshakeMessage caller, RefusalReason reason)
    {
        _directories?.Duplicates.OnRefusing(caller, reason);
        _formation?.OtherClusters.OnRefusing(caller, reason);
    }

    public void OnOtherCluster(ReplicaId dialed, string address, ClusterClaim claim) =>
        _formation?.OtherClusters.OnAnswer(dialed, address, claim);
}
