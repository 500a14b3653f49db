using Quorate.Runtime;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>
/// Sets up the groups of a simulation. The typed clients use a group with one partition, which gets all the checks that the root gets
/// elsewhere. A second group shares its journals, links and turns, and is deleted at the end. In every other seed, members host partitions
/// of all four protocols under load from <see cref="BusyUsers"/>, while groups are created and deleted. One seed in three also has a group,
/// in memory or at level mapped, that restarts empty when its members lose it.
/// </summary>
internal sealed class GroupsUnderTest(ServedWorld world, IReadOnlyList<SimMember> members, ulong seed) : IGroupSetup
{
    /// <summary>The name of the group that the typed clients use.</summary>
    public const string Checked = "checked";

    private const long LoadMicros = 8_000_000;
    private const string Beside = "beside",
        Volatile = "fleeting";
    private const long FormMicros = 60_000_000,
        LeaveMicros = 120_000_000,
        PauseMicros = 9_000_000;
    private static readonly string[] s_protocols = ["raft", "primary-backup", "zab", "multi-paxos"];

    private readonly SortedDictionary<int, DigestChecker> _digests = [];
    private readonly SortedDictionary<int, LossyHistory?> _lossy = [];
    private readonly GroupMoves _moves = new(world, members, seed);
    private readonly List<AsyncUser> _users = [];
    private readonly AsyncStats _stats = new();
    private GroupOperator? _operator;
    private VolatileGroupUsers? _volatile;
    private BankUsers? _bank;
    private BusyUsers? _busy;
    private GroupChurn? _churn;
    private long? _healedAt;

    /// <summary>
    /// Whether all four protocols run at once. The constant was chosen to preserve the seeds that detect most planted bugs.
    /// </summary>
    private readonly bool _isMixed = new Prng(seed ^ 0x11E).Chance(0.5);

    /// <summary>The partition of the typed clients, or 0 before it exists.</summary>
    public int Partition { get; private set; }

    /// <summary>The protocol of that partition.</summary>
    public string Protocol { get; } = s_protocols[seed % 4];

    /// <summary>The protocol of the second group.</summary>
    private string ProtocolBeside => _isMixed ? Others.First() : s_protocols[seed / 4 % 4];

    /// <summary>The three protocols that the first group does not use, in an order that depends on the seed.</summary>
    private IEnumerable<string> Others => Enumerable.Range(0, 3).Select(i => s_protocols[(seed + 1 + (seed / 4 + (ulong)i) % 3) % 4]);

    private bool IsAsynchronous => ProtocolBeside == GroupRow.PrimaryBackup && seed / 16 % 2 == 0;

    /// <summary>Whether the volatile group uses the storage level mapped, which survives a process restart, instead of memory.</summary>
    private bool IsMapped => seed / 6 % 3 == 1;

    /// <summary>Whether any group uses primary-backup, which may have to wait for its only in-sync replica.</summary>
    public bool HasBackups => _isMixed || GroupRow.PrimaryBackup == Protocol || GroupRow.PrimaryBackup == ProtocolBeside;

    public LossyHistory? LossyHistoryOf(int partition)
    {
        if (!IsAsynchronous)
            return null;
        if (!_lossy.TryGetValue(partition, out var history))
        {
            var group = members
                .Where(static m => m is { Alive: true, Member.Groups: not null })
                .SelectMany(static m => m.Member.Groups!.Catalog.Groups)
                .FirstOrDefault(g => g.Partitions.Any(p => p.Number == partition));
            _lossy.Add(partition, history = group?.Name == Beside ? new LossyHistory() : null);
        }
        return history;
    }

    public DigestChecker DigestsOf(int partition)
    {
        if (!_digests.TryGetValue(partition, out var digests))
            _digests.Add(partition, digests = new DigestChecker());
        return digests;
    }

    /// <summary>Returns whether a group exists, and checks that no older release can then open any directory (partitions.md §8).</summary>
    private bool IsKnown()
    {
        if (!members.Any(static m => m is { Alive: true, Member.Groups.Catalog.Next: > 1 }))
            return false;
        foreach (var m in members)
            if (m is { Alive: true, Store.Identity.KnowsGroups: false, Member.Serving: true })
                throw new BreachException("EveryDirectoryKnowsOfGroups", $"an older release could still open the directory of n{m.Number}");
        return true;
    }

    /// <summary>The number of operations of the bank users and the busy users.</summary>
    public long Operations => (_bank?.Operations ?? 0) + (_busy?.Operations ?? 0);

