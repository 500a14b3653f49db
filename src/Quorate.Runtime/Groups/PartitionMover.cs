using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Whoever leads a partition brings its configuration to what the catalogue wants, one change at a time. <see cref="MoveOffice"/> says
/// which. What is refused or lost on the way is tried again at the next look.
/// </summary>
internal sealed class PartitionMover(Member member, OwnClient client)
{
    /// <summary>So long leadership may take to go.</summary>
    private const long HandOverMicros = 2_000_000;

    /// <summary>So long a word is not said again.</summary>
    private const long AgainMicros = 1_000_000;

    private sealed class Leader(ulong term, MoveOffice? last)
    {
        public MoveOffice Office { get; } = new(term, last);

        /// <summary>The first word of this term.</summary>
        public long Word { get; set; }
        public long SpeaksAt { get; set; }
        public long HandsOverAt { get; set; }
    }

    private readonly Dictionary<int, Leader> _leads = [];

    public void Pump(Instant now, Partition partition, GroupPartition row)
    {
        var (sessions, standing) = (partition.Sessions, partition.Standing);
        if (!sessions.Leading) return;
        var present = sessions.Configuration; // applied, and so committed, if none stands behind it
        bool isCommitted = sessions.ConfigurationIndex == standing.ConfigurationIndex;
        var leader = LeaderOf(partition);
        leader.Office.IsFresh = leader.Word > 0 && client.Answered >= leader.Word;
        var (step, who) =
            leader.Office.Next(row, present, standing.ConfigurationIndex, isCommitted, sessions.Self, member.Mesh.IsUp);
        switch (step)
        {
            // Not by an address, as an operator adds one to the root: members of a partition are linked already.
            case MoveStep.Add: Propose(partition, present.With(who! with { Voter = false, Returning = false })); break;
            case MoveStep.Write: Propose(partition, present); break;
            case MoveStep.Promote: partition.Membership.Change(MembershipChange.Promote, who!.Id, "", static _ => { }); break;
            case MoveStep.Remove: partition.Membership.Change(MembershipChange.Remove, who!.Id, "", static _ => { }); break;
            case MoveStep.HandOver: HandOver(now, partition, leader); break;
            case MoveStep.Ask or MoveStep.Tell when now.Micros >= leader.SpeaksAt && !client.IsBusy:
                leader.SpeaksAt = now.Micros + (step == MoveStep.Ask ? AgainMicros / 4 : AgainMicros);
                long word = Tell(row, step == MoveStep.Tell, standing.ConfigurationIndex, present);
                if (step == MoveStep.Ask) leader.Word = word;
                break;
        }
    }

    /// <summary>
    /// Of a primary-backup partition. The catalogue moves its replicas by changes of its row (partitions.md §7), but for one step: a
    /// primary that is to go hands over, as soon as whoever comes is in sync.
    /// </summary>
    public void HandOver(Instant now, Partition partition, GroupPartition row)
    {
        var sessions = partition.Sessions;
        if (!sessions.Leading || row.Going?.Id != sessions.Self) return;
        if (row.Coming is null || sessions.Configuration.IsVoter(row.Coming.Id, row.Coming.Directory))
            HandOver(now, partition, LeaderOf(partition));
    }

    private static void HandOver(Instant now, Partition partition, Leader leader)
    {
        if (now.Micros < leader.HandsOverAt) return;
        leader.HandsOverAt = now.Micros + HandOverMicros;
        partition.Host!.Ask(ProposalKind.Transfer, null, ReplicaId.None, static (_, _) => { });
    }

    /// <summary>What is known in this term.</summary>
    private Leader LeaderOf(Partition partition)
    {
        ulong term = partition.Standing.Term;
        if (!_leads.TryGetValue(partition.Number, out var leader) || leader.Office.Term != term)
            _leads[partition.Number] = leader = new Leader(term, leader?.Office);
        return leader;
    }

    private static void Propose(Partition partition, ClusterConfiguration next) =>
        partition.Host!.Ask(ProposalKind.Configuration, next, default, static (_, _) => { });

    /// <summary>What is said only to be answered names no move, and counts for nothing.</summary>
    private long Tell(GroupPartition row, bool counts, long index, ClusterConfiguration present) => client.Say(GroupOperation.Moved, w =>
    {
        w.Int32(row.Number);
        w.Int32(counts ? row.Moves : -1);
        w.Int64(index);
        w.Sized(present.Encode());
    });
}
