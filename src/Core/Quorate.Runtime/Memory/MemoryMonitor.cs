using Quorate.Runtime.Groups;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Memory;

/// <summary>
/// Measures the data of a member against its budget, exchanges the level with the other members, and decides which new writes are refused
/// (sessions.md §4.5). Only admission consults it: apply, recovery and gossip merges never do.
/// </summary>
internal sealed class MemoryMonitor(Member member)
{
    /// <summary>The pause between two measurements, for each partition that a measurement visits besides the root.</summary>
    private const long MicrosPerPartition = 20;

    /// <summary>At storage level memory, the log and up to two snapshots of a state are in the heap as well.</summary>
    public const int CopiesInMemory = 3;

    // Above the budget, each turn runs one more step of compaction for so many bytes of growth, up to a limit.
    private const int GrowthPerStep = 64 * 1024;

    /// <summary>The work of one step of compaction, which visits a fixed number of rows or moves a fixed number of bytes.</summary>
    private const int CompactionWork = 64 * 1024;
    private const int MaxSteps = 32;

    private readonly ReplayLimit _replay = new(member.Options.Memory, member.RootPartition, member.Groups);
    private readonly MemoryGauge _gauge = new(member.Options.Memory);
    private readonly MemoryLevel[] _reported = new MemoryLevel[256];
    private readonly GroupBudgets _groups = new(member.Options.Groups, member.Sessions, member.Facts, member.Notes);
    private MemoryUse _partitions;
    private int _highPeers;
    private int _fullPeers;
    private long _measureAt;
    private long _held;
    private bool _isCompacting;

    public MemoryAccount Account { get; } = new(member.Options, member.Sessions, member.Groups, member.Loads, member.Store);

    public InterestWarning Interests { get; } = new(member.Options.Memory.WatchInterests, member.Sessions.Time, member.Notes);

    public MemoryLimits Limits => member.Options.Memory;

    /// <summary>Bytes that count against the budget of this member.</summary>
    public long Used => _gauge.Used;

    public MemoryLevel Level => _gauge.Level;

    public bool IsAnyHigh => _highPeers > 0 || Level >= MemoryLevel.High;

    public bool IsAnyFull => _fullPeers > 0 || Level >= MemoryLevel.Full;

    /// <summary>The number of writes that this member has refused since it started.</summary>
    public long Refused { get; private set; }

    /// <summary>Gets the next deadline. Only compaction needs one, because usage changes only in turns that run anyway.</summary>
    public long NextWake => _isCompacting ? _measureAt : Instant.Never;

    /// <summary>Gets the level of a member. A member that is unreachable, or whose release has no budget, counts as normal.</summary>
    public MemoryLevel LevelOf(ReplicaId id) =>
        id == member.Options.Self ? Level
        : _reported[id.Value] is not MemoryLevel.Normal and var level && member.Mesh.IsUp(id) ? level
        : MemoryLevel.Normal;

    /// <summary>Decides whether the replicas have memory for a new write, and counts a refusal.</summary>
    /// <returns>The error message, or <see langword="null"/> if the write is accepted.</returns>
    public string? Refuse(CapacityNeed need, string group, ClusterConfiguration replicas)
    {
        var full = FullReplica(need, replicas);
        if (full.IsNone)
            return need >= CapacityNeed.Data ? RefuseForGroup(group, replicas) : null;
        return Refuse(need, full);
    }

    /// <summary>Counts a write for which this replica has no memory, and returns the error message.</summary>
    public string Refuse(CapacityNeed need, ReplicaId full)
    {
        Refused++;
        string reason = need switch
        {
            CapacityNeed.Headroom => "is nearly used up, and this primitive must leave the rest to other data:",
            CapacityNeed.Data => "is used up, so writes that add data are refused:",
            _ => "and its reserve are used up: release locks, shrink the primitives whose names end in :use-reserve,",
        };
        return $"the memory budget of member {full.Value} {reason} delete data or raise memoryBudget";
    }

