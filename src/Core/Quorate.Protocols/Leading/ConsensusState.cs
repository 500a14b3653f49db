using System.Globalization;

namespace Quorate.Protocols.Leading;

/// <summary>
/// The state that Raft, ZAB and Multi-Paxos add to <see cref="ReplicaState"/>, because they elect their own leader and keep their
/// configuration in the log. It also tracks damaged entries.
/// </summary>
internal abstract class ConsensusState(ReadRounds reads) : ReplicaState(reads)
{
    private const long FirstBackoffMicros = 200_000;
    private const int MaxBackoffDoublings = 6;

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

    /// <summary>How often the replica has raised its term, ballot or epoch since it last led or heard from a leader.</summary>
    public int TermsWithoutLeader;

    /// <summary>
    /// Gets the additional time that an election may take. It starts in the third term without a leader, and doubles with each further one.
    /// Every new term needs syncs at the candidate and then at its voters, so slow disks would otherwise never elect a leader.
    /// </summary>
    public long ElectionBackoff => TermsWithoutLeader < 3 ? 0 : FirstBackoffMicros << Math.Min(TermsWithoutLeader - 3, MaxBackoffDoublings);

    public long HighestDamagedIndex => Damaged.Count == 0 ? 0 : Damaged[^1].Index;

    /// <summary>Gets the index up to which the log is readable, which is just before the first damaged entry.</summary>
    public long IntactUpTo
    {
        get
        {
            long whole = Log.Last;
            foreach (var d in Damaged)
                if (d.Index <= whole)
                    whole = d.Index - 1;
            return whole;
        }
    }

    public bool IsDamaged(long index)
    {
        foreach (var d in Damaged)
            if (d.Index == index)
                return true;
        return false;
    }

