using Quorate.Runtime.Membership;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Changes the configuration of a led partition to match the catalog, one step at a time, as <see cref="MoveSequencer"/> decides. A step that
/// is refused or lost is retried at the next check.
/// </summary>
internal sealed class PartitionMover(PeerView peers, Mesh mesh, InternalClient client, bool isManaged)
{
    private const long HandOverMicros = 2_000_000;

    private const long RetryMicros = 1_000_000;

    private sealed class Leader(ulong term, MoveSequencer? last)
    {
        public MoveSequencer Sequencer { get; } = new(term, last);

        /// <summary>Gets or sets the number of this term's barrier command.</summary>
        public long BarrierCommand { get; set; }

        /// <summary>Gets or sets the last report's step and move. Only a repetition of it waits until <see cref="NextReportAt"/>.</summary>
        public (MoveStep Step, int Move) Reported { get; set; }
        public long NextReportAt { get; set; }
        public long HandsOverAt { get; set; }
    }

    private readonly Dictionary<int, Leader> _leads = [];

    public void Poll(Instant now, Partition partition, GroupPartition row)
    {
        var sessions = partition.Sessions;
        var status = partition.Status;
        if (!sessions.Leading)
            return;
        var present = sessions.Configuration; // applied, and therefore committed
        bool isCommitted = sessions.ConfigurationIndex == status.ConfigurationIndex;
        var leader = LeaderOf(partition);
        leader.Sequencer.IsFresh = leader.BarrierCommand > 0 && client.Answered >= leader.BarrierCommand;
        var (step, who) = leader.Sequencer.Next(row, present, status.ConfigurationIndex, isCommitted, sessions.Self, mesh.IsUp);
        switch (step)
        {
            // Unlike an addition to the root, this needs no address, because the members are already linked.
            case MoveStep.Add:
                Propose(partition, present.With(who! with { Voter = false, Returning = false }));
                break;
            case MoveStep.Write:
                Propose(partition, present);
                break;
            case MoveStep.Promote:
                Promote(partition, who!.Id);
                break;
            case MoveStep.Remove:
                partition.Membership.Change(MembershipChange.Remove, who!.Id, "", static _ => { });
                break;
            case MoveStep.HandOver:
                HandOver(now, partition, leader);
                break;
            case MoveStep.Ask
            or MoveStep.Tell when leader.Reported != (step, row.Moves) || (now.Micros >= leader.NextReportAt && !client.IsBusy):
                leader.Reported = (step, row.Moves);
                leader.NextReportAt = now.Micros + (step == MoveStep.Ask ? RetryMicros / 4 : RetryMicros);
                long command = Report(row, step == MoveStep.Tell, status.ConfigurationIndex, present);
                if (step == MoveStep.Ask)
                    leader.BarrierCommand = command;
                break;
        }
    }

    /// <summary>
    /// Transfers the leadership of a primary-backup partition whose primary is moving away, once the new replica is in sync. The catalog
    /// performs all other steps of such a move (partitions.md §7).
    /// </summary>
    public void HandOver(Instant now, Partition partition, GroupPartition row)
    {
        var sessions = partition.Sessions;
        if (!sessions.Leading || row.Outgoing?.Id != sessions.Self)
            return;
        if (row.Incoming is null || sessions.Configuration.IsVoter(row.Incoming.Id, row.Incoming.Directory))
            HandOver(now, partition, LeaderOf(partition));
    }

    /// <summary>
    /// Promotes a new replica. If the quorum would then depend on it, a managed member first suspends the vote of an unreachable replica,
    /// which regains it when it returns (joining.md §5).
    /// </summary>
    private void Promote(Partition partition, ReplicaId id)
    {
        var present = partition.Sessions.Configuration;
        var absent = Array.FindAll(present.Members, m => m.Voter && peers.DirectoryOf(m.Id) == 0);
        bool isSafe = !isManaged || Joining.Autopilot.IsPromotionSafe(present.VoterCount - absent.Length, present.VoterCount);
        Mutants.Swap(Mutant.ReplicaPromotionNeedsNewVoter, ref isSafe, true);
        if (isSafe)
            partition.Membership.Change(MembershipChange.Promote, id, "", static _ => { });
        else if (2 * absent.Length < present.VoterCount && partition.Membership.Validate(MembershipChange.Promote, id, "") is null)
            Propose(partition, present.With(absent[0] with { Voter = false, Returning = true }));
    }

    private static void HandOver(Instant now, Partition partition, Leader leader)
    {
        if (now.Micros < leader.HandsOverAt)
            return;
        leader.HandsOverAt = now.Micros + HandOverMicros;
        partition.Host!.Ask(ProposalKind.Transfer, null, ReplicaId.None, static (_, _) => { });
    }

    /// <summary>Gets the state of this member's leadership in the current term.</summary>
    private Leader LeaderOf(Partition partition)
    {
        ulong term = partition.Status.Term;
        if (!_leads.TryGetValue(partition.Number, out var leader) || leader.Sequencer.Term != term)
            _leads[partition.Number] = leader = new Leader(term, leader?.Sequencer);
        return leader;
    }

    private static void Propose(Partition partition, ClusterConfiguration next) =>
        partition.Host!.Ask(ProposalKind.Configuration, next, default, static (_, _) => { });

    /// <summary>Reports the configuration to the catalog. A barrier command names no move and has no effect.</summary>
    private long Report(GroupPartition row, bool counts, long index, ClusterConfiguration present) =>
        client.Enqueue(GroupOperation.Moved, w =>
        {
            w.Int32(row.Number);
            w.Int32(counts ? row.Moves : -1);
            w.Int64(index);
            w.Sized(present.Encode());
        });
}