    /// <summary>Determines whether no budget can refuse a write to a partition of this group.</summary>
    public bool HasMemory(string group, ClusterConfiguration replicas) => !IsAnyFull && _groups.FullReplica(group, replicas).IsNone;

    private string? RefuseForGroup(string group, ClusterConfiguration replicas)
    {
        if (_groups.FullReplica(group, replicas) is not { IsNone: false } full)
            return null;
        Refused++;
        return $"the memory budget of group {group} is used up at member {full.Value}, so writes that add data to it are refused: "
            + "delete data or raise that budget in the setting groups";
    }

    /// <inheritdoc cref="Frontends.ISessions.ExpandedBytesElsewhere"/>
    public long ExpandedBytesExcept(SessionHost asking)
    {
        long bytes = Of(member.Sessions);
        for (int i = 0; i < member.Groups?.All.Count; i++)
            bytes += Of(member.Groups.All[i].Sessions);
        return bytes;
        long Of(SessionHost host) => host != asking && host is { Serving: true, Machine: IMeasuredState state } ? state.ExpandedBytes : 0;
    }

    /// <summary>Finds a reachable replica that has no memory for such a write. Returns none if all have.</summary>
    public ReplicaId FullReplica(CapacityNeed need, ClusterConfiguration replicas)
    {
        if (need == CapacityNeed.None || !IsAnyHigh)
            return ReplicaId.None;
        var refusing = need switch
        {
            CapacityNeed.Headroom => MemoryLevel.High,
            CapacityNeed.Data => MemoryLevel.Full,
            _ => MemoryLevel.Exhausted,
        };
        Mutants.Swap(Mutant.MemoryHasNoReserve, ref refusing, MemoryLevel.Full);
        if (Level >= refusing)
            return member.Options.Self;
        // In a Byzantine group, the reports of faulty members alone must not stop writes.
        int doubted = member.Options.Group is null ? 0 : (replicas.VoterCount - 1) / 3;
        Mutants.Swap(Mutant.MemoryOfPeersIgnored, ref doubted, int.MaxValue);
        foreach (var replica in replicas.Members)
            if (LevelOf(replica.Id) >= refusing && doubted-- == 0)
                return replica.Id;
        return ReplicaId.None;
    }

    /// <summary>Describes each member whose budget is nearly or completely used up, for the status.</summary>
    public IEnumerable<string> Warnings()
    {
        foreach (var m in member.Sessions.Configuration.Members)
        {
            var level = LevelOf(m.Id);
            if (level == MemoryLevel.Normal)
                continue;
            string usage = m.Id == member.Options.Self ? $" ({MemoryLimits.Text(Used)} of {MemoryLimits.Text(Limits.Data)})" : "";
            yield return $"the memory budget of member {m.Id.Value} is {(level == MemoryLevel.High ? "nearly " : "")}used up{usage}: "
                + EffectOf(level);
        }
        foreach (string warning in _groups.Warnings())
            yield return warning;
        if (Interests.Text is { } interests)
            yield return interests;
    }

    private static string EffectOf(MemoryLevel level) =>
        level switch
        {
            MemoryLevel.High => "writes that add data will be refused at the limit",
            MemoryLevel.Full => "writes that add data are refused",
            _ => "the reserve is used up too, so clients cannot acquire locks or take items from queues either",
        };

    /// <summary>Records the level that another member has announced. A link that goes down resets it to normal.</summary>
    public void OnReport(ReplicaId peer, MemoryLevel level, string[] fullGroups)
    {
        _groups.OnReport(peer, fullGroups);
        _highPeers += (level >= MemoryLevel.High ? 1 : 0) - (_reported[peer.Value] >= MemoryLevel.High ? 1 : 0);
        _fullPeers += (level >= MemoryLevel.Full ? 1 : 0) - (_reported[peer.Value] >= MemoryLevel.Full ? 1 : 0);
        _reported[peer.Value] = level;
    }