    /// <summary>Creates the groups and runs until they serve.</summary>
    public void Form(Func<SimClock> newClock)
    {
        _operator = new GroupOperator(world.Fabric, world.ClientAddresses, newClock());
        _operator.Create(Checked, Protocol, 1);
        _operator.Create(Beside, ProtocolBeside, _isMixed ? 2 : 3, isAsynchronous: IsAsynchronous);
        string[] more = _isMixed ? [.. Others.Skip(1)] : [];
        foreach (string protocol in more)
            _operator.Create(protocol, protocol, 2);
        Await("GroupsForm", FormMicros, () => IsKnown() && more.Append(Checked).Append(Beside).All(name => Find(name) is not null));
        Partition = Find(Checked)!.Partitions[0].Number;
        if (seed % 3 == 0)
        {
            _operator.Create(Volatile, s_protocols[seed / 3 % 4], 1, storage: IsMapped ? GroupRow.Mapped : GroupRow.Memory);
            Await("GroupsForm", FormMicros, () => VolatilePartition != 0);
            _volatile = new VolatileGroupUsers(world, newClock, () => VolatilePartition, seed);
        }
        _moves.Begin();
        int lossy = Find(Beside)!.Partitions[0].Number;
        if (!IsAsynchronous)
            _bank = new BankUsers(world, newClock, [0, .. Find(Beside)!.Partitions.Take(2).Select(static p => p.Number)], seed);
        for (int i = 1; i <= 2 && IsAsynchronous; i++)
            _users.Add(new AsyncUser(world, new SimClock(i * 7_000_000, 0, world.WallMillis), i, lossy, _stats));
        if (!_isMixed)
            return;
        var kept = more.Append(Checked).Concat(IsAsynchronous ? [] : [Beside]);
        _busy = new BusyUsers(world, newClock, [.. kept.SelectMany(name => Find(name)!.Partitions).Select(static p => p.Number)], seed);
        _churn = new GroupChurn(world, _operator, seed);
    }

    /// <summary>The partition of the volatile group, or 0 while it is restarting.</summary>
    private int VolatilePartition =>
        members
            .Where(static m => m is { Alive: true, Member.Groups: not null })
            .Select(static m => m.Member.Groups!.Catalog)
            .MaxBy(static c => c.Version)
            ?.Groups.FirstOrDefault(static g => g.Name == Volatile)
            is { State: GroupState.Listed, Partitions: [{ State: GroupState.Listed } p] }
            ? p.Number
            : 0;

    /// <summary>Whether every running member serves all its partitions and has caught up, and all users have finished.</summary>
    public bool IsCalm
    {
        get
        {
            // Without a trailing log, a replica that needs a snapshot may catch up only when the writes pause (raft.md §11.7).
            _healedAt ??= world.Schedule.NowMicros;
            if (world.TrailingBytes == 0 && world.Schedule.NowMicros - _healedAt > LoadMicros && _bank is { IsAtRest: false })
                return false;
            var applied = new SortedDictionary<int, long>();
            foreach (var member in members)
            {
                if (!member.Alive)
                    continue;
                foreach (var partition in member.Member.Groups!.All)
                {
                    ulong store = partition.Sessions.Directory - member.Member.Groups.FindAssignment(partition.Number)!.Incarnation;
                    if (store != member.Directory)
                        continue; // a lost partition may take long to restart
                    if (GroupChurn.HasLostQuorum(member, partition.Number))
                        continue;
                    if (!partition.Sessions.Serving)
                        return false;
                    if (
                        !applied.TryAdd(partition.Number, partition.Sessions.AppliedIndex)
                        && applied[partition.Number] != partition.Sessions.AppliedIndex
                    )
                        return false;
                }
            }
            return applied.ContainsKey(Partition)
                && _moves.AreOver
                && _users.TrueForAll(static u => u.IsServed)
                && _bank is not { IsAtRest: false }
                && _busy is not { AreDone: false }
                && _churn is not { AreOver: false };
        }
    }

    /// <summary>Drains one member, deletes all groups but the checked one, and checks that no member keeps any part of them.</summary>
    public void Leave(Action<bool> restartAll)
    {
        _moves.End();
        if (_bank is not null)
        {
            Await("BankSettles", LeaveMicros, () => _bank.IsSettled(members));
            _bank.End(members);
        }
        foreach (var user in _users)
            user.Leave();
        _busy?.Check();
        _busy?.Leave();
        if (_moves.AreMany)
        {
            int leaving = 1 + (int)(seed % (ulong)members.Count);
            _moves.Drain(leaving, true);
            Await("MembersAreEmptied", LeaveMicros, () => _moves.IsEmpty(leaving));
        }
        if (_volatile is not null)
            EndVolatile(_volatile, restartAll);
        foreach (var group in _moves.Catalog!.Groups)
            if (group is { Name: not (Checked or Volatile), State: not GroupState.Leaving })
                _operator!.Delete(group.Name);
        Await("GroupsLeave", LeaveMicros, () =>
        {
            _churn?.ForceStuckDeletions(_moves.Catalog!);
            return members.All(m =>
                !m.Alive || (m.Member.Groups!.All.All(p => p.Number == Partition) && m.Member.Groups.Catalog.Groups.Count == 1)
            );
        });
        _operator!.Leave();
    }