    /// <summary>Returns the last configuration entry at or before an index.</summary>
    public ConfigurationAt ConfigurationAsOf(long index)
    {
        for (int i = Configurations.Count - 1; i > 0; i--)
            if (Configurations[i].Index <= index)
                return Configurations[i];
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

    /// <summary>Gives a joining member an empty configuration to fall back on, because its first configuration entry may be lost.</summary>
    public void EnsureBaseConfiguration()
    {
        if (Configurations.Count == 0 || Configurations[0].Index > Snapshot.Index)
            Configurations.Insert(0, new ConfigurationAt(0, ClusterConfiguration.None));
    }

    /// <summary>Removes the configurations from an index on, and returns whether there were any.</summary>
    public bool RollBackConfigurations(long first)
    {
        int count = Configurations.Count;
        while (Configurations.Count > 1 && Configurations[^1].Index >= first)
            Configurations.RemoveAt(Configurations.Count - 1);
        return Configurations.Count < count;
    }

    /// <summary>Removes the configurations that were replaced at or before the start of the log.</summary>
    public void ForgetConfigurations()
    {
        while (Configurations.Count > 1 && Configurations[1].Index <= Log.BeginIndex)
            Configurations.RemoveAt(0);
    }

    /// <summary>Starts the log at a received snapshot, which brings its configuration and restores a lost base.</summary>
    public void SwitchTo(in SnapshotIdentity snapshot, ConfigurationAt configuration, bool keepTail, Ticket ticket)
    {
        long index = snapshot.Index;
        SwitchTo(snapshot, keepTail, ticket);
        Configurations.RemoveAll(c => c.Index <= index || !keepTail);
        Configurations.Insert(0, configuration);
        BaseLost = false;
    }

    /// <summary>
    /// Records that no intact snapshot reaches the start of the log. The log map is kept, so that the replica never supports a candidate
    /// whose log is behind what it acknowledged.
    /// </summary>
    public void LoseBase(string invariant)
    {
        Invariant.That(Damaged.Count > 0, invariant, "the log begins above every snapshot, and nothing is marked as damaged");
        BaseLost = true;
        Snapshot = default;
    }

    /// <summary>Returns whether the entry is the log's lost base.</summary>
    public bool IsLostBase(in DamagedEntry entry) => BaseLost && entry.Index == Log.BeginIndex;

    /// <summary>
    /// Returns a term whose adoption stops a voter from acknowledging any leader to which this replica acknowledged a lost entry.
    /// </summary>
    public ulong TermAboveLosses(ulong term)
    {
        foreach (var d in Damaged)
            term = Math.Max(term, d.Term);
        return term + 1;
    }

    /// <summary>Lists the highest damaged entries that fit into a loss query. Voters cannot help with a lost base.</summary>
    public DamagedEntry[] EntriesToQuery() => [.. Damaged.Where(d => !IsLostBase(d)).TakeLast(Limits.MaxLossEntries)];

    /// <summary>
    /// Overwrites damaged entries in place and returns how many it repaired. Truncating and appending would be unsafe: a crash in between
    /// would leave a log shorter than what was acknowledged, with no record of the damage.
    /// </summary>
    public int Repair(long first, ReadOnlySpan<TermedEntry> entries, EntryBatch batch, Outbox outbox)
    {
        ulong term = entries[0].Term;
        int count = 0;
        while (count < entries.Length && entries[count].Term == term && IsDamaged(first + count) && Log.Matches(first + count, term))
            batch.Add(entries[count++].Entry);
        // Writes complete in order, so this ticket also covers the earlier writes from the first repaired entry on.
        Spans.TruncateFrom(first);
        Spans.Add(new WriteSpan(first, Log.Last, outbox.PersistPut(first, term, batch.Entries)));
        batch.Clear();
        return count;
    }

    /// <summary>Returns why an operator may not accept the loss of these entries, or null.</summary>
    public string? ValidateAcceptedLoss(IReadOnlyList<long> indexes, bool hasLeader)
    {
        if (Damaged.Count == 0)
            return "nothing is damaged at this member";
        if (indexes.Count == 0)
            return "no index was specified; the damaged indexes are " + FormatDamagedIndexes();
        if (hasLeader)
            return $"member {Leader.Value} is the leader and will repair the damage, so there is no loss to accept";
        long lowest = indexes.Min();
        foreach (long index in indexes)
        {
            if (!IsDamaged(index))
                return $"index {index} is not damaged; the damaged indexes are {FormatDamagedIndexes()}";
            if (BaseLost && index == Log.BeginIndex)
                return $"index {index} is the snapshot that the log begins on: only a leader's snapshot can restore it";
        }
        foreach (var d in Damaged)
            if (d.Index > lowest && !indexes.Contains(d.Index))
                return $"index {d.Index} is also damaged and would be lost with index {lowest}: specify it as well";
        return null;
    }

    /// <summary>Answers the operator's request to accept a loss, if there is one and its truncation is durable.</summary>
    public void AnswerAcceptedLoss(Outbox outbox)
    {
        if (AcceptedLoss == 0 || AcceptedTicket > Durable)
            return;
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
            while (last + 1 < Damaged.Count && Damaged[last + 1].Index == Damaged[last].Index + 1)
                last++;
            if (ranges > 0)
                text.Append(", ");
            if (ranges == 8)
                return text.Append(CultureInfo.InvariantCulture, $"... up to {HighestDamagedIndex}").ToString();
            text.Append(Damaged[i].Index);
            if (last > i)
                text.Append('-').Append(Damaged[last].Index);
            i = last + 1;
        }
        return text.ToString();
    }

    /// <summary>Checks that the configurations are in ascending order and within the log.</summary>
    public void CheckConfigurations(string invariant)
    {
        for (int i = 0; i < Configurations.Count; i++)
        {
            long index = Configurations[i].Index;
            Invariant.That(index <= Log.Last && (i == 0 || index > Configurations[i - 1].Index), invariant, $"configuration at {index}");
        }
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

    protected bool IsOutgoingVoter(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Outgoing)
            if (m.Id == Self && m.Directory == Directory && m.Voter)
                return true;
        return false;
    }

    /// <summary>Determines whether none of the other members votes.</summary>
    protected bool IsAlone(ConfiguredMember[] members)
    {
        foreach (var m in members)
            if (m.Voter && m.Id != Self)
                return false;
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
