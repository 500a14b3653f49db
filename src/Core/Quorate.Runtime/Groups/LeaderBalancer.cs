using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Transfers the leadership of each partition to its preferred member, so that leaders are spread evenly (partitions.md §6), and away from
/// a full or slow disk (§5). While the preferred member is unreachable, the others share its partitions.
/// </summary>
internal sealed class LeaderBalancer(PeerView peers, PeerLoads loads, GroupHost groups)
{
    /// <summary>How long a member leads before it transfers to the preferred leader.</summary>
    private const long SettleMicros = 2_000_000;

    /// <summary>The number of entries that the next leader may lack.</summary>
    private const long MaxBehind = 1_000;

    private readonly Dictionary<int, long> _handOverAt = [];

    /// <summary>
    /// The partitions that were transferred to a substitute. This happens once per absence, because members with different links would
    /// otherwise transfer them back and forth.
    /// </summary>
    private readonly HashSet<int> _substituted = [];

    public void Check(Instant now, Partition partition, GroupPartition row)
    {
        var sessions = partition.Sessions;
        if (_substituted.Count > 0 && peers.IsLinked(Placement.Preferred(row)))
            _substituted.Remove(partition.Number);
        // A new leader would begin the wait after a recovery again (RecoveryHoldBack).
        if (!sessions.Leading || (sessions.Table.HoldBack is not null && !sessions.LowSpace))
        {
            _handOverAt.Remove(partition.Number);
            return;
        }
        bool isFull = sessions.LowSpace;
        Mutants.Swap(Mutant.FullMemberLeadsPartitions, ref isFull, false);
        bool isUnfit = isFull || sessions.IsDiskBehind;
        var successor = isUnfit ? sessions.BestVoterWithSpace() : Placement.Preferred(row);
        bool standsIn = !isUnfit && !peers.IsLinked(successor);
        Mutants.Swap(Mutant.NobodyStandsIn, ref standsIn, false);
        if (standsIn)
            successor = _substituted.Contains(partition.Number) ? ReplicaId.None : Placement.Preferred(row, peers.IsLinked);
        bool mustTransfer = isUnfit || row.Outgoing?.Id == peers.Self;
        if (!MayTakeOver(successor, partition) || (!mustTransfer && HasSlowDisk(successor)))
            _handOverAt.Remove(partition.Number);
        else if (!_handOverAt.TryGetValue(partition.Number, out long at))
            _handOverAt[partition.Number] = now.Micros + (isUnfit ? 0 : SettleMicros);
        else if (now.Micros >= at)
        {
            _handOverAt[partition.Number] = now.Micros + 5 * SettleMicros;
            if (standsIn)
                _substituted.Add(partition.Number);
            partition.Host!.Ask(ProposalKind.Transfer, null, successor, static (_, _) => { });
        }
    }

    /// <summary>Determines whether a member reports slow syncs. Its election would interrupt the partition for several of them.</summary>
    private bool HasSlowDisk(ReplicaId id) => loads.Of(id)?.Measured.SlowSyncMicros > 0;

    private bool MayTakeOver(ReplicaId successor, Partition partition)
    {
        if (successor.IsNone || successor == peers.Self || !peers.IsLinked(successor))
            return false;
        bool isClosed = groups.CloseReasonOf(successor, partition.Number) is not null;
        Mutants.Swap(Mutant.HandedToWhoIsClosed, ref isClosed, false);
        return !isClosed
            && peers.FactOf(successor) is not { LowSpace: true }
            && partition.Sessions.ReportOf(successor).Applied + MaxBehind >= partition.Sessions.AppliedIndex;
    }
}