    /// <summary>
    /// Pauses the lock holder while all members lose the volatile group, waits for new grants, and deletes the group. At level mapped, the
    /// group must survive killing all processes, and is lost only when all machines lose power.
    /// </summary>
    private void EndVolatile(VolatileGroupUsers users, Action<bool> restartAll)
    {
        if (members.Any(static m => !m.Alive))
            restartAll(false); // a member that was left down may still have the group's data
        Await("MemoryServes", LeaveMicros, () => users.StopHolder(PauseMicros));
        int before = VolatilePartition;
        if (IsMapped)
        {
            restartAll(false);
            AwaitGrants("MappedServesAgain", users);
            if (VolatilePartition != before)
                throw new BreachException("MappedOutlivesProcesses", $"partition {before} restarted empty; {Describe()}");
            Await("MappedServes", LeaveMicros, () => users.StopHolder(PauseMicros));
        }
        restartAll(IsMapped);
        Await("MemoryBeginsAnew", LeaveMicros, () => VolatilePartition != 0 && VolatilePartition != before);
        AwaitGrants("MemoryServesAgain", users);
        users.Leave();
        _operator!.Delete(Volatile);
    }

    private void AwaitGrants(string promise, VolatileGroupUsers users)
    {
        long grants = users.Grants;
        Await(promise, LeaveMicros, () => users.Grants >= grants + 3);
    }

    public string Describe() => _busy?.Status + _churn?.Status + Describe(members);

    public static string Describe(IReadOnlyList<SimMember> members) =>
        string.Join(
            "; ",
            members
                .Where(static m => m is { Alive: true, Member.Groups: not null })
                .Select(static m =>
                    $"n{m.Number} holds {string.Join(", ", m.Member.Groups!.All.Select(Describe))}; catalog "
                    + string.Join(", ", m.Member.Groups.Catalog.Groups.Select(Describe))
                )
        );

    private static string Describe(GroupRow g) =>
        $"{g.Name} {g.State} {g.Trouble} drains ({string.Join(' ', g.Drained)}) [{string.Join(' ', g.Partitions.Select(Describe))}]";

    private static string Describe(GroupPartition p) =>
        $"{p.Number}:{string.Concat(p.Present.Members.Select(static m => m.Id.Value))}+{p.Incoming?.Id}-{p.Outgoing?.Id}:{p.Reported.Count}";

    private static string Describe(Partition p) =>
        $"{p.Number} {p.Status.Role} t{p.Status.Term} applied {p.Sessions.AppliedIndex}{(p.Sessions.Serving ? ", serving" : "")}, "
        + $"{p.Sessions.SessionCount} sessions";

    private GroupRow? Find(string name) =>
        members
            .Where(static m => m is { Alive: true, Member.Groups: not null })
            .SelectMany(static m => m.Member.Groups!.Catalog.Groups)
            .FirstOrDefault(g => g.Name == name && g.State == GroupState.Listed);

    private void Await(string promise, long max, Func<bool> isReached)
    {
        long until = world.Schedule.NowMicros + max;
        while (!isReached())
        {
            if (world.Schedule.NowMicros > until)
                throw new BreachException(promise, $"timed out after {max} us: {_operator!.Refusal} {_operator.Open} open; {Describe()}");
            world.Schedule.RunFor(20_000);
        }
    }
}

/// <summary>Observes the entries that a member applies in a group partition.</summary>
internal sealed class PartitionWitness(SimMember member, IMemberWorld world, Partition partition) : IApplyObserver
{
    private readonly string _protocol = member.Member.Groups!.FindAssignment(partition.Number)!.Protocol;
    private readonly DigestChecker _digests = world.DigestsOf(partition.Number);

    public void OnApplied(in EntryView entry)
    {
        if (world.LossyHistoryOf(partition.Number) is { } lossy)
        {
            lossy.At(entry.Index, entry.Term, StateSnapshots.DigestOf(partition.Sessions), member.Number);
            return;
        }
        _digests.Applied(entry.Index, _protocol == "multi-paxos" ? 0 : entry.Term, entry.Checksum, member.Number);
        _digests.At(entry.Index, StateSnapshots.DigestOf(partition.Sessions), member.Number);
        world.OnApplied(member, partition.Number, entry.Index);
        if (world.Partition == partition.Number)
            world.OnApplied(member, entry.Index);
    }

    public void OnInstalled(in SnapshotIdentity snapshot)
    {
        ulong digest = StateSnapshots.DigestOf(partition.Sessions);
        if (world.LossyHistoryOf(partition.Number) is { } lossy)
            lossy.At(snapshot.Index, snapshot.Term, digest, member.Number);
        else
            _digests.At(snapshot.Index, digest, member.Number);
    }
}
