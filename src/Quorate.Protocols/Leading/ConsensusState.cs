using System.Globalization;

namespace Quorate.Protocols.Leading;

/// <summary>
/// The state that Raft, ZAB and Multi-Paxos add to <see cref="ReplicaState"/>, because they elect their own leader and keep their
/// configuration in the log. It also tracks damaged entries.
/// </summary>
internal abstract class ConsensusState(ReadRounds reads) : ReplicaState(reads)
{
    /// <summary>The configuration entries of the snapshot and log, in order. Each protocol decides which of them are active.</summary>
    public List<ConfigurationAt> Configurations = [];

    public ReplicaId Self;
    public ulong Directory;
    public ulong Run;
    public Role Role;
    public ReplicaId Leader;
    public Prng Rng;

    /// <summary>The proposals that wait for a configuration change and a transfer at the leader.</summary>
    public long ChangeProposal;
    public long TransferProposal;

    /// <summary>Deadlines are in counted time, and <see cref="Instant.Never"/> when not set.</summary>
    public long TransferDeadline = Instant.Never;
    public long QuorumDeadline = Instant.Never;

    /// <summary>The damaged entries whose headers survived (storage.md §2.4).</summary>
    public List<DamagedEntry> Damaged = [];

    /// <summary>
    /// Whether no intact snapshot reaches the start of the log. Only installing a snapshot at or above that index restores the state
    /// (storage.md §4.5).
    /// </summary>
    public bool BaseLost;

    /// <summary>An operator's request to accept a loss that is not durable yet, and the ticket that it waits for.</summary>
    public long AcceptedLoss;
    public Ticket AcceptedTicket;

    public long HighestDamagedIndex => Damaged.Count == 0 ? 0 : Damaged[^1].Index;

    /// <summary>Gets the index up to which the log is readable, which is just before the first damaged entry.</summary>
    public long IntactUpTo
    {
        get
        {
            long whole = Log.Last;
            foreach (var d in Damaged)
                if (d.Index <= whole) whole = d.Index - 1;
            return whole;
        }
    }

    public bool IsDamaged(long index)
    {
        foreach (var d in Damaged)
            if (d.Index == index) return true;
        return false;
    }

    /// <summary>Returns the last configuration entry at or before an index.</summary>
    public ConfigurationAt ConfigurationAsOf(long index)
    {
        for (int i = Configurations.Count - 1; i > 0; i--)
            if (Configurations[i].Index <= index) return Configurations[i];
        return Configurations[0];
    }

    /// <summary>Takes the identity, log and configurations from the recovered state. The protocol recovers its own promise.</summary>
    public void Recover(Instant now, Recovered recovered)
    {
        LastNow = now.Micros;
        Self = recovered.Self;
        Directory = recovered.Directory;
        Run = recovered.Run;
        Rng = new Prng(recovered.Seed);
        Snapshot = recovered.Snapshot;
        Log = recovered.Log.Copy();
        Damaged.AddRange(recovered.Mark);
        Configurations.AddRange(recovered.Configurations);
    }

    /// <summary>Removes the configurations that were replaced at or before the start of the log.</summary>
    public void ForgetConfigurations()
    {
        while (Configurations.Count > 1 && Configurations[1].Index <= Log.BeginIndex) Configurations.RemoveAt(0);
    }

    /// <summary>
    /// Starts the log at a received snapshot. A tail that does not match the snapshot must not be kept, because it would hide a conflict
    /// (raft.md, bug 14). Multi-Paxos, whose tail holds votes, has its own rule.
    /// </summary>
    public void SwitchTo(in SnapshotIdentity snapshot, ConfigurationAt configuration, bool keepTail, Ticket ticket)
    {
        long index = snapshot.Index;
        if (keepTail) Log.BeginAt(index);
        else Log.Reset(index, snapshot.Term);
        Configurations.RemoveAll(c => c.Index <= index || !keepTail);
        Configurations.Insert(0, configuration);
        Spans.Clear();
        Spans.Add(new WriteSpan(1, Log.Last, ticket)); // until the switch is durable nothing here is: a crash leaves the old log
        Snapshot = snapshot;
        BaseLost = false;
    }

    /// <summary>Returns why an operator may not accept the loss of these entries, or null.</summary>
    public string? ValidateAcceptedLoss(IReadOnlyList<long> indexes, bool hasLeader)
    {
        if (Damaged.Count == 0) return "nothing is damaged at this member";
        if (indexes.Count == 0) return "no index was specified; the damaged indexes are " + FormatDamagedIndexes();
        if (hasLeader) return $"member {Leader.Value} is the leader and will repair the damage: nothing needs to be accepted";
        long lowest = indexes.Min();
        foreach (long index in indexes)
        {
            if (!IsDamaged(index)) return $"index {index} is not damaged; the damaged indexes are {FormatDamagedIndexes()}";
            if (BaseLost && index == Log.BeginIndex)
                return $"index {index} is the snapshot that the log begins on: only a leader's snapshot can restore it";
        }
        foreach (var d in Damaged)
            if (d.Index > lowest && !indexes.Contains(d.Index))
                return $"index {d.Index} is also damaged and would be lost with index {lowest}: specify it as well";
        return null;
    }

    public void AnswerAcceptedLoss(Outbox outbox)
    {
        outbox.Answer(AcceptedLoss, AnswerKind.Done);
        AcceptedLoss = 0;
    }

    /// <summary>Formats the first eight ranges of damaged indexes.</summary>
    protected virtual string FormatDamagedIndexes()
    {
        var text = new System.Text.StringBuilder();
        int ranges = 0;
        for (int i = 0; i < Damaged.Count; ranges++)
        {
            int last = i;
            while (last + 1 < Damaged.Count && Damaged[last + 1].Index == Damaged[last].Index + 1) last++;
            if (ranges > 0) text.Append(", ");
            if (ranges == 8) return text.Append(CultureInfo.InvariantCulture, $"... up to {HighestDamagedIndex}").ToString();
            text.Append(Damaged[i].Index);
            if (last > i) text.Append('-').Append(Damaged[last].Index);
            i = last + 1;
        }
        return text.ToString();
    }

    /// <summary>Adds the log, the configurations and the snapshot index to a fingerprint.</summary>
    public void AddLogTo(ref Fingerprint print)
    {
        Log.AddTo(ref print);
        foreach (var c in Configurations)
        {
            print.Add(c.Index);
            print.Add(c.Configuration.Encode());
        }
        print.Add(Snapshot.Index);
    }

    /// <summary>Adds the order of the deadlines to a fingerprint, but not their values.</summary>
    public static void AddDeadlineOrder(ref Fingerprint print, scoped ReadOnlySpan<long> deadlines)
    {
        foreach (long mine in deadlines)
        {
            int earlier = 0;
            foreach (long other in deadlines)
                if (other < mine) earlier++;
            print.Add(mine == Instant.Never ? -1L : earlier);
        }
    }

    protected bool IsOutgoingVoter(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Outgoing)
            if (m.Id == Self && m.Directory == Directory && m.Voter) return true;
        return false;
    }

    /// <summary>Determines whether none of the other members votes.</summary>
    protected bool IsAlone(ConfiguredMember[] members)
    {
        foreach (var m in members)
            if (m.Voter && m.Id != Self) return false;
        return true;
    }

    protected override ReplicaState CopyShared()
    {
        var copy = (ConsensusState)base.CopyShared();
        copy.Configurations = [.. Configurations];
        copy.Damaged = [.. Damaged];
        return copy;
    }
}
