namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Maintains the in-sync set. The primary requests one change at a time (§3.3).</summary>
internal sealed partial class PrimaryBackupCore
{
    /// <summary>
    /// Marks the peers that commits wait for (the maximal set): those in sync in the latest view, even if their removal was requested, and
    /// any whose addition was requested and may already have been granted.
    /// </summary>
    private void CountPeers()
    {
        foreach (var p in S.Peers)
        {
            bool inSync = S.View.IsInSync(p.Identity);
            bool asked = IsRequested(ViewRequestKind.Add, p);
            Mutants.Swap(Mutant.ShrunkUnconfirmed, ref inSync, false, when: IsRequested(ViewRequestKind.Remove, p));
            Mutants.Swap(Mutant.GrownLate, ref asked, false);
            Mutants.Swap(Mutant.RemovedStillGates, ref inSync, true, when: p.GatesCommits);
            p.GatesCommits = inSync || asked;
            p.Electable = p.GatesCommits || S.View.IsEligible(p.Identity);
        }
    }

    private bool IsRequested(ViewRequestKind kind, PeerProgress peer) =>
        S.PendingRequest is { } request && request.Kind == kind && request.Of == peer.Identity;

    /// <summary>Requests the removal of a lagging peer or the addition of one that has caught up. It runs at every heartbeat.</summary>
    private void MaintainInSyncSet()
    {
        if (S.DurableIndex >= S.DiskMarkIndex)
        {
            S.DiskMarkIndex = S.Log.Last;
            S.DiskMarkAt = S.CountedNow;
        }
        foreach (var p in S.Peers)
            TrackJoining(p);
        if (S.PendingRequest is not null)
            return;
        foreach (var p in S.Peers)
        {
            if (p.Match >= S.Log.Last)
                p.CaughtUpAt = S.CountedNow;
            if (!p.GatesCommits || !Lags(p))
                continue;
            _out.Report(Severity.Info, CoreEvent.BackupLagging, p.Id.Value, p.Match, S.Log.Last);
            Rules.Reached(Rule.BackupRemovalAsked);
            Rules.Reached(Rule.BackupDiskLags, HasRecentContact(p));
            Change(ViewRequestKind.Remove, p);
            return;
        }
        // An earlier primary's lease may still be valid. A new backup never granted it and could take over without waiting (§5.2, race 23).
        bool waits = S.LastNow < S.GrantUntil;
        Mutants.Swap(Mutant.GrowsWhileWaiting, ref waits, false);
        if (waits || !S.HandoverTarget.IsNone)
            return;
        foreach (var p in S.Peers)
        {
            if (p.GatesCommits || !MayJoin(p))
                continue;
            Rules.Reached(Rule.BackupAdditionAsked);
            Change(ViewRequestKind.Add, p);
            return;
        }
    }

    /// <summary>
    /// Makes commits wait for a learner that has followed closely for a while. Under steady writes, it would otherwise never hold all
    /// committed entries, and so never join (links.md §6).
    /// </summary>
    private void TrackJoining(PeerProgress p)
    {
        bool isNear = p.Match >= S.TermStart && HasRecentContact(p) && S.CountedNow - p.CaughtUpAt < _options.LagMicros / 2;
        Mutants.Swap(Mutant.LearnerNeverAwaited, ref isNear, false);
        if (p.GatesCommits || !isNear)
            p.NearSince = S.CountedNow;
        p.IsJoining = S.CountedNow - p.NearSince >= _options.JoinWaitMicros;
    }

    private void Change(ViewRequestKind kind, PeerProgress p)
    {
        BeginRequest(new ViewRequest(kind, S.Self, p.Identity) { Term = S.View.Term, Version = S.View.Version });
        CountPeers();
        AdvanceCommit();
    }

    /// <summary>Returns whether a peer is silent or its disk has lagged too long. Heartbeats can hide a hung disk (race 22).</summary>
    private bool Lags(PeerProgress p)
    {
        bool behind = S.CountedNow - p.CaughtUpAt >= _options.LagMicros;
        Mutants.Swap(Mutant.LagForgivenByWords, ref behind, false);
        return behind || S.CountedNow - p.Contact >= _options.SilenceMicros;
    }

    /// <summary>Gets whether the local disk is stalled. That blocks commits, so another replica should take over (race 22).</summary>
    private bool IsLocalDiskStalled
    {
        get
        {
            bool hangs = S.DurableIndex < S.DiskMarkIndex && S.CountedNow - S.DiskMarkAt >= _options.LagMicros;
            Mutants.Swap(Mutant.OwnDiskForgiven, ref hangs, false);
            return hangs;
        }
    }

    /// <summary>
    /// Returns whether a peer may join the in-sync set: it holds every entry that may be committed, including all that this primary
    /// inherited. From the moment of the request, nothing is committed without it.
    /// </summary>
    private bool MayJoin(PeerProgress p)
    {
        bool holds = p.Match >= Math.Max(S.Commit, S.TermStart);
        Mutants.Swap(Mutant.JoinsBehind, ref holds, true);
        bool isNear = p.IsJoining || S.Log.BytesOf(Math.Max(p.Match, S.Log.BeginIndex) + 1, S.Log.Last) <= _options.JoinLagBytes;
        return holds && HasRecentContact(p) && isNear;
    }

    private bool HasRecentContact(PeerProgress p) => S.CountedNow - p.Contact < _options.SilenceMicros;

    /// <summary>Updates the time at which the primary's log ended at a position that the peer has now reached.</summary>
    private void MeasureLag(PeerProgress p)
    {
        if (p.Match >= S.Log.Last)
            p.CaughtUpAt = S.CountedNow;
        if (p.Match < p.MarkIndex)
            return;
        p.CaughtUpAt = Math.Max(p.CaughtUpAt, p.MarkAt);
        p.MarkIndex = S.Log.Last;
        p.MarkAt = S.CountedNow;
    }
}