    /// <summary>Runs once per turn, after entries were applied.</summary>
    public void Poll(Instant now)
    {
        if (now.Micros < _measureAt)
            return;
        _measureAt = now.Micros + (member.Groups?.All.Count ?? 0) * MicrosPerPartition;
        var use = Measure();
        _isCompacting |= use.Held > Limits.Data / 2;
        long steps = use.Held > Limits.Data ? Math.Clamp((use.Held - _held) / GrowthPerStep, 1, MaxSteps) : 1;
        for (_held = use.Held; steps > 0 && _isCompacting && member.Meter.TrySpend(TurnActivity.Upkeep, CompactionWork); steps--)
            _isCompacting = Compact();
        use = _replay.Check(use);
        var before = Level;
        if (!_gauge.Update(use))
            return;
        Log(before);
        member.Facts.Announce(Level);
    }

    /// <summary>Measures all partitions and gossip groups. It visits only the partitions that have changed.</summary>
    public MemoryUse Measure()
    {
        long logs = member.Store.Journal.ExcessBytes + (member.Groups?.ExcessLogBytes ?? 0);
        var use = Measure(member.Sessions, member.Host!, member.Store.Journal.IsInMemory) + new MemoryUse(logs, logs, 0);
        if (member.Groups is not { } groups)
            return use;
        if (groups.Open.HasUnmeasured)
            MeasurePartitions(groups);
        return use + _partitions + (groups.Gossip?.Memory ?? default);
    }

    private void MeasurePartitions(GroupHost groups)
    {
        _partitions = default;
        groups.Open.HasUnmeasured = false;
        for (int i = 0; i < groups.All.Count; i++)
        {
            var partition = groups.All[i];
            _partitions += partition.Measured ??= Measure(partition.Sessions, partition.Host!, groups.IsInMemory(partition));
        }
        _replay.OnPartitionsMeasured(groups.All);
        _groups.OnMeasured(groups.All);
    }

    private MemoryUse Measure(SessionHost sessions, ReplicaHost host, bool isInMemory)
    {
        sessions.Memory = this;
        long table = (long)sessions.SessionCount * MemoryLimits.SessionBytes;
        long history = (sessions.Machine as IMeasuredState)?.HistoryBytes ?? 0;
        long files = isInMemory ? CopiesInMemory * (sessions.Machine.EncodedBytes - history) : 0;
        var use = new MemoryUse(table + files, table + files, table);
        if (sessions.Machine is IMeasuredState state)
            use += state.Memory;
        host.Peak.Observe(use.Live);
        return use;
    }

    /// <summary>Runs one step in the first state that needs one.</summary>
    private bool Compact()
    {
#if MUTANTS
        if (Mutants.On(Mutant.MemoryNeverCompacted))
            return false;
#endif
        if (Compact(member.Sessions))
            return true;
        if (member.Groups is not { } groups)
            return false;
        for (int i = 0; i < groups.All.Count; i++)
        {
            groups.All[i].Measured = null;
            groups.Open.HasUnmeasured = true;
            if (groups.All[i].Guarded(0, static (partition, _) => Compact(partition.Sessions), false))
                return true;
        }
        return groups.Gossip?.Compact() == true;
    }

    private static bool Compact(SessionHost sessions) => sessions.Machine is IMeasuredState state && state.Compact();

    private void Log(MemoryLevel before)
    {
        string usage = $"data uses {MemoryLimits.Text(Used)} of the memory budget of {MemoryLimits.Text(Limits.Data)}";
        if (Level < before)
        {
            string accepted =
                before < MemoryLevel.Full ? ""
                : Level == MemoryLevel.Full ? ": locks are granted again"
                : ": this member has memory for writes again";
            member.Notes.Log(LogEvent.MemoryAgain, Severity.Info, usage + accepted);
            return;
        }
        member.Notes.Log(
            LogEvent.NoMemory,
            Level == MemoryLevel.High ? Severity.Warning : Severity.Error,
            $"{usage}: {EffectOf(Level)}. Delete data, or give the member more memory and a larger memoryBudget. "
                + "To see what uses the budget, run: quorate list --memory"
        );
    }
}
