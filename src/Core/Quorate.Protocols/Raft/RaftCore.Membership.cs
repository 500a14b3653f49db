using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Raft;

/// <summary>
/// Changes membership one voter at a time. A configuration takes effect when it is appended and is rolled back if it is truncated (P §6,
/// T §4.1; raft.md §10). Quorum counting supports <see cref="ClusterConfiguration.Outgoing"/>, but joint configurations are never proposed.
/// </summary>
internal sealed partial class RaftCore
{
    protected override void ProposeConfiguration(in Proposal p)
    {
        if (S.Role != Role.Leader)
        {
            _out.Answer(p.Id, AnswerKind.Redirect);
            return;
        }
        bool ownTerm = S.TermIsOpen;
        Mutants.Swap(Mutant.ConfigurationBeforeOwnTerm, ref ownTerm, true);
        // Two leaders that each change one voter of the same configuration can create disjoint majorities. Committing an entry of the
        // current term first prevents this (Ongaro 2015, raft.md §10.3).
        Rules.Reached(Rule.ChangeWaitsForOpenTerm, !ownTerm);
        Rules.Reached(Rule.ChangeWaitsForTheOther, ownTerm && S.Latest.Index > S.Commit);
        if (!ownTerm)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "the leader has not yet committed an entry in its term");
        else if (S.Latest.Index > S.Commit)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "another change is under way");
        else if (S.Transferring)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "leadership is being handed over");
        else if (p.Configuration is not { } next)
            _out.Answer(p.Id, AnswerKind.Refused, reason: "no configuration was given");
        else if (ValidateConfiguration(next) is { } reason)
            _out.Answer(p.Id, AnswerKind.Refused, reason: reason);
        else if (NotCaughtUp(next) is { } lagging)
            _out.Answer(p.Id, AnswerKind.Busy, reason: $"{lagging} is not caught up yet");
        else
        {
            Rules.Reached(Rule.ChangeAppended);
            S.ChangeProposal = p.Id;
            S.ChangeIndex = S.Log.Last + 1;
            var payload = Payload.Of(next.Encode());
            AppendEntry(new Entry(EntryKind.Configuration, payload));
            AdoptConfiguration(S.ChangeIndex, payload);
        }
    }

    private string? ValidateConfiguration(ClusterConfiguration next)
    {
        if (ConfigurationChange.Validate(next) is { } refusal)
            return refusal;
        int changed = ConfigurationChange.CountVoters(S.Configuration, next);
        Rules.Reached(Rule.TwoVotersRefused, changed > 1);
        return changed > 1 ? "more than one voter would change" : null;
    }

    /// <summary>Returns a learner that would be promoted but is too far behind (T §4.2.1) or has not replied recently, or null.</summary>
    private ReplicaId? NotCaughtUp(ClusterConfiguration next)
    {
        foreach (var m in next.Members)
        {
            if (!m.Voter || m.Id == S.Self || S.Configuration.IsVoter(m.Id, m.Directory))
                continue;
            bool caughtUp =
                S.Peer(m.Id) is { State: ProgressState.Replicate } p
                && p.Directory == m.Directory
                && HasRecentContact(p)
                && p.Match >= S.Log.BeginIndex
                && S.Log.BytesOf(p.Match + 1, S.Log.Last) <= _options.CaughtUpBytes;
            Rules.Reached(Rule.LearnerNotCaughtUp, !caughtUp);
            if (!caughtUp)
                return m.Id;
        }
        return null;
    }

    /// <summary>Activates a configuration as soon as it is appended, at both leaders and followers.</summary>
    private void AdoptConfiguration(long index, in Payload payload)
    {
        var configuration = ClusterConfiguration.Decode(payload.Span);
        Invariant.That(configuration is not null, "ConfigIsLog", $"entry {index} is no configuration");
        S.Configurations.Add(new ConfigurationAt(index, configuration!));
        OnConfigurationChanged();
    }

    /// <summary>Removes truncated configurations and reverts to the last one that remains in the log (bug 46).</summary>
    private void RollBackConfigurations(long first)
    {
        Mutants.Swap(Mutant.ConfigurationNotRolledBack, ref first, long.MaxValue);
        if (!S.RollBackConfigurations(first))
            return;
        Rules.Reached(Rule.ConfigurationRolledBack);
        _out.Log("configuration rolled back to the one at", S.Latest.Index);
        OnConfigurationChanged();
    }

    private void OnConfigurationChanged()
    {
        _out.Log("configuration at", S.Configurations.Count == 0 ? 0 : S.Latest.Index);
        if (S.Role == Role.Leader)
            SyncPeers();
        else if (!S.Electable || S.ElectionDeadline == Instant.Never)
            ArmElection();
    }

    /// <summary>Rebuilds the peer list. A removed peer stays until its removal is committed (raft.md §10.1.8).</summary>
    private void SyncPeers()
    {
        var peers = new List<PeerProgress>();
        foreach (var m in S.Configuration.Members)
            Keep(m);
        foreach (var m in S.Configuration.Outgoing)
            Keep(m);
        foreach (var p in S.Peers)
        {
            if (S.Latest.Index <= S.Commit || peers.Exists(q => q.Id == p.Id))
                continue;
            p.Leaving = true;
            peers.Add(p);
        }
        peers.Sort((a, b) => a.Id.CompareTo(b.Id));
        S.Peers = [.. peers];
        S.HeartbeatDeadline = S.Peers.Length == 0 ? Instant.Never : Math.Min(S.HeartbeatDeadline, S.CountedNow + _options.HeartbeatMicros);
        S.QuorumDeadline = S.SoleVoter ? Instant.Never : Math.Min(S.QuorumDeadline, S.CountedNow + _options.ElectionTimeoutMicros);

        void Keep(ConfiguredMember m)
        {
            if (m.Id == S.Self || peers.Exists(q => q.Id == m.Id))
                return;
            var p = S.Peer(m.Id) is { } known && known.Directory == m.Directory ? known : null;

            // Treat a new peer as recently active, or adding it could make the leader fail check-quorum (raft.md §13.2).
            p ??= new PeerProgress(m.Id, m.Directory)
            {
                Next = S.Log.Last + 1,
                Contact = S.CountedNow,
                AckedRound = S.Reads.Confirmed,
            };
            p.Leaving = false;
            peers.Add(p);
        }
    }

    /// <summary>
    /// Completes a committed change: answers the proposal and drops the removed peers. A leader that is no longer a voter transfers
    /// leadership and steps down (T §4.2.2, bug 43).
    /// </summary>
    private void CompleteChange()
    {
        if (S.Latest.Index > S.Commit)
            return;
        if (S.ChangeIndex > 0)
        {
            _out.Answer(S.ChangeProposal, AnswerKind.Done);
            S.ChangeIndex = S.ChangeProposal = 0;
        }
        bool leaving = false;
        foreach (var p in S.Peers)
        {
            if (!p.Leaving)
                continue;
            leaving = true;
            Rules.Reached(Rule.LeavingPeerTold);
            SendHeartbeat(p); // the final message tells the peer that its removal is committed
        }
        if (leaving)
            SyncPeers();
        bool staysLeader = S.SelfVotes;
        Mutants.Swap(Mutant.RemovedLeaderStays, ref staysLeader, true);
        if (staysLeader)
            return;
        foreach (var p in S.Peers)
            SendHeartbeat(p);
        if (ChooseTarget(ReplicaId.None) is { } heir)
            _out.Send(heir.Id, new TimeoutNow(S.Term));
        Rules.Reached(Rule.RemovedLeaderLeft);
        BecomeFollower(ReplicaId.None, "no voter any more");
    }
}
