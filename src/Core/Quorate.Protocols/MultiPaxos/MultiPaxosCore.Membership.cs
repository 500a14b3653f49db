using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Changes membership by stop and switch (Lamport, Malkhi &amp; Zhou 2010; paxos.md §4.7.2). A configuration is the last value of its
/// ballot, and a new ballot continues under it once it is chosen. Each slot is therefore decided by the last configuration chosen before
/// it.
/// </summary>
internal sealed partial class MultiPaxosCore
{
    protected override void ProposeConfiguration(in Proposal p)
    {
        if (S.Role != Role.Leader)
            _out.Answer(p.Id, AnswerKind.Redirect);
        else if (!S.TermIsOpen)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "the leader is still completing earlier proposals");
        else if (S.StopAt > 0)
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
            Rules.Reached(Rule.StopProposed);
            S.ChangeProposal = p.Id;
            S.StopAt = ++S.LastProposed;
            _batch.Add(new Entry(EntryKind.Configuration, Payload.Of(next.Encode())));
        }
    }

    private string? ValidateConfiguration(ClusterConfiguration next)
    {
        if ((ConfigurationChange.Validate(next) ?? QuorumSystem.Validate(next)) is { } refusal)
            return refusal;
        // Stop and switch would allow more, but a new voter must hold the log, and that is checked for one voter at a time.
        return ConfigurationChange.CountVoters(S.Configuration, next) > 1 ? "more than one voter would change" : null;
    }

    /// <summary>Returns a learner that would be promoted but is too far behind or has not replied recently, or null.</summary>
    private ReplicaId? NotCaughtUp(ClusterConfiguration next)
    {
        foreach (var m in next.Members)
        {
            if (!m.Voter || m.Id == S.Self || S.Configuration.IsVoter(m.Id, m.Directory))
                continue;
            bool caughtUp =
                S.Peer(m.Id) is { State: PeerMode.Fed } p
                && p.Directory == m.Directory
                && HasRecentContact(p)
                && p.Match >= S.Log.BeginIndex
                && S.Log.BytesOf(p.Match + 1, S.Log.Last) <= _options.CaughtUpBytes;
            if (!caughtUp)
                return m.Id;
        }
        return null;
    }

    /// <summary>Records an accepted configuration entry. It becomes active only when it is chosen.</summary>
    private void TrackConfiguration(long index, in Payload payload)
    {
        var configuration = ClusterConfiguration.Decode(payload.Span);
        Invariant.That(configuration is not null, "ConfigurationReadable", $"entry {index} is no configuration");
        int at = S.Configurations.Count;
        while (at > 0 && S.Configurations[at - 1].Index > index)
            at--;
        S.Configurations.Insert(at, new ConfigurationAt(index, configuration!));
    }

    /// <summary>Updates the peers or the election timer after the active configuration has changed.</summary>
    private void OnConfigurationChanged()
    {
        _out.Log("configuration at", S.ActiveConfigSlot);
        if (S.Role == Role.Leader)
            SyncPeers();
        else if (S.Role == Role.Follower && (!S.SelfVotes || S.ElectionDeadline == Instant.Never))
            ArmElection();
    }

    /// <summary>Rebuilds the peer list. Removed peers stay in it, so that this ballot's last messages notify them.</summary>
    private void SyncPeers()
    {
        var peers = new List<PeerProgress>();
        foreach (var m in S.Configuration.Members)
            Keep(m);
        foreach (var m in S.Configuration.Outgoing)
            Keep(m);
        foreach (var p in S.Peers)
            if (!peers.Exists(q => q.Id == p.Id))
                peers.Add(p);
        peers.Sort((a, b) => a.Id.CompareTo(b.Id));
        S.Peers = [.. peers];
        S.HeartbeatDeadline = S.Peers.Length == 0 ? Instant.Never : Math.Min(S.HeartbeatDeadline, S.CountedNow + _options.HeartbeatMicros);
        S.QuorumDeadline = S.SoleVoter ? Instant.Never : Math.Min(S.QuorumDeadline, S.CountedNow + _options.ElectionTimeoutMicros);

        void Keep(ConfiguredMember m)
        {
            if (m.Id == S.Self || peers.Exists(q => q.Id == m.Id))
                return;
            var p = S.Peer(m.Id) is { } known && known.Directory == m.Directory ? known : null;

            // Treat a new peer as recently active, or adding it could make the leader fail its quorum check.
            peers.Add(p ?? new PeerProgress(m.Id, m.Directory) { Contact = S.CountedNow, AckedRound = S.Reads.Confirmed });
        }
    }

    /// <summary>
    /// Completes a chosen change once a write quorum of the new configuration durably knows that it is active. If a member were shut down
    /// earlier, the others could wait for an old quorum forever. The leader then starts a new ballot, or hands over if it is no longer a
    /// voter.
    /// </summary>
    private void SwitchWhenKnown()
    {
        long known = QuorumSystem.Reached(
            S.Configuration,
            QuorumPhase.Write,
            new PeerValues(S, VoterValue.ActiveConfigSlot, S.PromisePending ? 0 : S.ActiveConfigSlot)
        );
        Mutants.Swap(Mutant.SlotsSwitchedUnknown, ref known, S.StopAt);
        if (known < S.StopAt)
            return;
        Rules.Reached(Rule.Switched);
        if (S.ChangeProposal != 0)
            _out.Answer(S.ChangeProposal, AnswerKind.Done);
        S.ChangeProposal = 0;
        foreach (var p in S.Peers)
            SendHeartbeat(p);
        if (MayCampaign)
        {
            ReleaseLeadership();
            BecomeCandidate(Ballot.None);
            return;
        }
        if (ChooseTarget(ReplicaId.None) is { } heir)
            SendHandOver(heir.Id);
        Rules.Reached(Rule.LeaderWithoutVoteLeft);
        BecomeFollower(ReplicaId.None, "no voter any more");
    }
}
