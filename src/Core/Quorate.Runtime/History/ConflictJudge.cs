using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.History;

/// <summary>What a replica concludes from its conflicts (history.md §4).</summary>
internal enum HistoryVerdict : byte
{
    /// <summary>There is no conflict, or only Byzantine members may have reported one.</summary>
    None,
    Prevails,
    Outvoted,
    Undecided,
}

/// <summary>Decides which side of a conflict may continue (history.md §4).</summary>
/// <param name="self">This replica, or no member if its directory is an older copy.</param>
/// <param name="peers">The other replicas.</param>
/// <param name="isOlderCopy">Tests whether this member knows that a peer runs on an older copy.</param>
/// <param name="isLinked">Tests whether a peer is linked. One that is down confirms nothing, because it may be an undetected copy.</param>
internal sealed class ConflictJudge(
    ClusterConfiguration configuration,
    (ReplicaId Id, ulong Directory) self,
    List<PeerHistory> peers,
    Func<ReplicaId, bool> isOlderCopy,
    Func<ReplicaId, bool> isLinked
)
{
    private readonly long _highestConflict = peers.Select(static p => p.ConflictAt).DefaultIfEmpty().Max();

    /// <summary>Gets a value indicating whether there is a conflict, and a quorum confirms this replica's history.</summary>
    public bool HasQuorum => _highestConflict > 0 && Membership.Membership.HasQuorum(configuration, new Confirming(this));

    public HistoryVerdict Verdict
    {
        get
        {
            if (!AreEnough(static p => p.ConflictAt > 0))
                return HasQuorum ? HistoryVerdict.Prevails : HistoryVerdict.None;

            // A replica that lags may not know the present voters, but it can rely on a peer that does.
            bool isConfirmed = HasQuorum || AreEnough(p => Confirms(p) && ReportsQuorum(p));
            bool isOpposed = AreEnough(p => p.ConflictAt > 0 && ReportsQuorum(p));
            Mutants.Swap(Mutant.UnconfirmedHistoryPrevails, ref isConfirmed, !isOpposed);
            return isConfirmed == isOpposed ? HistoryVerdict.Undecided
                : isConfirmed ? HistoryVerdict.Prevails
                : HistoryVerdict.Outvoted;
        }
    }

    /// <summary>Determines whether at least one of the selected peers is correct.</summary>
    private bool AreEnough(Func<PeerHistory, bool> filter)
    {
        bool isByzantine = configuration.Rule.Kind == QuorumKind.Byzantine;
        int needed = QuorumSystem.Witnesses(configuration);
        Mutants.Swap(Mutant.OneAccuserStopsPbft, ref needed, 1);
        return peers.Count(p => filter(p) && (!isByzantine || configuration.IsVoter(p.Id, p.Directory))) >= needed;
    }

    private bool Confirms(PeerHistory peer) =>
        peer.ConflictAt == 0 && peer.Latest?.History.Index >= _highestConflict && IsIntact(peer) && isLinked(peer.Id);

    private bool ReportsQuorum(PeerHistory peer) => peer.Latest?.Has(ReportTraits.HasQuorum) == true && IsIntact(peer);

    private bool IsIntact(PeerHistory peer) => !peer.Latest!.Has(ReportTraits.IsOlderCopy) && !isOlderCopy(peer.Id);

    private bool Confirms(ConfiguredMember voter) =>
        (voter.Id, voter.Directory) == self || peers.Exists(p => p.Id == voter.Id && p.Directory == voter.Directory && Confirms(p));

    private readonly struct Confirming(ConflictJudge judge) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => judge.Confirms(voter) ? 1 : 0;
    }
}
